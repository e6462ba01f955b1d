//! Raft groups with a simple function-call interface.
//!
//! This is the only crate that depends on openraft, and no openraft type appears in its public API.
//!
//! A [`Group`] replicates a [`ReplicatedState`]. All groups on a node share one write-ahead log
//! ([`EntryLog`]) and one state store:
//!
//! ```text
//!  propose ──► openraft core ──► LogStorage ──► log's writer thread: write, sync
//!                  │  ▲                               │ completion
//!                  │  └───────────────────────────────┘
//!                  └─► StateMachine ──(own log synced?)──► apply thread: one overlay, one commit,
//!                                                          committed(), then the outcomes
//! ```
//!
//! The crate maintains the following invariants:
//!
//! 1. Each entry is a single buffer, which is shared by the log, the replication streams and
//!    `apply` (see [`EntryBuffer`]).
//! 2. An entry is applied only after this node has synced it, so the state is never ahead of the
//!    log after a restart.
//! 3. Entries are purged from the log only after the state store has flushed their effects (see
//!    [`RaftGroup::begin_checkpoint`]).
//! 4. An error reports that an entry was not applied only if that is certain (see
//!    [`ProposeError`]).
//! 5. A replica that was deleted and created again takes no part in elections until it has applied
//!    the entry that removed it from the group (see [`delete_replica`]).

mod campaign;
mod codec;
mod core_state;
mod deletion;
mod election_fence;
mod entry_buffer;
mod entry_log;
mod error;
mod group;
mod history;
mod options;
mod raft_types;
mod restart;
mod rows;
mod sleep_watch;
mod snapshot;
mod snapshot_repair;
mod state_machine;
mod stored;
#[cfg(feature = "testing")]
pub mod testing;
mod transport;

pub use self::codec::CodecError;
pub use self::deletion::{delete_replica, finish_deletions};
pub use self::entry_buffer::EntryBuffer;
pub use self::entry_log::EntryLog;
pub use self::error::{
    CheckpointError, DeleteError, FatalError, FatalHook, InitializeError, MembershipError,
    ProposeError, ReadError, StartError, TransferError, UnknownReason,
};
pub use self::group::{
    CheckpointMark, Group, Leadership, RaftGroup, ReplicaProgress, holds_entry, purge_stored,
};
pub use self::history::{CommittedEntry, Comparison, History};
pub use self::options::{ApplyOn, GroupOptions, Timings};
pub use self::restart::ForcedRestart;
pub use self::rows::{FIRST_STATE_BYTE, group_key_range};
pub use self::sleep_watch::SleepWatch;
pub use self::snapshot::SnapshotError;
pub use self::snapshot_repair::SnapshotRepair;
pub use self::state_machine::ReplicatedState;
pub use self::stored::{applied_in, proposal_of};
pub use self::transport::{LeaderGate, RaftService, RaftTransport, SnapshotCounts};
