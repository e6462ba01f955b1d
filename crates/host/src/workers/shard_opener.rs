//! Prepares a shard that was added to the cluster for its first queue. This runs on the shard's
//! leader.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::debug_on_error;
use squorum_meta::command::PlacementChange;
use squorum_meta::{Command, RestoreState};
use squorum_node::error::{failed_read, unavailable};
use squorum_node::restore_fence::RestoreFence;
use squorum_node::shards::Replica;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::restore::Step;
use squorum_proto::queue::{Done, Restore};
use squorum_types::ShardId;
use squorum_types::service::ServiceError;

use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn run(node: Arc<Node>) {
    let mut membership = node.membership.clone();
    loop {
        let known = membership.get();
        let shards = known.placement.shards();
        let closed = Vec::from_iter(shards.filter(|(_, it)| !it.is_open).map(|(id, _)| id));
        if closed.is_empty() {
            membership.changed().await;
            continue;
        }
        tokio::time::sleep(INTERVAL).await;
        for id in closed {
            debug_on_error(
                "could not open a new shard; will retry",
                open(&node, id).await,
            );
        }
    }
}

/// Opens the shard if this node leads it and it accepts commands.
async fn open(node: &Node, id: ShardId) -> Result<(), ServiceError> {
    let meta = &node.meta;
    let is_ready = node.shards.get(id).is_some_and(|shard| {
        let has_level = |it: Arc<Replica>| it.level() >= shard.context.required_level;
        shard.can_serve_locally() && shard.replica().is_some_and(has_level)
    });
    if is_ready {
        adopt_restore(node, id).await?;
        let open = Command::ChangePlacement(PlacementChange::OpenShard(id));
        meta.propose(&open).await?;
    }
    Ok(())
}

/// Makes a shard that is not open yet accept commands that name the cluster's last restore. This
/// must succeed before the shard is opened, and it fails while a restore is in progress.
async fn adopt_restore(node: &Node, shard: ShardId) -> Result<(), ServiceError> {
    let state = RestoreState::read(&node.store).map_err(failed_read)?;
    if state.is_in_progress() {
        return Err(unavailable(RestoreFence::REASON));
    }
    if state.number == 0 {
        return Ok(());
    }
    // Cancelling a restore records its number and changes nothing else. It has no effect on a
    // shard that has taken part in this restore or a later one.
    let cancel = Operation::Restore(Restore {
        number: state.number,
        step: Some(Step::Cancel(Done {})),
    });
    let not_ready = || unavailable("the new shard is not ready");
    let handle = node.shards.get(shard).ok_or_else(not_ready)?;
    match handle.session.propose(cancel).await.map(|it| it.kind) {
        Ok(Kind::Restore(_)) => Ok(()),
        _ => Err(not_ready()),
    }
}
