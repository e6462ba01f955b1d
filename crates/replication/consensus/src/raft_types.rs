//! The type configuration for openraft.
//!
//! None of these types are generic over the state machine, because outcomes are type-erased in
//! [`Reply`]. As a result, openraft is compiled once in this crate rather than once for each state
//! machine.

use std::any::Any;
use std::fmt;

use bytes::Bytes;
use openraft::batch::Batch;
use openraft::impls::{BoxedErrorSource, InlineBatch};
use openraft::raft::responder::Responder;
use openraft::type_config::alias;
use openraft::vote::{RaftLeaderId, leader_id_std};
use openraft::{ChangeMembers, EmptyNode, Entry, EntryPayload, OptionalSend, RaftTypeConfig, Vote};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

#[allow(
    deprecated,
    reason = "openraft re-exports its own runtime under a deprecated name"
)]
pub(crate) type Runtime = openraft::impls::TokioRuntime;

/// The openraft type configuration used by all groups.
///
/// It uses standard Raft leader IDs (at most one leader per term), so a log ID is a `(term, index)`
/// pair. Node addresses are not stored in the membership, because an address can change while
/// the group has no quorum to record the change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TypeConfig;

impl RaftTypeConfig for TypeConfig {
    type D = Command;
    type R = Reply;
    type NodeId = u64;
    type Node = EmptyNode;
    type Term = u64;
    type LeaderId = leader_id_std::LeaderId<u64, u64>;
    type Vote = Vote<Self::LeaderId>;
    type Membership = Membership;
    type MembershipEdit = ChangeMembers<u64, EmptyNode>;
    type Payload = EntryPayload<Command, Membership>;
    type Entry = Entry<<Self::LeaderId as RaftLeaderId>::Committed, Self::Payload>;
    type AsyncRuntime = Runtime;
    type Responder<T>
        = ProposalResponder<T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = InlineBatch<T>
    where
        T: OptionalSend + 'static,
        InlineBatch<T>: Batch<T>;
    type ErrorSource = BoxedErrorSource;
}

pub(crate) type LogId = alias::LogIdOf<TypeConfig>;
pub(crate) type RaftEntry = alias::EntryOf<TypeConfig>;
pub(crate) type RaftVote = alias::VoteOf<TypeConfig>;
pub(crate) type Membership = openraft::Membership<u64, EmptyNode>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<TypeConfig>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<TypeConfig>;

/// Returns the term and index of a log ID.
pub(crate) fn term_index(id: &LogId) -> (u64, u64) {
    (id.committed_leader_id().term, id.index())
}

pub(crate) fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(leader_id_std::CommittedLeaderId::new(term), index)
}

/// Returns the size of the proposal in `entry`, or zero if it is another kind of entry.
pub(crate) fn command_bytes(entry: &RaftEntry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(command) => command.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

/// A client proposal, encoded as a complete log entry including the tag byte.
///
/// An empty command is a placeholder for a proposal that must be read from the log again (see
/// [`LogReader`](crate::entry_log::LogReader)).
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Command(pub(crate) Bytes);

impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command of {} bytes", self.0.len())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// The type-erased outcome that `apply` returns to the proposer. It is empty for blank and
/// membership entries.
///
/// The mutex is never contended. It exists only because openraft requires replies to be `Sync`.
pub(crate) struct Reply(Mutex<Option<Box<dyn Any + Send>>>);

impl Reply {
    pub(crate) fn none() -> Reply {
        Reply(Mutex::new(None))
    }

    pub(crate) fn new<O: Send + 'static>(outcome: O) -> Reply {
        Reply(Mutex::new(Some(Box::new(outcome))))
    }

    /// Returns the outcome, or `None` if the reply is empty or does not have type `O`.
    pub(crate) fn take<O: 'static>(self) -> Option<O> {
        self.0.into_inner()?.downcast().ok().map(|outcome| *outcome)
    }
}

impl fmt::Debug for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Reply")
    }
}

/// Delivers the result of a write to its proposer.
///
/// The responder also owns the semaphore permit that limits the number of pending proposals. This
/// means that a proposal counts toward the limit for as long as openraft holds it, even if the
/// caller has stopped waiting.
pub(crate) struct ProposalResponder<T> {
    pub(crate) sender: oneshot::Sender<T>,
    pub(crate) permit: OwnedSemaphorePermit,
}

impl<T: OptionalSend + 'static> Responder<TypeConfig, T> for ProposalResponder<T> {
    fn on_complete(self, result: T) {
        // Release the permit first, so that the caller can propose again as soon as it receives the
        // result.
        drop(self.permit);
        // The send fails if the caller has stopped waiting, which is harmless.
        let _ = self.sender.send(result);
    }
}
