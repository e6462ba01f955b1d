//! Decides which shards have lost their majority, and where each of them restarts.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::{NodeId, ShardId};

use crate::command::{RecoverShards, ShardRestart};
use crate::{ClusterMembership, GroupPlacement};

/// A replica that has data and is on a running node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survivor {
    pub node: NodeId,
    /// The term and the index of the replica's last entry.
    pub last: (u64, u64),
    /// Whether the replica is the leader and holds a valid lease.
    pub is_serving: bool,
    /// The voters in the latest configuration in the replica's log.
    pub voters: BTreeSet<NodeId>,
    pub messages: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardRecovery {
    pub restart: ShardRestart,
    /// The members that hold the shard and are down.
    pub lost: BTreeSet<NodeId>,
    /// The replica that the shard continues from, or `None` if it restarts empty.
    pub survivor: Option<Survivor>,
}

/// The shards to recover, in ascending order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveryPlan(pub Vec<ShardRecovery>);

impl RecoveryPlan {
    /// Returns the nodes that the recovery removes from the cluster.
    pub fn lost(&self) -> BTreeSet<NodeId> {
        self.0.iter().flat_map(|it| &it.lost).copied().collect()
    }

    pub fn command(&self) -> RecoverShards {
        RecoverShards {
            lost: self.lost(),
            restarts: self.0.iter().map(|it| it.restart).collect(),
        }
    }
}

fn has_majority(voters: &BTreeSet<NodeId>, up: &BTreeSet<NodeId>) -> bool {
    2 * voters.intersection(up).count() > voters.len()
}

/// Returns `true` if the shard may have lost its majority. Only its replicas can tell for certain,
/// because the placement does not record how far a move has progressed.
pub fn may_need_recovery(shard: &GroupPlacement, up: &BTreeSet<NodeId>) -> bool {
    !has_majority(&shard.replicas, up) || !has_majority(&shard.target, up)
}

/// Plans the recovery of every shard that cannot elect a leader among the nodes that are `up`.
///
/// A shard without a survivor goes to the active member that is up and holds the fewest groups. It
/// is left out if there is no such member.
pub fn recovery(
    membership: &ClusterMembership,
    up: &BTreeSet<NodeId>,
    survivors: &BTreeMap<ShardId, Vec<Survivor>>,
) -> RecoveryPlan {
    let placement = &membership.placement;
    let hosts = &membership.active_set() & up;
    // A node that an earlier recovery removed remains a holder until its groups have moved.
    let members = BTreeSet::from_iter(membership.members.iter().map(|it| it.node));
    let down = &members - up;
    let mut plan = RecoveryPlan::default();
    for (shard, placed) in placement.shards() {
        let survivors = survivors.get(&shard).map_or(&[][..], Vec::as_slice);
        // As in a Raft election, the most recent log has every entry that another one has committed.
        let best = survivors.iter().max_by_key(|it| it.last);
        let has_new_voters = best.is_some_and(|it| it.voters != placed.replicas);
        let is_lost = !has_majority(&placed.replicas, up)
            || (has_new_voters && !has_majority(&placed.target, up));
        if !is_lost || survivors.iter().any(|it| it.is_serving) {
            continue;
        }
        let load = |node: &NodeId| {
            let held = placement.iter().filter(|(_, it)| it.holders.contains(node));
            held.count() + plan.0.iter().filter(|it| it.restart.node == *node).count()
        };
        let emptiest = || hosts.iter().copied().min_by_key(load);
        if let Some(node) = best.map(|it| it.node).or_else(emptiest) {
            let version = placed.version;
            plan.0.push(ShardRecovery {
                restart: ShardRestart {
                    shard,
                    version,
                    node,
                },
                lost: &placed.holders & &down,
                survivor: best.cloned(),
            });
        }
    }
    plan
}
