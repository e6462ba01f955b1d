//! Waits for the messages that a receive has moved to a dead-letter queue to arrive there.
//!
//! Applications often check the dead-letter queue as soon as the receive returns, and expect to
//! find the messages in it.

use std::time::Duration;

use squorum_queue::read_outbox_targets;
use squorum_types::service::QueueInfo;
use squorum_types::{PartitionId, ShardId};
use tokio::time::Instant;

use crate::operations::Gateway;
use crate::shards::ShardHandle;

/// Maximum time to wait for messages to reach the dead-letter queue.
///
/// The transfer needs two commits and normally takes a few milliseconds. It takes longer if the
/// target shard has no leader, but we do not hold up the receive for an election.
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(200);
/// Timeout for the RPC to the leader. The leader responds within `ARRIVAL_TIMEOUT` unless it is
/// hung.
const RPC_TIMEOUT: Duration = Duration::from_millis(250);
const ARRIVAL_PAUSE: Duration = Duration::from_millis(1);

impl Gateway {
    /// Waits briefly until the messages that have already left `partition` have reached their
    /// target queues.
    pub(in crate::operations) async fn await_dead_letters(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
    ) {
        if let Ok(shard) = self.shard_of(queue, partition) {
            self.await_transfers(shard).await;
        }
    }

    /// Waits briefly until the messages in a shard's outbox have reached their target queues.
    pub(in crate::operations) async fn await_transfers(&self, handle: &ShardHandle) {
        let shard = handle.id;
        match handle.leadership().leader {
            Some(leader) if leader != handle.node() => {
                let transferred = self.cluster.leaders.transferred(leader, shard);
                let _ = tokio::time::timeout(RPC_TIMEOUT, transferred).await;
            }
            _ => self.transferred(shard).await,
        }
    }

    /// Waits briefly until every message that is currently in the shard's outbox has been
    /// transferred, according to the local replica.
    pub(crate) async fn transferred(&self, shard: ShardId) {
        let deadline = Instant::now() + ARRIVAL_TIMEOUT;
        // Read errors can be ignored here, because a state store failure stops the node.
        let Ok(initial) = read_outbox_targets(&self.groups.store, shard) else {
            return;
        };
        while Instant::now() < deadline {
            let Ok(pending) = read_outbox_targets(&self.groups.store, shard) else {
                return;
            };
            let has_arrived = initial.iter().all(|(target, numbers)| {
                let first = pending.get(target).map(|pending| pending.start);
                first.is_none_or(|first| first >= numbers.end)
            });
            if has_arrived {
                return;
            }
            tokio::time::sleep(ARRIVAL_PAUSE).await;
        }
    }
}
