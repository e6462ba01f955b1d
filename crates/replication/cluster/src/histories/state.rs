//! The results of all history comparisons, and the conclusions drawn from them.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::ClusterMembership;
use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

use super::decide::{Standing, Standings, Voters, forked, forked_majority};
use super::peer::PeerHistory;

/// The start of the message with which a node stops.
pub(crate) const STOPPED: &str = "this node has stopped serving to protect its data";

/// The ways to resolve a conflict, as shown to the operator. There is no final period.
pub(crate) const CHOICE: &str = "To keep the data of the stopped node, stop all nodes, run \
    `squorum backup salvage DATA_DIR --to TARGET` on its data directory, and run `squorum backup \
    restore TARGET` against a new cluster; this discards what the other members have accepted \
    since they were restored. To accept the loss instead, start the stopped node with an empty \
    data directory and run `squorum node replace`";

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) peers: BTreeMap<NodeId, PeerHistory>,
    /// The peers that have continued without a committed entry, each with an affected group.
    pub(super) forked: BTreeMap<NodeId, GroupId>,
    /// The peers that report that they have stopped.
    pub(super) stopped_peers: BTreeMap<NodeId, StoppedPeer>,
    /// The leaders that this node has refused to follow since it last compared their histories.
    pub(super) blocked_leaders: BTreeSet<NodeId>,
    /// The reason that this node has stopped. It is never cleared.
    pub(super) stop_reason: Option<String>,
}

#[derive(Debug)]
pub(super) struct StoppedPeer {
    pub(super) address: String,
    pub(super) reason: String,
    pub(super) seen_at: Instant,
}

impl State {
    /// Returns `true` if this node must not replicate with `node` in any group.
    pub(super) fn excludes(&self, node: NodeId) -> bool {
        self.stop_reason.is_some()
            || self.forked.contains_key(&node)
            || self.stopped_peers.contains_key(&node)
    }

    /// Draws the conclusions for the node `own`. Returns the reason if that node has to stop.
    pub(super) fn evaluate(
        &mut self,
        own: NodeId,
        membership: &ClusterMembership,
    ) -> Option<String> {
        let is_member = |node: &NodeId| membership.member(*node).is_some();
        self.peers.retain(|node, _| is_member(node));
        self.stopped_peers.retain(|node, _| is_member(node));
        self.blocked_leaders.retain(is_member);
        self.forked.clear();
        let mut entries = self
            .peers
            .values()
            .flat_map(|peer| peer.unconfirmed.values());
        if entries.all(|(_, standing)| matches!(standing, Standing::Behind { .. })) {
            return None;
        }
        let mut reason = None;
        for (nodes, groups) in electorates(own, membership) {
            let (standings, nodes) = (self.standings(&groups), nodes.clone());
            let voters = Voters { own, nodes };
            let forked = forked(&standings, &voters);
            let majority = forked_majority(&standings, &voters);
            reason = reason.or_else(|| self.describe(&majority?, &forked));
            self.forked.extend(forked);
        }
        for (_, peer) in (self.peers.iter_mut()).filter(|it| !self.forked.contains_key(it.0)) {
            peer.unconfirmed
                .retain(|_, (_, standing)| *standing != Standing::Unverifiable);
        }
        reason
    }

    /// Returns the standings of all peers in the groups `only`.
    fn standings(&self, only: &BTreeSet<GroupId>) -> Standings {
        let peers = self.peers.iter().map(|(node, peer)| {
            let groups = peer.unconfirmed.iter();
            let groups = groups.filter(|(group, _)| only.contains(group));
            let groups = groups.map(|(group, (_, standing))| (*group, *standing));
            (*node, groups.collect())
        });
        peers.collect()
    }

    fn describe(
        &self,
        majority: &BTreeSet<NodeId>,
        forked: &BTreeMap<NodeId, GroupId>,
    ) -> Option<String> {
        let nodes: Vec<_> = majority.iter().map(NodeId::to_string).collect();
        let (node, group) = forked.first_key_value()?;
        let (entry, _) = self.peers.get(node)?.unconfirmed.get(group)?;
        Some(format!(
            "a majority of the members ({}) were restored from older copies and have continued \
             without entries that were already acknowledged, such as entry {} of {group}",
            nodes.join(", "),
            entry.id.index
        ))
    }
}

/// Returns the groups that `own` holds, with their replicas. Groups that fail together are also
/// evaluated together.
fn electorates(
    own: NodeId,
    membership: &ClusterMembership,
) -> Vec<(&BTreeSet<NodeId>, BTreeSet<GroupId>)> {
    let groups = membership.placement.iter();
    let held = groups.filter(|(group, _)| membership.holds(own, *group));
    let mut electorates = Vec::<(&BTreeSet<NodeId>, BTreeSet<_>)>::new();
    for (group, placed) in held {
        match electorates.last_mut() {
            Some((voters, groups))
                if membership.is_fully_replicated() && **voters == placed.replicas =>
            {
                groups.insert(group);
            }
            _ => electorates.push((&placed.replicas, [group].into())),
        }
    }
    electorates
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_consensus::CommittedEntry;
    use squorum_log::LogId;

    use super::*;
    use crate::testing::placed;

    const SHARD: GroupId = GroupId(1);

    /// Returns the state of a node that has found the given peers to be forked in one shard.
    fn with_forked(nodes: &[u64]) -> State {
        let entry = CommittedEntry {
            id: LogId::new(2, 9),
            checksum: None,
        };
        let mut state = State::default();
        for node in nodes {
            let mut peer = PeerHistory::new(None, None, &[], BTreeMap::new());
            peer.unconfirmed.insert(SHARD, (entry, Standing::Forked));
            state.peers.insert(NodeId(*node), peer);
        }
        state
    }

    #[test]
    fn a_majority_of_the_groups_voters_stops_a_node() {
        let membership = placed(9, &[&[1, 2, 3], &[4, 5, 6]]);
        let stops = |own, forked| with_forked(forked).evaluate(NodeId(own), &membership);
        assert!(stops(4, &[5, 6]).is_some_and(|it| it.contains("entry 9 of shard-0")));
        assert_eq!(stops(4, &[1, 2, 3, 5, 7]), None);
        assert_eq!(stops(7, &[5, 6]), None, "node 7 has given the shard away");
    }

    #[test]
    fn forks_in_different_groups_add_up_only_if_every_member_stores_every_group() {
        let membership = |count| placed(count, &[&[1, 2, 3], &[1, 2, 3]]);
        let mut state = with_forked(&[2, 3]);
        let unconfirmed = &mut state.peers.get_mut(&NodeId(3)).unwrap().unconfirmed;
        let fork = unconfirmed.remove(&SHARD).unwrap();
        unconfirmed.insert(GroupId::META, fork);
        assert_eq!(state.evaluate(NodeId(1), &membership(4)), None);
        assert!(state.evaluate(NodeId(1), &membership(3)).is_some());
    }
}
