//! Executes an operation on a single partition, retrying if the shard rejects it for a temporary
//! reason.

use std::sync::Arc;
use std::time::Duration;

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{EntryResult, RejectionReason};
use squorum_types::service::{MessageError, QueueInfo, ServiceError};
use squorum_types::{PartitionId, restore_of_version};
use tokio::time::Instant;

use crate::error::{internal, unavailable};
use crate::operations::Gateway;
use crate::requests::{CommandResult, OperationError, unexpected};
use crate::shards::{Proposal, ShardHandle};

/// Maximum number of times to try an operation. A temporary rejection normally clears within a few
/// attempts.
const ATTEMPTS_MAX: usize = 16;
const WINDOW_FULL_PAUSE: Duration = Duration::from_millis(10);

impl Gateway {
    /// Proposes the operation that `build` returns, and waits for the shard to apply it.
    ///
    /// If the shard does not have this version of the queue yet, the gateway sends it the queue's
    /// settings. If the shard has a newer version, the gateway loads that version. In both cases
    /// `build` is called again, so it must read all queue attributes from its argument.
    ///
    /// Returns the result, together with the version of the queue that the shard used.
    pub async fn execute<P: Into<Proposal> + Send>(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        build: impl Fn(&QueueInfo) -> P + Send + Sync,
    ) -> Result<(CommandResult, Arc<QueueInfo>), OperationError> {
        let mut queue = Arc::clone(queue);
        if partition.index >= queue.partition_count {
            queue = Box::pin(self.load_new_partitions(queue)).await?;
        }
        let shard = self.shard_of(&queue, partition)?;
        let session = &shard.session;
        for _ in 0..ATTEMPTS_MAX {
            let proposed_at = Instant::now();
            let result = session.propose(build(&queue)).await;
            self.node.pacer.record_client_request(proposed_at.elapsed());
            let rejection = match result {
                Err(OperationError::Rejected(rejection)) => rejection,
                result => return Ok((result?, queue)),
            };
            match rejection {
                RejectionReason::VersionUnknown => {
                    match session.propose(self.node.meta.configure(&queue)?).await {
                        // Ignore a rejection here, because the next attempt will report it again.
                        Ok(_) | Err(OperationError::Rejected(_)) => {}
                        Err(error) => return Err(error),
                    }
                }
                // Box this rarely used future so that it does not increase the size of every
                // request's future.
                RejectionReason::VersionOld => {
                    queue = Box::pin(self.load_newer_version(&queue)).await?
                }
                RejectionReason::WindowFull => tokio::time::sleep(WINDOW_FULL_PAUSE).await,
                _ => return Err(OperationError::Rejected(rejection)),
            }
        }
        Err(ServiceError::Throttled.into())
    }

    /// Loads the current version of a queue after a shard has rejected `queue` as outdated.
    async fn load_newer_version(&self, queue: &QueueInfo) -> Result<Arc<QueueInfo>, ServiceError> {
        let known = self.node.meta.queue(queue.id)?;
        let found = match known {
            Some(found) if found.version > queue.version => Some(found),
            // The local replica is behind the shard, so wait for it to catch up.
            _ => {
                self.node.meta.confirm().await?;
                self.node.meta.queue(queue.id)?
            }
        };
        // After a restore, the same ID may belong to a different queue.
        let restore_of = |queue: &QueueInfo| restore_of_version(queue.version);
        match found {
            Some(found) if restore_of(&found) == restore_of(queue) => Ok(found),
            Some(_) => Err(unavailable("a restore has replaced the queue")),
            None => Err(ServiceError::QueueDoesNotExist),
        }
    }

    /// Loads the current list of a queue's partitions. A receipt handle from another node can refer
    /// to a partition that this node has not learned of yet.
    async fn load_new_partitions(
        &self,
        queue: Arc<QueueInfo>,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        self.node.meta.confirm().await?;
        let found = self.node.meta.queue(queue.id)?;
        let is_same = |it: &Arc<QueueInfo>| {
            restore_of_version(it.version) == restore_of_version(queue.version)
        };
        Ok(found.filter(is_same).unwrap_or_else(|| Arc::clone(&queue)))
    }

    /// Returns the shard that stores a partition of `queue`.
    pub fn shard_of(
        &self,
        queue: &QueueInfo,
        partition: PartitionId,
    ) -> Result<&ShardHandle, ServiceError> {
        let count = self.node.shard_count;
        // A handle from before a restore can name a partition that the queue does not have. Any of
        // the queue's shards will report that the message is gone.
        let found = queue
            .partition(partition.index, count)
            .or_else(|| queue.partition(0, count));
        let found = found.ok_or_else(|| internal("the queue has no partitions"))?;
        self.node.shards.require(found.shard)
    }

    /// Like [`shard_of`](Self::shard_of), but looks up the queue in the local metadata. Fails if
    /// this node has not learned of the partition yet.
    pub fn find_shard(&self, partition: PartitionId) -> Result<&ShardHandle, ServiceError> {
        let count = self.node.shard_count;
        let queue = self.node.meta.queue(partition.queue)?;
        let queue = queue.ok_or(ServiceError::QueueDoesNotExist)?;
        let found = queue.partition(partition.index, count);
        let found = found.ok_or(unavailable(
            "this node has not learned of the partition yet",
        ))?;
        self.node.shards.require(found.shard)
    }
}

/// Extracts the per-message results from the outcome of a delete or a visibility change.
pub(super) fn entry_results(
    result: Result<(CommandResult, Arc<QueueInfo>), OperationError>,
    expired: MessageError,
) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
    let (applied, _) = result?;
    let Kind::Results(results) = applied.kind else {
        return Err(unexpected(&applied.kind));
    };
    let results = results.results();
    let results = results.map(|result| match result {
        EntryResult::Ok => Ok(()),
        EntryResult::Expired => Err(expired.clone()),
        EntryResult::NotAvailable => Err(MessageError::MessageNotAvailable),
        EntryResult::BeyondLimit => Err(MessageError::VisibilityTimeoutBeyondLimit),
    });
    Ok(results.collect())
}

/// Converts the failure of an operation into the error reported for each of its messages.
pub(super) fn message_error(error: &ServiceError) -> MessageError {
    match error {
        ServiceError::Throttled => MessageError::Throttled,
        _ => MessageError::Unavailable,
    }
}
