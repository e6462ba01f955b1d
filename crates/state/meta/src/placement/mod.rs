//! The placement, which records the nodes that store each Raft group.
//!
//! The metadata group of a serving cluster stores a placement. Releases up to 0.4.0 could run without
//! one. Until such data has been converted at startup, its placement is *derived* whenever the
//! membership is read: every member holds every group. To commands, a derived placement is empty.
//!
//! Invariants:
//!
//! 1. `holders` contains `replicas` and `target`, and every node in the group's Raft configuration.
//!    The learners of the metadata group are the only exception.
//! 2. A node stops being a holder only after the group's leader has reported a committed
//!    configuration that does not contain it, or when the group is recovered.
//! 3. `target` is never empty, and contains only members. Any other holder is a member too, unless a
//!    recovery has removed it and the group has not settled since.
//! 4. Groups are only added, and the initial voters of a group never change.

mod codec;

use std::collections::BTreeSet;

use squorum_types::{GroupId, NodeId, ShardId};

pub(crate) use self::codec::{decode_nodes, encode_nodes};

/// Maximum number of active members that old log entries admit while no placement is stored.
pub const ACTIVE_MAX: usize = 5;

/// Maximum number of members.
pub const MEMBERS_MAX: usize = 50;

/// Maximum number of shards that a cluster grows to.
pub const SHARDS_MAX: u16 = 256;

/// Maximum number of partitions that a queue is spread over.
pub const PARTITIONS_MAX: u16 = 32;

/// The number of nodes that store each shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationFactor {
    Three = 3,
    Five = 5,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the replication factor must be 3 or 5")]
pub struct InvalidReplicationFactor;

impl ReplicationFactor {
    pub const fn get(self) -> usize {
        self as usize
    }

    /// Returns the default factor for a cluster of `count` members. Up to five members all store
    /// every shard.
    pub const fn default_for(count: usize) -> ReplicationFactor {
        match count {
            4 | 5 => ReplicationFactor::Five,
            _ => ReplicationFactor::Three,
        }
    }
}

impl TryFrom<u32> for ReplicationFactor {
    type Error = InvalidReplicationFactor;

    fn try_from(value: u32) -> Result<Self, InvalidReplicationFactor> {
        match value {
            3 => Ok(ReplicationFactor::Three),
            5 => Ok(ReplicationFactor::Five),
            _ => Err(InvalidReplicationFactor),
        }
    }
}

/// The nodes that store each group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// `None` if the placement is not stored.
    pub replication_factor: Option<ReplicationFactor>,
    /// Whether an operator has paused rebalancing.
    pub is_paused: bool,
    /// The placement of each group, indexed by group ID.
    pub groups: Vec<GroupPlacement>,
}

/// The nodes that store one group. For the metadata group, this describes only the voters, because
/// all other members are its learners.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupPlacement {
    /// The voters at the end of the last move.
    pub replicas: BTreeSet<NodeId>,
    /// The voters that the group's leader is working toward.
    pub target: BTreeSet<NodeId>,
    /// The nodes that may be in the group's Raft configuration, and must therefore keep a replica.
    pub holders: BTreeSet<NodeId>,
    /// The node that should lead the group while it is healthy. It is always in `target`.
    pub leader: Option<NodeId>,
    /// A counter that increases whenever `target` changes.
    pub version: u64,
    /// A committed index of the group's log at which the configuration was exactly `replicas`.
    pub settled_index: u64,
    /// The nodes that initialize a shard that was added after bootstrap. Empty for other groups.
    pub initial_voters: BTreeSet<NodeId>,
    /// Whether queues and topics may be placed on the shard.
    pub is_open: bool,
    /// Number of times that the shard has been recovered after losing its majority.
    pub recoveries: u32,
    /// The node that restarts the shard as its only voter after the last recovery. This is cleared
    /// when the next move settles, because the node may then give its replica away.
    pub restart_node: Option<NodeId>,
}

impl GroupPlacement {
    /// Returns the placement of a running group whose voters are `nodes`.
    pub fn on(nodes: BTreeSet<NodeId>) -> GroupPlacement {
        GroupPlacement {
            replicas: nodes.clone(),
            target: nodes.clone(),
            holders: nodes,
            is_open: true,
            ..GroupPlacement::default()
        }
    }

