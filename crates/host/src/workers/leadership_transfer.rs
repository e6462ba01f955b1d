//! Transfers leadership to other members when this node is shutting down, is impaired or has an
//! unusable disk.

use std::time::Duration;

use futures::future::{join, join_all};
use squorum_cluster::{ClusterView, Standing};
use squorum_consensus::{RaftGroup, TransferError};
use squorum_meta::plan::{self, Candidate};
use squorum_types::NodeId;

use crate::node::Node;

/// Maximum time to spend transferring leadership. If this node still leads a group after that, the
/// group elects a new leader once the node stops.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Delay between transfer attempts for one group.
const PAUSE: Duration = Duration::from_millis(20);

impl Node {
    /// Completes all waiting long polls and transfers leadership of every group to another member.
    /// The node continues to serve requests.
    ///
    /// Call this before [`shutdown`](Self::shutdown).
    pub async fn transfer_leadership(&self) {
        self.gateway.drain();
        transfer_all_leaderships(self, Successors::Any).await;
    }
}

/// Selects the members that may take over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Successors {
    /// This node cannot go on leading, so the best available voter takes over.
    Any,
    /// This node can still lead, so only a voter that is current and unimpaired takes over.
    Fit,
}

/// Transfers the leadership of every group that this node leads to another member.
pub(crate) async fn transfer_all_leaderships(node: &Node, successors: Successors) {
    let (meta, shards, view) = (&node.meta, &node.shards, &node.view);
    let replicas = shards.replicas();
    let shards = replicas
        .iter()
        .map(|shard| transfer_group(&shard.group, view, successors));
    let all = join(
        transfer_group(&meta.group, view, successors),
        join_all(shards),
    );
    if tokio::time::timeout(view.limits().scale(TIMEOUT), all)
        .await
        .is_err()
    {
        tracing::warn!(
            "timed out while transferring leadership; this node still leads some groups"
        );
    }
}

async fn transfer_group(group: &RaftGroup, view: &ClusterView, successors: Successors) {
    while group.leadership().leader == Some(group.node()) {
        let Some(successor) = successor(group, view, successors) else {
            return;
        };
        let outcome = group.transfer_leadership(successor).await;
        match outcome.map(|()| successor) {
            Ok(successor) | Err(TransferError::OtherNodeElected(successor)) => {
                tracing::info!(group = %group.id(), %successor, "transferred leadership");
                return;
            }
            Err(TransferError::Stopped) => return,
            Err(error) => {
                tracing::debug!(group = %group.id(), %successor, %error, "could not transfer leadership; will retry");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

fn successor(group: &RaftGroup, view: &ClusterView, successors: Successors) -> Option<NodeId> {
    let replicas = group.replication().into_iter();
    let (members, _) = group.newest_membership();
    let others = replicas
        .filter(|replica| replica.node != group.node() && members.voters.contains(&replica.node));
    let ranked = Vec::from_iter(others.filter_map(|replica| {
        let standing = view.successor_standing(replica.node)?;
        // A replica that is behind may need a snapshot, even if it lacks only a few entries.
        let is_behind = !view.is_current(replica.node, group.id());
        // A voter whose replica is moving away would hand the leadership straight back.
        let is_staying = view.keeps_replica(replica.node, group.id());
        let is_fit = !is_behind && is_staying && standing <= Standing::Recovering;
        (is_fit || successors == Successors::Any).then_some(((is_behind, standing), replica))
    }));
    let best = ranked.iter().map(|(rank, _)| *rank).min()?;
    let best = ranked.iter().filter(|(rank, _)| *rank == best);
    let candidates = best.map(|(_, replica)| Candidate {
        node: replica.node,
        matched_index: replica.matched_index.unwrap_or(0),
    });
    plan::successor(group.id(), &candidates.collect::<Vec<_>>())
}
