//! Nodes that are in no cluster and would like to be taken into this one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

/// A node that has not asked for this long no longer waits.
const PATIENCE: Duration = Duration::from_secs(5);
/// At most this many nodes are remembered.
const COUNT_MAX: usize = 16;

/// A node that waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoiningNode {
    pub node: NodeId,
    /// Where it wants to be reached.
    pub address: String,
    /// The member that it was before it lost what it had promised to keep.
    pub replaces: Option<NodeId>,
    /// The highest feature level that its program has.
    pub feature_level: u32,
}

/// Those that have asked lately. A cheap handle.
#[derive(Clone, Debug, Default)]
pub struct JoiningNodes(Arc<Mutex<BTreeMap<NodeId, (Instant, JoiningNode)>>>);

impl JoiningNodes {
    pub fn heard(&self, joining_node: JoiningNode) {
        let mut joining_nodes = self.0.lock();
        let now = Instant::now();
        joining_nodes
            .retain(|_, (heard_at, _)| now.saturating_duration_since(*heard_at) < PATIENCE);
        if joining_nodes.len() < COUNT_MAX || joining_nodes.contains_key(&joining_node.node) {
            joining_nodes.insert(joining_node.node, (now, joining_node));
        }
    }

    /// In the order of their ids.
    pub fn waiting(&self) -> Vec<JoiningNode> {
        let (joining_nodes, now) = (self.0.lock(), Instant::now());
        let waiting = joining_nodes
            .values()
            .filter(|(heard_at, _)| now.saturating_duration_since(*heard_at) < PATIENCE);
        waiting
            .map(|(_, joining_node)| joining_node.clone())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_does_not_ask_any_more_is_forgotten_and_no_crowd_is_remembered() {
        let joining_nodes = JoiningNodes::default();
        let joining_node = |node| JoiningNode {
            node: NodeId(node),
            address: format!("{node}:9326"),
            replaces: None,
            feature_level: 2,
        };
        joining_nodes.heard(joining_node(2));
        tokio::time::advance(PATIENCE / 2).await;
        joining_nodes.heard(joining_node(1));
        let ids = |waiting: Vec<JoiningNode>| waiting.iter().map(|c| c.node.0).collect::<Vec<_>>();
        assert_eq!(ids(joining_nodes.waiting()), [1, 2]);
        tokio::time::advance(PATIENCE / 2).await;
        assert_eq!(ids(joining_nodes.waiting()), [1]);
        (10..100).for_each(|node| joining_nodes.heard(joining_node(node)));
        joining_nodes.heard(joining_node(1));
        assert_eq!(joining_nodes.waiting().len(), COUNT_MAX);
    }
}
