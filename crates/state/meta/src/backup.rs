//! The metadata group's part in a backup: which rows it contains, and how to repair metadata that
//! was salvaged at a different moment from the shards.

use std::ops::Range;

use bytes::Bytes;
use squorum_store::{StoreError, View};
use squorum_types::{QueueAttributes, QueueId, ShardId};

use crate::command::context::Context;
use crate::command::{self, Command, CreateQueue, DeleteQueue, RequestId};
use crate::error::MetaError;
use crate::keys;
use crate::queue_record::QueueKey;
use crate::work::WorkKind;

/// Returns the key ranges that a backup contains, in ascending order. The membership and the
/// outcomes of recent calls are left out, because they belong to the running nodes.
pub fn ranges() -> Vec<Range<Bytes>> {
    let tables = (0..u8::MAX).filter(|table| keys::is_backed_up(*table));
    let ranges = tables.map(keys::table);
    ranges.map(|it| it.start.into()..it.end.into()).collect()
}

/// A change that makes salvaged metadata consistent with the shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Repair {
    /// Creates a queue that only the shards know. Its ID must not have been assigned yet.
    Adopt {
        queue: QueueId,
        key: QueueKey,
        attributes: Box<QueueAttributes>,
        partition_count: u16,
        /// The shard of each partition, or an empty list if the formula gives the right shards.
        shards: Vec<ShardId>,
    },
    /// Replaces a queue's list of shards, because only the shards know some of its partitions.
    SetShards {
        queue: QueueId,
        shards: Vec<ShardId>,
    },
    /// Raises the total number of shards to at least this value.
    CountShards(u16),
    /// Raises a queue's version and purge ID to at least the given values, and sends its settings
    /// to the shards again.
    Reconfigure {
        queue: QueueId,
        version: u64,
        purge_id: u64,
    },
    Delete(QueueId),
    /// Ensures that no new queue gets an ID that is less than this one.
    SkipQueueIds(u64),
}

impl Repair {
    pub(crate) fn apply<V: View>(&self, context: &mut Context<'_, V>) -> Result<(), MetaError> {
        let missing = |what: &str| StoreError::Corruption(format!("the metadata has no {what}"));
        let cluster = context.cluster.clone().ok_or_else(|| missing("cluster"))?;
        match self.clone() {
            Repair::Adopt {
                queue,
                key,
                attributes,
                partition_count,
                shards,
            } => {
                context.state.next_queue_id = queue.0;
                let create = CreateQueue {
                    controls: None,
                    key,
                    attributes: *attributes,
                    given: Default::default(),
                    partition_count,
                    shards: Vec::new(),
                    request_id: RequestId(u128::from(queue.0).to_be_bytes()),
                    tags: Default::default(),
                    allows_recent_deletion: true,
                    deduplication_key: 0,
                };
                command::run(context, &cluster, Command::CreateQueue(Box::new(create)))?;
                // The command would reject shards that the salvaged placement does not list as open.
                if !shards.is_empty() {
                    Repair::SetShards { queue, shards }.apply(context)?;
                }
            }
            Repair::SetShards { queue, shards } => {
                let record = context.live_queue(queue)?;
                let mut record = record.ok_or_else(|| missing(&format!("queue {queue}")))?;
                (record.info.partition_count, record.info.shards) = (shards.len() as u16, shards);
                context.put_queue(&record);
                context.add_work(&cluster, &record, WorkKind::Configure, record.info.version);
            }
            Repair::CountShards(total) => {
                let mut cluster = cluster;
                cluster.added_shard_count += total.saturating_sub(cluster.total_shard_count());
                command::bootstrap::put_cluster(context, cluster);
            }
            Repair::Reconfigure {
                queue,
                version,
                purge_id,
            } => {
                let record = context.live_queue(queue)?;
                let mut record = record.ok_or_else(|| missing(&format!("queue {queue}")))?;
                record.info.version = record.info.version.max(version);
                record.purge_id = record.purge_id.max(purge_id);
                context.put_queue(&record);
                context.add_work(&cluster, &record, WorkKind::Configure, record.info.version);
            }
            Repair::Delete(queue) => {
                command::run(
                    context,
                    &cluster,
                    Command::DeleteQueue(DeleteQueue { queue }),
                )?;
            }
            Repair::SkipQueueIds(next) => {
                context.state.next_queue_id = context.state.next_queue_id.max(next);
            }
        }
        Ok(())
    }
}
