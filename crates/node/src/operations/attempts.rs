//! Handles a retried request whose queue no longer exists, possibly because an earlier attempt of
//! the same request deleted it.

use squorum_meta::command::{
    CancelMoveOutcome, DeleteQueue, DeleteQueueOutcome, PermissionOutcome, PurgeOutcome,
    SetAttributesOutcome, StartMoveOutcome, TagsOutcome,
};
use squorum_meta::{Command, Outcome, WorkKind};
use squorum_store::Store;
use squorum_types::service::{Effect, ServiceError};
use squorum_types::{Caller, QueueId};

use crate::error::unexpected_outcome;
use crate::operations::Gateway;

/// An ID that is never assigned to a queue. A command that refers to it has no effect, but is still
/// recorded as an attempt.
const NO_QUEUE: QueueId = QueueId(0);

impl<S: Store> Gateway<S> {
    /// Returns the effect of another attempt of the caller's request, or `None` if no other attempt
    /// has had an effect.
    pub(crate) async fn effect_of_attempts(
        &self,
        caller: &Caller,
    ) -> Result<Option<Effect>, ServiceError> {
        if !self.groups.meta.may_have_other_attempts(caller)? {
            return Ok(None);
        }
        let nothing = Command::DeleteQueue(DeleteQueue { queue: NO_QUEUE });
        let task = match self.groups.meta.propose_for(caller, &nothing).await? {
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(queue)) => {
                self.groups.work.drive(queue, WorkKind::Drop).await?;
                None
            }
            Outcome::DeleteQueue(_) => return Ok(None),
            Outcome::StartMove(StartMoveOutcome::Started(task))
            | Outcome::CancelMove(CancelMoveOutcome::Cancelling(task)) => Some(*task),
            Outcome::SetAttributes(SetAttributesOutcome::Set)
            | Outcome::Purge(PurgeOutcome::Purging { .. })
            | Outcome::Permission(PermissionOutcome::Changed)
            | Outcome::Tags(TagsOutcome::Changed) => None,
            other => return Err(unexpected_outcome(&other)),
        };
        Ok(Some(Effect { task }))
    }
}
