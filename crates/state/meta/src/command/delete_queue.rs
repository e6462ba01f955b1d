use squorum_proto::meta as proto;
use squorum_store::{StoreError, Txn, View};
use squorum_types::{QueueId, QueueTags};

use super::context::Context;
use super::deleted_names;
use super::redrive;
use crate::{Cluster, QueueKey, WorkKind, keys, rows};

/// Deletes a queue. The name is removed immediately, and the shards drop the messages afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeleteQueue {
    pub queue: QueueId,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeleteQueueOutcome {
    /// The queue is being deleted, whether as a result of this call or of another one. The queue's
    /// work item lists the shards that have not dropped the queue yet.
    Dropping(QueueId),
    /// Another call deleted the queue, and every shard has already dropped it.
    Dropped,
    /// No queue with this ID has ever existed.
    NoSuchQueue,
}

impl From<&DeleteQueue> for proto::DeleteQueue {
    fn from(delete: &DeleteQueue) -> Self {
        proto::DeleteQueue {
            queue: delete.queue.0,
        }
    }
}

impl From<&proto::DeleteQueue> for DeleteQueue {
    fn from(delete: &proto::DeleteQueue) -> Self {
        DeleteQueue {
            queue: QueueId(delete.queue),
        }
    }
}

impl DeleteQueue {
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<DeleteQueueOutcome, StoreError> {
        let Some(mut record) = rows::get_queue(&context.txn, self.queue)? else {
            let was_assigned = (1..context.state.next_queue_id).contains(&self.queue.0);
            return Ok(if was_assigned {
                DeleteQueueOutcome::Dropped
            } else {
                DeleteQueueOutcome::NoSuchQueue
            });
        };
        if !record.dropping {
            record.dropping = true;
            context.put_queue(&record);
            let key = QueueKey::from_info(&record.info);
            context.txn.delete(keys::name_of(&key));
            let policy = record.info.attributes.redrive_policy.as_ref();
            if !rows::get_move_tasks(&context.txn, self.queue)?.is_empty() {
                rows::delete_move_tasks(&mut context.txn, self.queue);
            }
            let tags = rows::get_tags(&context.txn, self.queue)?;
            let tags = (&tags, &QueueTags::new());
            rows::change_tags(&mut context.txn, self.queue, tags);
            redrive::retarget(context, (&key, self.queue), policy, None);
            deleted_names::retain(context, &record)?;
            // Pending configuration changes and purges are unnecessary once the queue is being
            // dropped.
            for kind in [WorkKind::Configure, WorkKind::Purge] {
                if let Some(item) = rows::get_work(&context.txn, self.queue, kind)? {
                    context.end_work(&item);
                }
            }
            context.add_work(cluster, &record, WorkKind::Drop, 0);
        }
        Ok(DeleteQueueOutcome::Dropping(self.queue))
    }
}
