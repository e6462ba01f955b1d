//! The public interface of a Raft group.

mod checkpoint;
mod elections;
mod holds_entry;
mod leadership;
mod leadership_transfer;
mod membership;
mod observe;
mod propose;
mod purge_stored;
mod read;
mod start;

#[cfg(feature = "testing")]
pub(crate) use self::start::Parts;

use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use openraft::errors::{InitializeError as RaftInitializeError, RaftError};
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Raft, RaftMetrics};
use parking_lot::Mutex;
use squorum_types::{GroupId, NodeId, TimeLimits};
use tokio::sync::{Semaphore, oneshot, watch};
use tokio::task::JoinHandle;

pub use self::checkpoint::CheckpointMark;
pub use self::holds_entry::holds_entry;
pub use self::leadership::Leadership;
use self::leadership_transfer::TransferFence;
pub use self::observe::ReplicaProgress;
pub use self::purge_stored::purge_stored;
use crate::codec::AppliedState;
use crate::entry_log::{EntryLog, LogView};
use crate::error::InitializeError;
use crate::raft_types::{TypeConfig, term_index};
use crate::sleep_watch::SleepWatch;
use crate::state_machine::{PublishedState, StateMachine};
use crate::transport::Tenure;

/// A handle to a Raft group running on this node. `O` is the outcome returned to the proposer of an
/// entry.
///
/// The handle is cheap to clone. The group keeps running until [`shutdown`](Self::shutdown) is
/// called, even if all handles are dropped.
pub struct Group<O> {
    untyped: RaftGroup,
    outcome: PhantomData<fn() -> O>,
}

/// The operations of a [`Group`] that do not depend on the type of its outcomes, which is all of
/// them except proposing. A `Group` dereferences to this type.
#[derive(Clone)]
pub struct RaftGroup {
    inner: Arc<Inner>,
}

struct Inner {
    group: GroupId,
    node: NodeId,
    raft: Raft<TypeConfig, StateMachine>,
    metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
    leadership: watch::Receiver<Leadership>,
    transfer_fence: TransferFence,
    published_state: Arc<PublishedState>,
    entries: Arc<dyn EntryLog>,
    log: Arc<LogView>,
    /// A flushed checkpoint that is waiting for openraft to pick it up as a snapshot.
    flushed: Arc<Mutex<Option<AppliedState>>>,
    proposals: Arc<Semaphore>,
    entry_bytes_max: usize,
    log_bytes_kept: u64,
    lease: std::time::Duration,
    limits: TimeLimits,
    tenure: Arc<Tenure>,
    sleep: Option<SleepWatch>,
    is_stopping: Arc<AtomicBool>,
    /// The task that runs the election timer.
    elections: tokio::sync::Mutex<Option<JoinHandle<()>>>,
    /// Resolves when the apply thread has exited.
    applier_exited: tokio::sync::Mutex<Option<oneshot::Receiver<()>>>,
}

impl RaftGroup {
    pub fn id(&self) -> GroupId {
        self.inner.group
    }

    pub fn node(&self) -> NodeId {
        self.inner.node
    }

    /// Returns `true` if the group has been bootstrapped, either by this node or by another member.
    pub async fn is_initialized(&self) -> bool {
        self.has_tombstone() || self.inner.raft.is_initialized().await.unwrap_or(false)
    }

    fn has_tombstone(&self) -> bool {
        let state = self.inner.entries.state(self.inner.group);
        state.tombstone.is_some()
    }

    /// Bootstraps the group with `members` as its voters.
    ///
    /// A group is only bootstrapped once. Several members may call this method, provided that they
    /// all pass the same voters. A node that has deleted an earlier replica cannot call it.
    pub async fn initialize(
        &self,
        members: impl IntoIterator<Item = NodeId>,
    ) -> Result<(), InitializeError> {
        if self.has_tombstone() {
            return Err(InitializeError::AlreadyInitialized);
        }
        let members: BTreeSet<u64> = members.into_iter().map(|node| node.0).collect();
        self.inner
            .raft
            .initialize(members)
            .await
            .map_err(|error| match error {
                RaftError::APIError(RaftInitializeError::NotAllowed(_)) => {
                    InitializeError::AlreadyInitialized
                }
                // A set of voters that includes this node is always a valid membership.
                RaftError::APIError(
                    RaftInitializeError::NotInMembers(_)
                    | RaftInitializeError::InvalidMembership(_),
                ) => InitializeError::NotAMember(self.inner.node),
                RaftError::Fatal(_) => InitializeError::Stopped,
            })
    }

    /// Returns the index of the last entry whose writes are visible in the state store.
    pub fn applied_index(&self) -> Option<u64> {
        self.inner.published_state.index()
    }

    /// Returns the ID of the last entry whose writes are in the state store. The entry is committed
    /// and is durable on this node.
    pub fn applied(&self) -> Option<squorum_log::LogId> {
        let (term, index) = term_index(&self.inner.published_state.applied().log_id?);
        Some(squorum_log::LogId::new(term, index))
    }

    /// Returns the index of the last entry that this node has synced to disk.
    pub fn synced_index(&self) -> Option<u64> {
        self.inner.entries.state(self.inner.group).synced_index
    }

    /// Runs `write` while no entries are being applied, so that it can repair the group's rows. The
    /// repair must not change the effect of any entry. Returns `None` if the group is stopping.
    ///
    /// This method blocks.
    pub fn between_batches<T>(&self, write: impl FnOnce() -> T) -> Option<T> {
        let _writer = self.inner.published_state.writer.lock();
        (!self.inner.is_stopping.load(Ordering::Acquire)).then(write)
    }

    /// Stops the group on this node and waits for its apply thread to exit. The group performs no
    /// writes after this method returns.
    ///
    /// Pending proposals fail with [`OutcomeUnknown`](crate::ProposeError::OutcomeUnknown).
    pub async fn shutdown(&self) {
        self.inner.is_stopping.store(true, Ordering::Release);
        // Stop the election timer first, because openraft logs an error if the core is queried
        // after shutdown.
        if let Some(elections) = self.inner.elections.lock().await.take() {
            elections.abort();
            let _ = elections.await;
        }
        if let Err(error) = self.inner.raft.shutdown().await {
            tracing::error!(group = self.inner.group.0, %error, "the Raft core did not shut down cleanly");
        }
        if let Some(ended) = self.inner.applier_exited.lock().await.take() {
            // The thread signals its exit by dropping the sender, so a receive error is expected.
            let _ = ended.await;
        }
        // Wait for a repair that is still writing.
        drop(self.inner.published_state.writer.lock());
    }
}

impl<O> Clone for Group<O> {
    fn clone(&self) -> Self {
        Group {
            untyped: self.untyped.clone(),
            outcome: PhantomData,
        }
    }
}

impl<O> Deref for Group<O> {
    type Target = RaftGroup;

    fn deref(&self) -> &RaftGroup {
        &self.untyped
    }
}

impl<O> fmt::Debug for Group<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.untyped.fmt(f)
    }
}

impl fmt::Debug for RaftGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Group")
            .field("group", &self.inner.group.0)
            .finish_non_exhaustive()
    }
}
