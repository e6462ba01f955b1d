//! Converts outcomes to and from their stored form.

use squorum_proto::meta::call_row::Outcome as Kept;
use squorum_proto::{MalformedError, meta as proto};
use squorum_types::QueueId;
use squorum_types::service::MoveTask;

use crate::command::{
    CancelMoveOutcome, CreateQueueOutcome, DeleteQueueOutcome, IdentitiesOutcome,
    PermissionOutcome, PurgeOutcome, RaiseFeatureLevelOutcome, SetAttributesOutcome,
    StartMoveOutcome, TagsOutcome,
};
use crate::{FeatureLevel, Outcome};

/// Encodes an outcome for storage. Returns `None` if the command had no effect.
pub(super) fn encode(outcome: &Outcome) -> Option<Kept> {
    let unit = proto::Unit {};
    Some(match outcome {
        Outcome::Done => Kept::Done(unit),
        Outcome::RaiseFeatureLevel(RaiseFeatureLevelOutcome::Raised(level)) => {
            Kept::Raised((*level).into())
        }
        Outcome::CreateQueue(CreateQueueOutcome::Created(record)) => {
            Kept::Created(record.info.id.0)
        }
        Outcome::SetAttributes(SetAttributesOutcome::Set) => Kept::AttributesSet(unit),
        Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(_)) => Kept::Dropping(unit),
        Outcome::Purge(PurgeOutcome::Purging { purge_id }) => Kept::Purging(*purge_id),
        Outcome::StartMove(StartMoveOutcome::Started(task)) => {
            Kept::MoveStarted(task.as_ref().into())
        }
        Outcome::CancelMove(CancelMoveOutcome::Cancelling(task)) => {
            Kept::MoveCancelling(task.as_ref().into())
        }
        Outcome::AdmitNode(Ok(())) => Kept::NodeAdmitted(unit),
        Outcome::RemoveNode(Ok(())) => Kept::NodeRemoved(unit),
        Outcome::Permission(PermissionOutcome::Changed) => Kept::PermissionChanged(unit),
        Outcome::Tags(TagsOutcome::Changed) => Kept::TagsChanged(unit),
        Outcome::Identities(IdentitiesOutcome::Changed { revision }) => {
            Kept::IdentitiesChanged(*revision)
        }
        // `Bootstrap` and `WorkDone` are idempotent, because they identify the cluster or the work
        // item that they apply to.
        Outcome::Rejected(_)
        | Outcome::RaiseFeatureLevel(_)
        | Outcome::CreateQueue(_)
        | Outcome::SetAttributes(_)
        | Outcome::DeleteQueue(_)
        | Outcome::Purge(_)
        | Outcome::StartMove(_)
        | Outcome::CancelMove(_)
        | Outcome::AdmitNode(_)
        | Outcome::RemoveNode(_)
        | Outcome::Permission(_)
        | Outcome::Tags(_)
        | Outcome::Identities(_)
        | Outcome::Bootstrap(_)
        | Outcome::WorkDone(_) => return None,
    })
}

/// Decodes a stored outcome. Fails for `Created` and `Dropping`, which can only be reconstructed
/// with the help of the command.
pub(super) fn decode(kept: Kept) -> Result<Outcome, MalformedError> {
    let task = |task: proto::MoveTask| MoveTask::try_from(&task).map(Box::new);
    Ok(match kept {
        Kept::Created(_) | Kept::Dropping(_) => return Err(MalformedError("outcome")),
        Kept::Done(_) => Outcome::Done,
        Kept::Raised(level) => {
            let level = FeatureLevel::decode(level).ok_or(MalformedError("feature level"))?;
            Outcome::RaiseFeatureLevel(RaiseFeatureLevelOutcome::Raised(level))
        }
        Kept::AttributesSet(_) => Outcome::SetAttributes(SetAttributesOutcome::Set),
        Kept::DroppingQueue(queue) => {
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(QueueId(queue)))
        }
        Kept::Purging(purge_id) => Outcome::Purge(PurgeOutcome::Purging { purge_id }),
        Kept::MoveStarted(started) => Outcome::StartMove(StartMoveOutcome::Started(task(started)?)),
        Kept::MoveCancelling(cancelling) => {
            Outcome::CancelMove(CancelMoveOutcome::Cancelling(task(cancelling)?))
        }
        Kept::NodeAdmitted(_) => Outcome::AdmitNode(Ok(())),
        Kept::NodeRemoved(_) => Outcome::RemoveNode(Ok(())),
        Kept::PermissionChanged(_) => Outcome::Permission(PermissionOutcome::Changed),
        Kept::TagsChanged(_) => Outcome::Tags(TagsOutcome::Changed),
        Kept::IdentitiesChanged(revision) => {
            Outcome::Identities(IdentitiesOutcome::Changed { revision })
        }
    })
}
