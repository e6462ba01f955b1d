use std::fmt;
use std::sync::Arc;

use squorum_log::LogError;
use squorum_store::StoreError;
use squorum_types::{GroupId, NodeId};
use thiserror::Error;

use crate::codec::CodecError;

/// Error returned when a Raft group cannot be started.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum StartError {
    #[error("invalid group options: {0}")]
    Options(String),

    #[error(transparent)]
    Store(#[from] StoreError),

    #[error(transparent)]
    Codec(#[from] CodecError),

    /// The state store contains entries that are not in the log and did not come from a snapshot.
    /// This means that the log has lost entries that were already synced.
    #[error(
        "the state of group {} is ahead of its log (last applied entry: {state}, last log entry: {log})",
        group.0
    )]
    StateBeyondLog {
        group: GroupId,
        state: String,
        log: String,
    },

    /// The state store still contains rows of a deleted replica. See
    /// [`finish_deletions`](crate::finish_deletions).
    #[error("the previous replica of group {} has not been deleted completely", group.0)]
    DeletionUnfinished { group: GroupId },

    #[error("could not start the apply thread: {0}")]
    Thread(String),

    /// The log and the state store are corrupt or inconsistent with each other.
    #[error("could not start group {}: {reason}", group.0)]
    Raft { group: GroupId, reason: String },
}

/// Error returned when a replica cannot be deleted. The deletion may be repeated.
#[derive(Debug, Clone, Error)]
pub enum DeleteError {
    #[error(transparent)]
    Log(#[from] LogError),

    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Error returned when a Raft group cannot be bootstrapped.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum InitializeError {
    /// The group has already been bootstrapped, so the call had no effect.
    #[error("the group has already been bootstrapped")]
    AlreadyInitialized,

    #[error("node {0} is not in the list of members")]
    NotAMember(NodeId),

    #[error("the group has stopped")]
    Stopped,
}

/// Error returned when a proposal does not produce an outcome.
///
/// After [`OutcomeUnknown`](Self::OutcomeUnknown), the entry may have been applied or may be
/// applied later, so a retry must use the same session and sequence number. Every other error
/// guarantees that the entry was not appended to any log.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ProposeError {
    /// This node is not the leader.
    ///
    /// `leader` is `None` if no leader is known, or if this node has been elected but its lease has
    /// not been confirmed yet. When `leader` is `None`, the caller should wait for
    /// [`leadership`](crate::RaftGroup::leadership) to change instead of retrying in a loop.
    #[error("this node is not the leader of the group")]
    NotLeader { leader: Option<NodeId> },

    #[error("the outcome of the proposal is unknown: {reason}")]
    OutcomeUnknown { reason: UnknownReason },

    /// The group has reached its limit of pending proposals.
    #[error("too many pending proposals")]
    Overloaded,

    #[error("an entry of {bytes} bytes exceeds the limit of {limit_bytes} bytes")]
    TooLarge { bytes: usize, limit_bytes: usize },

    #[error("the group has stopped")]
    Stopped,
}

/// The reason why the outcome of a proposal is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum UnknownReason {
    /// A new leader overwrote the entry in this node's log. The entry may still be committed if
    /// another node has a copy.
    #[error("the entry was overwritten in this node's log")]
    Discarded,
    #[error("a new term started before the entry was applied")]
    HigherTerm,
    #[error("the group stopped before the entry was applied")]
    Stopped,
    #[error("the Raft group did not return a result for the entry")]
    NoOutcome,
}

/// Error returned when leadership cannot be confirmed for a read. It is always safe to retry.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ReadError {
    #[error("this node is not the leader of the group")]
    NotLeader { leader: Option<NodeId> },

    #[error("timed out waiting for a quorum to confirm leadership")]
    NoQuorum,

    #[error("the group has stopped")]
    Stopped,
}

/// Error returned when a leadership transfer fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum TransferError {
    #[error("this node is not the leader of the group")]
    NotLeader { leader: Option<NodeId> },

    #[error("node {0} is not a voter in the group")]
    NotAVoter(NodeId),

    /// The transfer was not started, because the group would have been unavailable while the target
    /// caught up.
    #[error("node {0} is unresponsive or too far behind")]
    NotCaughtUp(NodeId),

    #[error("another leadership transfer is in progress")]
    Pending,

    /// The transfer started, but a node other than the target was elected.
    #[error("node {0} was elected instead")]
    OtherNodeElected(NodeId),

    /// The transfer started, but no leader was elected in time. The group will hold a normal
    /// election.
    #[error("timed out waiting for a new leader")]
    TimedOut,

    #[error("the group has stopped")]
    Stopped,
}

/// Error returned when a membership change fails or its result is unknown.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum MembershipError {
    #[error("this node is not the leader of the group")]
    NotLeader { leader: Option<NodeId> },

    /// The change was rejected, for example because another change is in progress.
    #[error("{reason}")]
    Rejected { reason: String },

    /// The change timed out. It may still complete later, or leave the group in a joint
    /// configuration.
    #[error("timed out waiting for the membership change to commit")]
    TimedOut,

    #[error("the group has stopped")]
    Stopped,
}

/// Error returned when a checkpoint cannot be completed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum CheckpointError {
    #[error("the group has stopped")]
    Stopped,
}

/// An unrecoverable failure of a Raft group, caused by a log error, a state store error or a panic.
///
/// The group acknowledges no further entries, and the process must exit.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("group {} failed: {reason}", group.0)]
pub struct FatalError {
    pub group: GroupId,
    pub reason: String,
}

/// A callback that is invoked once if a group fails with a [`FatalError`]. It may be called from
/// any thread.
#[derive(Clone)]
pub struct FatalHook(Arc<dyn Fn(FatalError) + Send + Sync>);

impl FatalHook {
    pub fn new(hook: impl Fn(FatalError) + Send + Sync + 'static) -> FatalHook {
        FatalHook(Arc::new(hook))
    }

    pub(crate) fn report(&self, error: FatalError) {
        (self.0)(error);
    }
}

impl fmt::Debug for FatalHook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FatalHook")
    }
}
