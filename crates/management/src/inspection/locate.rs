//! Reports which shards and leaders serve a queue. This is used by operators and tests.

use futures::future::join_all;
use squorum_meta::QueueKey;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, NodeId, Partition, QueueName, Region, ShardId};

use super::Inspector;

/// The location of one partition of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionPlacement {
    pub partition: u16,
    pub shard: ShardId,
    /// The leader of the shard according to the node that handled the request, if known.
    pub leader: Option<NodeId>,
    /// Whether new messages are spread over the partition. `None` if the queue is a FIFO queue.
    pub is_active: Option<bool>,
}

impl Inspector {
    /// Returns the location of each partition of a queue, ordered by partition index.
    pub async fn locate_queue(
        &self,
        account: AccountId,
        region: Region,
        name: QueueName,
    ) -> Result<Vec<PartitionPlacement>, ServiceError> {
        let key = QueueKey {
            account,
            region,
            name,
        };
        let queue = self.node.meta.find(&key).await?;
        let active_count = (!queue.attributes.is_fifo()).then(|| queue.active_partitions());
        let places =
            queue
                .partitions(self.node.shard_count)
                .map(async |Partition { id, shard }| {
                    let leader = match self.node.shards.get(shard) {
                        // A leader that has lost its majority still considers itself the leader.
                        Some(handle) if handle.is_available() => handle.find_leader().await,
                        _ => None,
                    };
                    PartitionPlacement {
                        partition: id.index,
                        is_active: active_count.map(|count| id.index < count),
                        shard,
                        leader: leader
                            // Ignore a leader that we cannot reach. A replica that is cut off from the
                            // cluster keeps reporting the last leader that it saw.
                            .filter(|leader| self.node.view.is_alive(*leader)),
                    }
                });
        Ok(join_all(places).await)
    }
}