    /// Returns `true` if no move is in progress.
    pub fn is_settled(&self) -> bool {
        self.replicas == self.target && self.holders == self.target
    }

    /// Returns `true` if `node` may delete its replica. After a recovery, the survivors that were not
    /// chosen keep theirs until the shard has been copied, in case the chosen one is lost too.
    pub fn is_surplus(&self, node: NodeId) -> bool {
        !self.holders.contains(&node) && self.restart_node.is_none()
    }

    /// Starts moving the group to `target`, which replaces any earlier target.
    pub fn move_to(&mut self, target: BTreeSet<NodeId>, leader: Option<NodeId>) {
        self.version += u64::from(target != self.target);
        self.holders.extend(&target);
        self.leader = leader.filter(|leader| target.contains(leader));
        self.target = target;
    }

    /// Records that the group's configuration was exactly `target` at log index `index`.
    pub fn settle(&mut self, index: u64) {
        self.replicas = self.target.clone();
        self.holders = self.target.clone();
        self.settled_index = self.settled_index.max(index);
        self.restart_node = None;
    }

    /// Returns the term and the index at which the shard's log continues after its last recovery.
    /// Both exceed any that the lost history can have reached, so no log ID is ever reused.
    pub fn restart_position(&self) -> (u64, u64) {
        let recoveries = u64::from(self.recoveries);
        (recoveries << 32, recoveries << 44)
    }
}

impl Placement {
    /// Returns the placement of a cluster in which all of `nodes` store every group.
    pub fn everywhere(
        replication_factor: impl Into<Option<ReplicationFactor>>,
        nodes: &BTreeSet<NodeId>,
        shard_count: u16,
    ) -> Placement {
        Placement {
            replication_factor: replication_factor.into(),
            is_paused: false,
            groups: vec![GroupPlacement::on(nodes.clone()); usize::from(shard_count) + 1],
        }
    }

    /// Returns `true` if the metadata group stores this placement. Only then can it be changed.
    pub fn is_stored(&self) -> bool {
        self.replication_factor.is_some()
    }

    /// Returns the replication factor. A derived placement has at most five voters in a group.
    pub fn factor(&self) -> ReplicationFactor {
        self.replication_factor.unwrap_or(ReplicationFactor::Five)
    }

    pub fn group(&self, group: GroupId) -> Option<&GroupPlacement> {
        self.groups.get(group.0 as usize)
    }

    pub fn group_mut(&mut self, group: GroupId) -> Option<&mut GroupPlacement> {
        self.groups.get_mut(group.0 as usize)
    }

    pub fn shard(&self, shard: ShardId) -> Option<&GroupPlacement> {
        self.group(GroupId::for_shard(shard))
    }

    /// Returns every group, starting with the metadata group.
    pub fn iter(&self) -> impl Iterator<Item = (GroupId, &GroupPlacement)> + Clone {
        (0..).map(GroupId).zip(&self.groups)
    }

    pub fn shards(&self) -> impl Iterator<Item = (ShardId, &GroupPlacement)> + Clone {
        (0..).map(ShardId).zip(self.groups.iter().skip(1))
    }

    /// Returns the number of shards, including those that are not open yet.
    pub fn shard_count(&self) -> u16 {
        self.groups.len().saturating_sub(1) as u16
    }

    /// Returns `true` if queues and topics may be placed on `shard`.
    pub fn is_open(&self, shard: ShardId) -> bool {
        self.shard(shard).is_some_and(|it| it.is_open)
    }

    /// Returns the groups that must be in a node's log before the node counts as started. Data
    /// without a stored placement has all groups. Otherwise, a node receives its shards later.
    pub fn initial_groups(&self) -> impl Iterator<Item = GroupId> + use<> {
        let count = if self.is_stored() {
            1
        } else {
            self.groups.len()
        };
        (0..).map(GroupId).take(count)
    }

    /// Returns `true` if `node` is a holder of any group.
    pub fn is_holder(&self, node: NodeId) -> bool {
        self.groups.iter().any(|it| it.holders.contains(&node))
    }
}
