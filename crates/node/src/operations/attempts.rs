//! Handles a retried request whose queue no longer exists. We cannot simply return an error,
//! because an earlier attempt of the request may have succeeded. For example, the earlier attempt
//! may have deleted the queue.

use squorum_meta::command::{
    CancelMoveOutcome, DeleteQueue, DeleteQueueOutcome, PermissionOutcome, PurgeOutcome,
    SetAttributesOutcome, StartMoveOutcome, TagsOutcome,
};
use squorum_meta::{Command, Outcome, WorkKind};
use squorum_types::service::{Effect, ServiceError};
use squorum_types::{Caller, QueueId};

use crate::error::unexpected_outcome;
use crate::operations::Gateway;

/// An ID that is never assigned to a queue. A command that uses this ID has no effect, but the
/// metadata group still treats it as an attempt of the client's request. We can therefore propose
/// such a command to find out the outcome of an earlier attempt.
const NO_QUEUE: QueueId = QueueId(0);

impl Gateway {
    /// Checks whether another attempt of this request has already been applied, and returns its
    /// effect if so.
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
