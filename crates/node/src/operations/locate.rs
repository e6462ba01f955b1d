//! Reports which shards and leaders serve a queue. This is used by operators and tests.

use squorum_meta::QueueKey;
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, NodeId, QueueName, Region, ShardId};

use crate::operations::Gateway;
use crate::routing;

/// The location of one partition of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionPlacement {
    pub partition: u16,
    pub shard: ShardId,
    /// The leader of the shard according to the node that handled the request, if known.
    pub leader: Option<NodeId>,
}

impl<S: Store> Gateway<S> {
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
        let queue = self.groups.meta.find(&key).await?;
        let places = routing::partitions(&queue).map(|partition| {
            let shard = partition.shard(self.cluster.shard_count);
            let handle = self.groups.shards.get(usize::from(shard.0));
            PartitionPlacement {
                partition: partition.index,
                shard,
                leader: handle
                    .and_then(|handle| handle.group.leadership().leader)
                    // Ignore a leader that we cannot reach. A replica that is cut off from the
                    // cluster keeps reporting the last leader that it saw.
                    .filter(|leader| self.cluster.view.is_alive(*leader)),
            }
        });
        Ok(places.collect())
    }
}
