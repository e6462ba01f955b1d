//! Implements openraft's log storage on top of the write-ahead log that all groups on a node share.

mod appended_bytes;
mod flush;
mod holds;
mod reader;
mod storage;
mod sync_progress;

use std::ops::Range;

use bytes::Bytes;
use squorum_log::{Completion, Entry, GroupState, Log, LogError, LogId, Tombstone};
use squorum_types::GroupId;

pub(crate) use self::appended_bytes::AppendedBytes;
pub(crate) use self::holds::HoldGuard;
pub(crate) use self::reader::{LogReader, READ_BYTES_MAX};
pub(crate) use self::storage::{LogStorage, LogView, from_log};
pub(crate) use self::sync_progress::SyncProgress;

/// The write-ahead log interface used by this crate, implemented by [`squorum_log::Log`] and by
/// test doubles.
///
/// If a method returns an error, the operation has no effect and its completion is dropped.
/// Implementations must also guarantee the following:
///
/// 1. An entry is readable as soon as `append` returns. Completions run after the sync, in the
///    order in which the operations were submitted.
/// 2. Operations reach the disk in submission order.
/// 3. After a failure, no completion reports success.
pub trait EntryLog: Send + Sync + 'static {
    fn append(
        &self,
        group: GroupId,
        entries: Vec<Entry>,
        completion: Completion,
    ) -> Result<(), LogError>;

    /// Removes all entries that follow the given log ID. If the ID is `None`, removes every entry
    /// that has not been purged.
    fn truncate_after(&self, group: GroupId, kept: Option<LogId>) -> Result<(), LogError>;

    /// Removes all entries up to and including the given log ID.
    fn purge(&self, group: GroupId, upto: LogId) -> Result<(), LogError>;

    /// Removes everything except the vote, and stores `tombstone`.
    fn forget(
        &self,
        group: GroupId,
        tombstone: Tombstone,
        completion: Completion,
    ) -> Result<(), LogError>;

    fn save_vote(
        &self,
        group: GroupId,
        vote: Bytes,
        completion: Completion,
    ) -> Result<(), LogError>;

    /// Records the last committed log ID. The value is persisted along with the next synced
    /// operation.
    fn save_committed(&self, group: GroupId, committed: LogId);

    /// Reads the entries in `range` that are present in the log. Reading stops at `bytes_max`
    /// bytes, but the first entry is returned regardless of its size.
    fn read(
        &self,
        group: GroupId,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, LogError>;

    fn state(&self, group: GroupId) -> GroupState;

    /// See [`Log::submitted`].
    fn submitted(&self) -> u64;

    /// Returns `true` if a read starting at index `from` would require disk I/O.
    fn read_blocks(&self, group: GroupId, from: u64) -> bool;

    /// Returns `true` if submitting an operation with a payload of `bytes` bytes would block on
    /// disk I/O.
    fn write_blocks(&self, bytes: usize) -> bool;
}

impl EntryLog for Log {
    fn append(
        &self,
        group: GroupId,
        entries: Vec<Entry>,
        completion: Completion,
    ) -> Result<(), LogError> {
        Log::append(self, group, entries, completion)
    }

    fn truncate_after(&self, group: GroupId, kept: Option<LogId>) -> Result<(), LogError> {
        Log::truncate_after(self, group, kept, Box::new(ignore))
    }

    fn purge(&self, group: GroupId, upto: LogId) -> Result<(), LogError> {
        Log::purge(self, group, upto, Box::new(ignore))
    }

    fn forget(
        &self,
        group: GroupId,
        tombstone: Tombstone,
        completion: Completion,
    ) -> Result<(), LogError> {
        Log::forget(self, group, tombstone, completion)
    }

    fn save_vote(
        &self,
        group: GroupId,
        vote: Bytes,
        completion: Completion,
    ) -> Result<(), LogError> {
        Log::save_vote(self, group, vote, completion)
    }

    fn save_committed(&self, group: GroupId, committed: LogId) {
        Log::save_committed(self, group, committed);
    }

    fn read(
        &self,
        group: GroupId,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, LogError> {
        Log::read(self, group, range, bytes_max)
    }

    fn submitted(&self) -> u64 {
        Log::submitted(self)
    }

    fn state(&self, group: GroupId) -> GroupState {
        Log::state(self, group)
    }

    fn read_blocks(&self, group: GroupId, from: u64) -> bool {
        !Log::has_in_memory(self, group, from)
    }

    fn write_blocks(&self, bytes: usize) -> bool {
        !Log::has_capacity(self, bytes)
    }
}

/// Submits an operation to the log and waits until it is durable.
pub(crate) async fn durably(
    submit: impl FnOnce(Completion) -> Result<(), LogError>,
) -> Result<(), LogError> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    submit(Box::new(move |result| {
        let _ = sender.send(result);
    }))?;
    receiver.await.unwrap_or(Err(LogError::Closed))
}

/// A completion that discards its result. This is safe because a failure poisons the log, so the
/// next append reports the error.
fn ignore(_: Result<(), LogError>) {}
