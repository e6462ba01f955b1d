//! Finds the queue that a dead-lettered message came from, in cases where that queue's redrive
//! policy no longer points to the dead-letter queue.
//!
//! The source queue is recorded in two ways: the shard stores the queue's ID, and the message
//! contains the queue's ARN. We use the ARN, because that is what consumers see. This means that if
//! a source queue is deleted and recreated with the same name, the new queue receives the messages
//! even though it has a different ID.

use std::sync::Arc;

use squorum_meta::QueueKey;
use squorum_proto::queue::Unrouted;
use squorum_queue::StoredMessage;
use squorum_types::service::{MoveFailure, QueueInfo, ServiceError};
use squorum_types::{QueueArn, QueueId};

use super::state::TaskState;
use super::step::TaskStep;

impl TaskStep<'_> {
    /// Looks up the source queue of a message that the shard could not move because its destination
    /// was unknown. The queue is remembered for later steps of the task. If the message cannot be
    /// moved back to that queue, this returns the reason.
    pub(super) async fn resolve_origin(
        &self,
        state: &mut TaskState,
        unrouted: Unrouted,
        message: Option<&StoredMessage>,
    ) -> Result<Option<MoveFailure>, ServiceError> {
        if unrouted.origin == 0 {
            return Ok(Some(MoveFailure::NoSource));
        }
        // We need the message's content to find its source queue. The shard only returns the
        // content when it has actually tried to move the message, so we may have to wait for a
        // later step.
        let Some(message) = message else {
            return Ok(None);
        };
        let Some(name) = source_of(message) else {
            return Ok(Some(MoveFailure::NoSource));
        };
        Ok(match self.find_by_name(&name).await? {
            None => Some(MoveFailure::NoSource),
            Some(queue) if !self.task.may_send_to(queue.id) => Some(MoveFailure::AccessDenied),
            Some(_) => {
                state.origins.insert(QueueId(unrouted.origin), name);
                None
            }
        })
    }

    /// Returns the queue that currently has the given name, if any.
    pub(super) async fn find_by_name(
        &self,
        name: &QueueKey,
    ) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
        match self.meta.find(name).await {
            Ok(info) => Ok(Some(info)),
            Err(ServiceError::QueueDoesNotExist) => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// Returns the name of the queue from which `message` was dead-lettered.
fn source_of(message: &StoredMessage) -> Option<QueueKey> {
    let arn = QueueArn::parse(&message.fields()?.dead_letter_source)?;
    Some(QueueKey::from(&arn))
}
