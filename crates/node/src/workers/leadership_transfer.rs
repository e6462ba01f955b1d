//! Transfers leadership to other members when this node is shutting down or its disk is
//! unresponsive.

use std::time::Duration;

use futures::future::{join, join_all};
use squorum_cluster::ClusterView;
use squorum_consensus::{RaftGroup, TransferError};
use squorum_meta::plan::{self, Candidate};
use squorum_types::NodeId;

use crate::proposals::MetaHandle;
use crate::shards::Shards;

/// Maximum time to spend transferring leadership. If this node still leads a group after that, the
/// group elects a new leader once the node stops.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Delay between transfer attempts for one group.
const PAUSE: Duration = Duration::from_millis(20);

/// Transfers the leadership of every group that this node leads to another member.
pub(crate) async fn transfer_all_leaderships(
    meta: &MetaHandle,
    shards: &Shards,
    view: &ClusterView,
) {
    let replicas = shards.replicas();
    let shards = replicas
        .iter()
        .map(|shard| transfer_group(&shard.group, view));
    let all = join(transfer_group(&meta.group, view), join_all(shards));
    if tokio::time::timeout(TIMEOUT, all).await.is_err() {
        tracing::warn!(
            "timed out while transferring leadership; this node still leads some groups"
        );
    }
}

async fn transfer_group(group: &RaftGroup, view: &ClusterView) {
    while group.leadership().leader == Some(group.node()) {
        let Some(successor) = successor(group, view) else {
            return;
        };
        match group.transfer_leadership(successor).await {
            Ok(()) | Err(TransferError::OtherNodeElected(_)) => {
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

fn successor(group: &RaftGroup, view: &ClusterView) -> Option<NodeId> {
    let replicas = group.replication().into_iter();
    let (members, _) = group.newest_membership();
    let others = replicas
        .filter(|replica| replica.node != group.node() && members.voters.contains(&replica.node));
    let available = others.filter(|replica| view.is_alive(replica.node));
    let available =
        available.filter(|replica| !view.report(replica.node).is_some_and(|it| it.is_standby()));
    let candidates = available.map(|replica| Candidate {
        node: replica.node,
        matched_index: replica.matched_index.unwrap_or(0),
    });
    plan::successor(group.id(), &candidates.collect::<Vec<_>>())
}
