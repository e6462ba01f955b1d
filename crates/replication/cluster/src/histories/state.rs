//! The results of all history comparisons, and the conclusions drawn from them.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

use super::decide::{Standing, Standings, forked, forked_majority};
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

    /// Draws the conclusions for a cluster that consists of this node and `others`. Returns the
    /// reason if this node has to stop.
    pub(super) fn evaluate(&mut self, others: &BTreeSet<NodeId>) -> Option<String> {
        self.peers.retain(|node, _| others.contains(node));
        self.stopped_peers.retain(|node, _| others.contains(node));
        let (standings, members) = (self.standings(), others.len() + 1);
        self.forked = forked(&standings, members);
        for (_, peer) in (self.peers.iter_mut()).filter(|it| !self.forked.contains_key(it.0)) {
            peer.unconfirmed
                .retain(|_, (_, standing)| *standing != Standing::Unverifiable);
        }
        let nodes = forked_majority(&standings, members)?;
        let nodes: Vec<_> = nodes.iter().map(NodeId::to_string).collect();
        let (node, group) = self.forked.first_key_value()?;
        let (entry, _) = self.peers.get(node)?.unconfirmed.get(group)?;
        Some(format!(
            "a majority of the members ({}) were restored from older copies and have continued \
             without entries that were already acknowledged, such as entry {} of {group}",
            nodes.join(", "),
            entry.id.index
        ))
    }

    fn standings(&self) -> Standings {
        let peers = self.peers.iter().map(|(node, peer)| {
            let groups = peer.unconfirmed.iter();
            let groups = groups.map(|(group, (_, standing))| (*group, *standing));
            (*node, groups.collect())
        });
        peers.collect()
    }
}
