//! Converts outcomes to and from their stored form.

use squorum_proto::meta::call_row::Outcome as StoredOutcome;
use squorum_proto::{MalformedError, meta as proto};
use squorum_types::QueueId;
use squorum_types::service::MoveTask;

use crate::command::{
    CancelMoveOutcome, CreateQueueOutcome, DeleteQueueOutcome, PermissionOutcome, PurgeOutcome,
    RaiseFeatureLevelOutcome, RecordsOutcome, SetAttributesOutcome, StartMoveOutcome, TagsOutcome,
};
use crate::{FeatureLevel, Outcome};

/// Encodes an outcome for storage. Returns `None` if the command had no effect.
pub(super) fn encode(outcome: &Outcome) -> Option<StoredOutcome> {
    let unit = proto::Unit {};
    Some(match outcome {
        Outcome::Done => StoredOutcome::Done(unit),
        Outcome::RaiseFeatureLevel(RaiseFeatureLevelOutcome::Raised(level)) => {
            StoredOutcome::Raised((*level).into())
        }
        Outcome::CreateQueue(CreateQueueOutcome::Created(record)) => {
            StoredOutcome::Created(record.info.id.0)
        }
        Outcome::SetAttributes(SetAttributesOutcome::Set) => StoredOutcome::AttributesSet(unit),
        Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(_)) => StoredOutcome::Dropping(unit),
        Outcome::Purge(PurgeOutcome::Purging { purge_id }) => StoredOutcome::Purging(*purge_id),
        Outcome::StartMove(StartMoveOutcome::Started(task)) => {
            StoredOutcome::MoveStarted(task.as_ref().into())
        }
        Outcome::CancelMove(CancelMoveOutcome::Cancelling(task)) => {
            StoredOutcome::MoveCancelling(task.as_ref().into())
        }
        Outcome::AdmitNode(Ok(())) => StoredOutcome::NodeAdmitted(unit),
        Outcome::RemoveNode(Ok(())) => StoredOutcome::NodeRemoved(unit),
        Outcome::Permission(PermissionOutcome::Changed) => StoredOutcome::PermissionChanged(unit),
        Outcome::Tags(TagsOutcome::Changed) => StoredOutcome::TagsChanged(unit),
        Outcome::Records(RecordsOutcome::Changed { revision }) => {
            StoredOutcome::RecordsChanged(*revision)
        }
        // There is no need to store the outcome of `Bootstrap`, `Restore` or `WorkDone`, because
        // these commands are already idempotent. Each one names the specific cluster, restore or
        // work item that it applies to, so repeating it changes nothing.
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
        | Outcome::PlacementRejected(_)
        | Outcome::Permission(_)
        | Outcome::Tags(_)
        | Outcome::Records(_)
        | Outcome::Bootstrap(_)
        | Outcome::Restore(_)
        | Outcome::WorkDone(_) => return None,
    })
}

/// Decodes a stored outcome. Fails for `Created` and `Dropping`, because these outcomes cannot be
/// reconstructed without the original command.
pub(super) fn decode(stored: StoredOutcome) -> Result<Outcome, MalformedError> {
    let task = |task: proto::MoveTask| MoveTask::try_from(&task).map(Box::new);
    Ok(match stored {
        StoredOutcome::Created(_) | StoredOutcome::Dropping(_) => {
            return Err(MalformedError("outcome"));
        }
        StoredOutcome::Done(_) => Outcome::Done,
        StoredOutcome::Raised(level) => {
            let level = FeatureLevel::decode(level).ok_or(MalformedError("feature level"))?;
            Outcome::RaiseFeatureLevel(RaiseFeatureLevelOutcome::Raised(level))
        }
        StoredOutcome::AttributesSet(_) => Outcome::SetAttributes(SetAttributesOutcome::Set),
        StoredOutcome::DroppingQueue(queue) => {
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(QueueId(queue)))
        }
        StoredOutcome::Purging(purge_id) => Outcome::Purge(PurgeOutcome::Purging { purge_id }),
        StoredOutcome::MoveStarted(started) => {
            Outcome::StartMove(StartMoveOutcome::Started(task(started)?))
        }
        StoredOutcome::MoveCancelling(cancelling) => {
            Outcome::CancelMove(CancelMoveOutcome::Cancelling(task(cancelling)?))
        }
        StoredOutcome::NodeAdmitted(_) => Outcome::AdmitNode(Ok(())),
        StoredOutcome::NodeRemoved(_) => Outcome::RemoveNode(Ok(())),
        StoredOutcome::PermissionChanged(_) => Outcome::Permission(PermissionOutcome::Changed),
        StoredOutcome::TagsChanged(_) => Outcome::Tags(TagsOutcome::Changed),
        StoredOutcome::RecordsChanged(revision) => {
            Outcome::Records(RecordsOutcome::Changed { revision })
        }
    })
}
