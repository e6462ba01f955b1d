use squorum_types::QueueId;

use super::{
    AdmitRejection, BootstrapOutcome, CancelMoveOutcome, CreateQueueOutcome, DeleteQueueOutcome,
    PermissionOutcome, PlacementRejection, PurgeOutcome, RaiseFeatureLevelOutcome, RecordsOutcome,
    RemoveRejection, SetAttributesOutcome, StartMoveOutcome, TagsOutcome, WorkDoneOutcome,
};
use crate::restore_state::RestoreState;
use crate::{QueueKey, WorkKind};

/// The result of applying one log entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetaApplyResult {
    /// The outcome of each command, in the order of the commands.
    pub outcomes: Vec<Outcome>,
    /// The queues that were created, changed or deleted. Cached copies must be reloaded.
    pub changed_queues: Vec<QueueChange>,
    /// Whether a work item was added for the controller.
    pub new_work: bool,
    /// Whether a message move task was started or cancelled.
    pub moves_changed: bool,
    /// Whether a queue gained partitions.
    pub partitions_added: bool,
    /// Whether the membership changed.
    pub members_changed: bool,
    /// Whether any record in the generic record store changed. If so, cached users, roles, access
    /// keys and policies must be reloaded.
    pub records_changed: bool,
    /// The work items that have finished, each identified by its queue, kind and number. When an
    /// item finishes, any earlier items of the same kind for that queue are also considered
    /// finished.
    pub ended_work: Vec<(QueueId, WorkKind, u64)>,
    /// Whether the cluster was bootstrapped, or its settings or feature level changed.
    pub cluster_changed: bool,
    /// Whether a restore made progress. If it has finished, every queue has been replaced.
    pub restore_changed: bool,
    /// Whether some expired rows remain, because one entry may only delete a limited number of
    /// them. The caller can continue the cleanup by proposing a `Tick` command.
    pub background_work: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueChange {
    pub id: QueueId,
    pub key: QueueKey,
}

/// The result of one command. Every replica computes the same outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The outcome of commands that return no value, such as ticks, settings changes and progress
    /// reports.
    Done,
    Rejected(MetaRejection),
    Bootstrap(BootstrapOutcome),
    RaiseFeatureLevel(RaiseFeatureLevelOutcome),
    CreateQueue(CreateQueueOutcome),
    SetAttributes(SetAttributesOutcome),
    DeleteQueue(DeleteQueueOutcome),
    Purge(PurgeOutcome),
    WorkDone(WorkDoneOutcome),
    StartMove(StartMoveOutcome),
    CancelMove(CancelMoveOutcome),
    AdmitNode(Result<(), AdmitRejection>),
    RemoveNode(Result<(), RemoveRejection>),
    /// A placement change had no effect. A change that succeeds returns `Done`.
    PlacementRejected(PlacementRejection),
    Permission(PermissionOutcome),
    Tags(TagsOutcome),
    Records(RecordsOutcome),
    Restore(RestoreState),
}

/// An error in the proposal itself. The rejected command has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetaRejection {
    #[error("the cluster has not been bootstrapped")]
    NotBootstrapped,
    #[error("malformed command: invalid {0}")]
    Malformed(&'static str),
    #[error("{attribute} applies to FIFO queues only")]
    FifoOnly { attribute: &'static str },
    #[error("a later retry of this request has already been rejected")]
    LateAttempt,
    /// A restore is in progress, or has finished since the command was built.
    #[error("the cluster is being restored from a backup")]
    Restoring,
    /// The proposer must check the command against the new membership.
    #[error("the membership has changed since the request was checked")]
    MembershipChanged,
}
