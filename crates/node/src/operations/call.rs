//! One operation on one partition, with what it takes to bring it through.

use std::sync::Arc;
use std::time::Duration;

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{EntryResult, RejectionReason};
use squorum_store::Store;
use squorum_types::PartitionId;
use squorum_types::service::{MessageError, QueueInfo, ServiceError};

use crate::error::internal;
use crate::operations::Gateway;
use crate::proposals::{CommandResult, OperationError, ShardHandle, Terms, unexpected};

/// Refusals that one call may see: each has a cure, and cures need few rounds.
const ROUNDS_MAX: usize = 16;
const WINDOW_FULL_PAUSE: Duration = Duration::from_millis(10);

impl<S: Store> Gateway<S> {
    /// Has the shard apply the operation that `make` makes for the queue. A shard that lacks the queue
    /// is told of it; one that has a newer version makes this node read that. Then `make` is called
    /// again, so whatever depends on attributes has to come from the queue that `make` is given.
    ///
    /// Also answers the queue in the version that the shard has.
    pub(super) async fn call(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        terms: Terms,
        make: impl Fn(&QueueInfo) -> Operation + Send + Sync,
    ) -> Result<(CommandResult, Arc<QueueInfo>), OperationError> {
        let session = &self.shard_of(partition)?.session;
        let mut queue = Arc::clone(queue);
        for _ in 0..ROUNDS_MAX {
            let rejection = match session.propose_with(make(&queue), terms.clone()).await {
                Err(OperationError::Rejected(rejection)) => rejection,
                answer => return Ok((answer?, queue)),
            };
            match rejection {
                RejectionReason::VersionUnknown => {
                    match session.propose(self.groups.meta.configure(&queue)?).await {
                        // The next round meets the same refusal.
                        Ok(_) | Err(OperationError::Rejected(_)) => {}
                        Err(error) => return Err(error),
                    }
                }
                // Boxed, because it is rare and would make the future of every call large.
                RejectionReason::VersionOld => queue = Box::pin(self.newer(&queue)).await?,
                RejectionReason::WindowFull => tokio::time::sleep(WINDOW_FULL_PAUSE).await,
                _ => return Err(OperationError::Rejected(rejection)),
            }
        }
        Err(ServiceError::Throttled.into())
    }

    /// The queue in a later version than this one, which a shard has refused.
    async fn newer(&self, queue: &QueueInfo) -> Result<Arc<QueueInfo>, ServiceError> {
        let known = self.groups.meta.queue(queue.id)?;
        let found = match known {
            Some(found) if found.version > queue.version => Some(found),
            // This replica is behind.
            _ => {
                self.groups.meta.confirm().await?;
                self.groups.meta.queue(queue.id)?
            }
        };
        found.ok_or(ServiceError::QueueDoesNotExist)
    }

    pub(crate) fn shard_of(&self, partition: PartitionId) -> Result<&ShardHandle, ServiceError> {
        let shard = partition.shard(self.cluster.shard_count);
        self.groups
            .shards
            .get(usize::from(shard.0))
            .ok_or_else(|| internal("shard is not known"))
    }
}

/// Results of a command that has one for each message.
pub(super) fn entry_results(
    answer: Result<(CommandResult, Arc<QueueInfo>), OperationError>,
    expired: MessageError,
) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
    let (applied, _) = answer?;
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

/// What a whole call's failure means for one of its messages.
pub(super) fn message_error(error: &ServiceError) -> MessageError {
    match error {
        ServiceError::Throttled => MessageError::Throttled,
        _ => MessageError::Unavailable,
    }
}
