//! Propagates queue changes, such as new settings, purges and deletions, from the metadata group to
//! the shards.
//!
//! The metadata group stores each change as a work item. Normally, the request that made the change
//! also processes the work item. If that request is interrupted, the controller
//! finds the item and finishes it. Every command proposed by this module is idempotent.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::join_all;
use parking_lot::Mutex;
use squorum_meta::command::WorkDone;
use squorum_meta::{Command, WorkItem, WorkKind};
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Drop as DropQueue, Purge, RejectionReason};
use squorum_types::service::ServiceError;
use squorum_types::{QueueId, ShardId};

use crate::proposals::MetaHandle;
use crate::requests::OperationError;
use crate::shards::Shards;

/// The work items that tasks on this node are currently processing.
type ActiveItems = Arc<Mutex<BTreeSet<(QueueId, WorkKind)>>>;

/// A guard that marks a work item as in progress. The mark is removed when the guard is dropped,
/// even if the request is cancelled partway through.
struct ActiveItemGuard {
    driven: ActiveItems,
    item: (QueueId, WorkKind),
}

impl ActiveItemGuard {
    fn begin(driven: &ActiveItems, item: (QueueId, WorkKind)) -> ActiveItemGuard {
        driven.lock().insert(item);
        ActiveItemGuard {
            driven: Arc::clone(driven),
            item,
        }
    }
}

impl Drop for ActiveItemGuard {
    fn drop(&mut self) {
        self.driven.lock().remove(&self.item);
    }
}

/// Drives work items to completion. Cheap to clone.
#[derive(Clone)]
pub struct WorkDriver {
    meta: MetaHandle,
    shards: Shards,
    driven: ActiveItems,
}

impl WorkDriver {
    pub fn new(meta: MetaHandle, shards: Shards) -> WorkDriver {
        WorkDriver {
            meta,
            shards,
            driven: Arc::default(),
        }
    }

    /// Returns `true` if a task on this node is already processing `item`.
    pub fn is_driven(&self, item: &WorkItem) -> bool {
        self.driven.lock().contains(&(item.queue, item.kind))
    }

    /// Completes all outstanding work of the given kind for a queue.
    pub async fn drive(&self, queue: QueueId, kind: WorkKind) -> Result<(), ServiceError> {
        let _driving = ActiveItemGuard::begin(&self.driven, (queue, kind));
        self.drive_items(queue, kind).await
    }

    /// Applies a pending purge of `queue` to `shard`. Call this before storing new messages there.
    ///
    /// A purge can wait for hours for a shard that has no majority, while the rest of the queue keeps
    /// working. It must not delete the messages that are sent once the shard is back.
    pub(crate) async fn purge_first(
        &self,
        queue: QueueId,
        shard: ShardId,
    ) -> Result<(), ServiceError> {
        if !self.meta.has_work()? {
            return Ok(());
        }
        match self.meta.work_of(queue, WorkKind::Purge)? {
            Some(item) if item.pending_shards.contains(&shard) => {
                Box::pin(self.apply_to_shard(&item, shard)).await
            }
            _ => Ok(()),
        }
    }

    async fn drive_items(&self, queue: QueueId, kind: WorkKind) -> Result<(), ServiceError> {
        while let Some(item) = self.meta.work_of(queue, kind)? {
            // Let every shard finish, so that one without a leader does not hold back the others.
            let shards = item.pending_shards.iter();
            let applied = join_all(shards.map(|shard| self.apply_to_shard(&item, *shard))).await;
            let failure = applied.iter().find_map(|result| result.clone().err());
            let succeeded = item.pending_shards.iter().zip(&applied);
            let succeeded =
                succeeded.filter_map(|(shard, result)| result.is_ok().then_some(*shard));
            let succeeded = BTreeSet::from_iter(succeeded);
            let done = WorkDone {
                queue,
                kind,
                number: item.number,
                shards: failure.is_some().then(|| succeeded.clone()),
            };
            if !succeeded.is_empty() {
                self.meta.propose(&Command::WorkDone(done)).await?;
            }
            failure.map_or(Ok(()), Err)?;
        }
        Ok(())
    }

    async fn apply_to_shard(&self, item: &WorkItem, shard: ShardId) -> Result<(), ServiceError> {
        let handle = self.shards.require(shard)?;
        let operation = match item.kind {
            WorkKind::Configure => {
                // There is nothing to configure if the queue has been deleted in the meantime. A
                // separate work item removes it from the shard.
                let Some(info) = self.meta.queue(item.queue)? else {
                    return Ok(());
                };
                self.meta.configure(&info)?
            }
            WorkKind::Purge => Operation::Purge(Purge {
                queue: item.queue.0,
                purge_id: item.number,
            }),
            WorkKind::Drop => Operation::Drop(DropQueue {
                queue: item.queue.0,
            }),
        };
        match handle.session.propose(operation).await {
            Ok(_) | Err(OperationError::Rejected(RejectionReason::QueueDropped)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}
