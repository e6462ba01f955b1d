//! The write-ahead log that is shared by all Raft groups on a node.
//!
//! The log is a directory of preallocated segment files, which are recycled after use. A single
//! writer thread collects the appends, votes, truncations and purges of *all* groups, persists them
//! with one write and one `fdatasync`, and then runs their completions. This provides group commit
//! across Raft groups.
//!
//! The log does not interpret the data it stores. An entry is a [`LogId`] with an opaque payload,
//! and a vote is an opaque byte string.
//!
//! ```text
//!  Log (handle) ── append, save_vote, … ──► State: queue, in-memory tail, sparse index
//!                                              │ batch
//!  writer thread = Stepper ◄───────────────────┘
//!     └─ Writer (deterministic apart from I/O): encode → write → sync → marker → free segments
//! ```
//!
//! # Guarantees
//!
//! 1. An entry is readable as soon as `append` returns. Its completion runs after it has been
//!    synced.
//! 2. Operations reach the disk in submission order. After a crash, the log contains a prefix of
//!    the submitted operations that includes every completed operation.
//! 3. The first failed write or sync poisons the log, and no completion succeeds after that. The
//!    log never retries, because a second `fsync` can report success for data that the first one
//!    lost. The only exception is running out of space before anything was written, in which case
//!    the log waits.
//! 4. [`Log::open`] detects the loss of synced data and returns an [`OpenError`] instead of
//!    deleting or truncating anything. A torn tail is only truncated if it is not known to have
//!    been synced.
//! 5. Memory use is bounded, because the queue, the in-memory tail and the index each have a
//!    budget.
//!
//! See the `format` module for the on-disk formats, `recovery` for the recovery rules, `fs` for the
//! file system contract, and [`sim`] for the simulated file system.

mod closer;
mod directory;
mod entry;
mod error;
mod format;
mod fs;
mod group;
mod health;
mod index;
mod log;
mod marker;
mod operation;
mod options;
mod queue;
mod reader;
mod recovery;
mod scrub;
mod segment;
mod shared;
pub mod sim;
mod state;
mod stepper;
mod tail;
mod tombstone;
mod writer;
mod writer_thread;

#[cfg(test)]
mod campaign;

pub use entry::{Entry, LogId};
pub use error::{LogError, OpenError};
pub use fs::{DirectoryLock, File, FileSystem, ReadAt, RealFileSystem, Space};
pub use group::GroupState;
pub use health::Health;
pub use log::Log;
pub use operation::Completion;
pub use options::{OnFatal, Options};
pub use scrub::{ScrubPosition, Scrubbed};
pub use squorum_types::GroupId;
pub use stepper::Stepper;
pub use tombstone::Tombstone;
