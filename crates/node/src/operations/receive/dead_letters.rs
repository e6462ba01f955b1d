//! Waits until a receive's dead letters have reached their queue: programs look there as soon as the
//! receive answers.

use std::time::Duration;

use squorum_queue::read_outbox_targets;
use squorum_store::Store;
use squorum_types::{PartitionId, ShardId};
use tokio::time::Instant;

use crate::operations::Gateway;

/// Two commits take some milliseconds. Where nobody leads the other shard they take longer, and the
/// receive does not wait for that.
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(200);
/// For the leader's answer, which comes by then unless the leader hangs.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(250);
const ARRIVAL_PAUSE: Duration = Duration::from_millis(1);

impl<S: Store> Gateway<S> {
    /// Waits, not for long, until what has left this partition so far is where it belongs.
    pub(super) async fn arrived(&self, partition: PartitionId) {
        let shard = partition.shard(self.cluster.shard_count);
        let Ok(handle) = self.shard_of(partition) else {
            return;
        };
        match handle.group.leadership().leader {
            Some(leader) if leader != handle.group.node() => {
                let transferred = self.cluster.leaders.transferred(leader, shard);
                let _ = tokio::time::timeout(ANSWER_TIMEOUT, transferred).await;
            }
            _ => self.transferred(shard).await,
        }
    }

    /// Waits, not for long, until what waits for other shards now, as this replica has it, waits no more.
    pub(crate) async fn transferred(&self, shard: ShardId) {
        let deadline = Instant::now() + ARRIVAL_TIMEOUT;
        // A store that cannot be read ends the node by itself.
        let Ok(waited) = read_outbox_targets(&self.groups.store, shard) else {
            return;
        };
        while Instant::now() < deadline {
            let Ok(waiting) = read_outbox_targets(&self.groups.store, shard) else {
                return;
            };
            let has_arrived = waited.iter().all(|(target, numbers)| {
                let first = waiting.get(target).map(|waiting| waiting.start);
                first.is_none_or(|first| first >= numbers.end)
            });
            if has_arrived {
                return;
            }
            tokio::time::sleep(ARRIVAL_PAUSE).await;
        }
    }
}
