//! The public handle to a log.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_types::GroupId;
use squorum_types::measure::DurationCounts;

use crate::entry::{Entry, LogId};
use crate::error::{LogError, OpenError};
use crate::format::record::HEADER_BYTES;
use crate::fs::{FileSystem, Space};
use crate::group::GroupState;
use crate::health::Health;
use crate::operation::{Completion, Operation};
use crate::options::Options;
use crate::reader;
use crate::recovery;
use crate::scrub::{self, ScrubPosition, Scrubbed};
use crate::shared::Shared;
use crate::stepper::Stepper;
use crate::tombstone::Tombstone;
use crate::writer_thread;

/// A handle to the write-ahead log. Clones refer to the same log.
///
/// When the log is closed or the last handle is dropped, the writer thread finishes the pending
/// operations and exits.
///
/// An accepted operation takes effect in memory immediately, and its completion is called exactly
/// once. If an operation is rejected, the method returns an error and drops the completion.
/// Submitting an operation blocks while the queue is full.
#[derive(Clone, Debug)]
pub struct Log {
    handle: Arc<Handle>,
}

#[derive(Debug)]
struct Handle {
    shared: Arc<Shared>,
    /// The writer thread, or `None` if the caller drives the log with a [`Stepper`].
    thread: Option<Mutex<Option<JoinHandle<()>>>>,
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.shared.state.lock().is_closing = true;
        self.shared.work.notify_all();
        self.shared.not_full.notify_all();
    }
}

impl Log {
    /// Opens or creates the log in `directory` and starts its writer thread. The entire log is read
    /// and verified first.
    ///
    /// # Errors
    ///
    /// See [`OpenError`]. A failed attempt never loses data.
    pub fn open(
        fs: Arc<dyn FileSystem>,
        directory: impl Into<PathBuf>,
        options: Options,
    ) -> Result<Log, OpenError> {
        let directory = directory.into();
        let recovered = recovery::open(fs, directory.clone(), options.clone())?;
        let (shared, writer) = Shared::new(recovered, options);
        let stepper = Stepper::new(Arc::clone(&shared), writer);
        let writer_shared = Arc::clone(&shared);
        let thread = thread::Builder::new()
            .name("squorum-log".to_owned())
            .spawn(move || writer_thread::run(&writer_shared, stepper))
            .map_err(|source| OpenError::Io {
                action: "start the writer thread for",
                path: directory.display().to_string(),
                source,
            })?;
        Ok(Log {
            handle: Arc::new(Handle {
                shared,
                thread: Some(Mutex::new(Some(thread))),
            }),
        })
    }

    /// Like [`open`](Self::open), but does not start a writer thread. Nothing is written until the
    /// caller invokes [`Stepper::step`], and the queue is unbounded.
    pub fn open_stepped(
        fs: Arc<dyn FileSystem>,
        directory: impl Into<PathBuf>,
        options: Options,
    ) -> Result<(Log, Stepper), OpenError> {
        let recovered = recovery::open(fs, directory.into(), options.clone())?;
        let (shared, writer) = Shared::new(recovered, options);
        let stepper = Stepper::new(Arc::clone(&shared), writer);
        Ok((
            Log {
                handle: Arc::new(Handle {
                    shared,
                    thread: None,
                }),
            },
            stepper,
        ))
    }

    /// Appends entries to a group's log. The entries are readable when this method returns, and
    /// durable when `done` is called with `Ok`.
    ///
    /// # Panics
    ///
    /// Panics if the indexes are not consecutive or do not continue from the group's last entry. A
    /// group that is empty and has never been purged may start at any index.
    pub fn append(
        &self,
        group: GroupId,
        entries: Vec<Entry>,
        done: Completion,
    ) -> Result<(), LogError> {
        let limit_bytes = self.handle.shared.options.payload_bytes_max();
        let largest = entries
            .iter()
            .map(|entry| entry.payload.len())
            .max()
            .unwrap_or(0);
        if largest > limit_bytes {
            return Err(LogError::TooLarge {
                bytes: largest,
                limit_bytes,
            });
        }
        self.submit(group, Operation::Append { group, entries }, done)
    }

    /// Truncates a group's log so that it ends at the given entry. Passing `None` removes all
    /// entries that have not been purged yet.
    pub fn truncate_after(
        &self,
        group: GroupId,
        kept: Option<LogId>,
        done: Completion,
    ) -> Result<(), LogError> {
        self.submit(group, Operation::TruncateAfter { group, kept }, done)
    }

    /// Removes a group's entries up to and including the given ID. The caller must ensure that the
    /// entries are no longer needed.
    ///
    /// If the ID is past the end of the log, the next append must start at the index that follows
    /// it. If the group has already been purged that far, the call has no effect.
    pub fn purge(&self, group: GroupId, upto: LogId, done: Completion) -> Result<(), LogError> {
        self.submit(group, Operation::Purge { group, upto }, done)
    }

    /// Drops a group's entries and its purged and committed IDs, and stores `tombstone`. The vote
    /// is kept, and the next append may start at any index.
    ///
    /// `done` is called with `Ok` once the record is durable and is covered by the marker.
    pub fn forget(
        &self,
        group: GroupId,
        tombstone: Tombstone,
        done: Completion,
    ) -> Result<(), LogError> {
        self.submit(group, Operation::Forget { group, tombstone }, done)
    }

    /// Saves a group's vote, which may be at most [`Options::VOTE_BYTES_MAX`] bytes long. `done` is
    /// called with `Ok` once the vote is durable in both the log and the marker.
    pub fn save_vote(&self, group: GroupId, vote: Bytes, done: Completion) -> Result<(), LogError> {
        if vote.len() > Options::VOTE_BYTES_MAX {
            let limit_bytes = Options::VOTE_BYTES_MAX;
            return Err(LogError::TooLarge {
                bytes: vote.len(),
                limit_bytes,
            });
        }
        self.submit(group, Operation::Vote { group, vote }, done)
    }

    /// Records the ID of a group's last committed entry. This does not trigger a write. Instead,
    /// the ID is written along with the next batch.
    pub fn save_committed(&self, group: GroupId, committed: LogId) {
        let mut state = self.handle.shared.state.lock();
        if let Some(known) = state.groups.get_mut(&group) {
            known.record.committed = Some(committed);
            state.queue.commit(group, committed);
        }
    }

    /// Reads consecutive live entries of a group from `range`.
    ///
    /// Reading stops before the total size would exceed `max_bytes`, where each entry's size is its
    /// payload plus 48 bytes. The first entry is returned regardless of its size. Entries that are
    /// not cached in memory are read from disk and verified.
    pub fn read(
        &self,
        group: GroupId,
        range: Range<u64>,
        max_bytes: usize,
    ) -> Result<Vec<Entry>, LogError> {
        reader::read(&self.handle.shared, group, range, max_bytes)
    }

    /// Reads about `bytes_max` bytes of records from the disk and verifies them. This method blocks.
    ///
    /// A damaged segment receives no more records, and is counted in [`Health::damaged_segments`]
    /// until the caller has purged its entries.
    pub fn scrub(&self, from: ScrubPosition, bytes_max: u64) -> Result<Scrubbed, LogError> {
        let scrubbed = scrub::step(&self.handle.shared, from, bytes_max)?;
        if let Some(segment) = scrubbed.damaged_segment {
            self.submit(
                GroupId::META,
                Operation::Discard { segment },
                Box::new(drop),
            )?;
        }
        Ok(scrubbed)
    }

    /// Seals the first record of every later batch. After a power failure, seals prove that an
    /// invalid record was damaged and not torn.
    pub fn enable_seals(&self) {
        let shared = &self.handle.shared;
        shared.writes_seals.store(true, Ordering::Relaxed);
    }

    /// Returns `true` if a [`read`](Self::read) starting at index `from` can be served from memory.
    pub fn has_in_memory(&self, group: GroupId, from: u64) -> bool {
        let state = self.handle.shared.state.lock();
        let first = state.tails.first_index(group);
        first.is_some_and(|first| first <= from)
    }

    /// Returns `true` if the queue can accept an operation with a payload of `bytes` bytes
    /// immediately. Otherwise, submitting the operation blocks until the writer catches up.
    pub fn has_capacity(&self, bytes: usize) -> bool {
        let shared = &self.handle.shared;
        let state = shared.state.lock();
        state.queue.has_capacity(bytes, shared.options.queue_bytes)
    }

    /// Returns a group's state, including operations that have not been synced yet. Returns the
    /// default state for an unknown group.
    pub fn state(&self, group: GroupId) -> GroupState {
        self.handle.shared.state.lock().group_state(group)
    }

    /// Returns the IDs of all groups in the log in ascending order, including those whose
    /// replica has been deleted.
    pub fn groups(&self) -> Vec<GroupId> {
        self.handle
            .shared
            .state
            .lock()
            .groups
            .keys()
            .copied()
            .collect()
    }

    /// Returns the IDs of the groups that have a replica, in ascending order.
    pub fn live_groups(&self) -> Vec<GroupId> {
        let state = self.handle.shared.state.lock();
        let groups = state.groups.keys().copied();
        groups
            .filter(|group| !state.group_state(*group).is_deleted())
            .collect()
    }

    /// Returns the record of the last deletion of a group's replica, if there has been one.
    pub fn tombstone(&self, group: GroupId) -> Option<Tombstone> {
        let state = self.handle.shared.state.lock();
        state.groups.get(&group)?.record.tombstone
    }

    pub fn health(&self) -> Health {
        self.handle.shared.state.lock().health()
    }

    /// Returns the number of operations submitted since the log was opened.
    pub fn submitted(&self) -> u64 {
        self.handle.shared.state.lock().submitted
    }

    /// Returns `true` if at least the given number of operations have become durable since the log
    /// was opened. Operations become durable in submission order, and a failed operation never
    /// does.
    pub fn has_synced(&self, operations: u64) -> bool {
        self.handle.shared.state.lock().durable >= operations
    }

    /// Queries the free space and capacity of the log's file system. Returns `None` if they are
    /// unavailable.
    pub fn space(&self) -> Option<Space> {
        self.handle.shared.directory.space()
    }

    /// Returns a histogram of the time taken to write and sync each batch. If a batch contains a
    /// vote, the time includes updating the marker file. Failed batches are not recorded.
    pub fn sync_times(&self) -> DurationCounts {
        self.handle.shared.sync_times.read()
    }

    /// Returns the largest payload size that [`append`](Self::append) accepts, in bytes.
    pub fn payload_bytes_max(&self) -> usize {
        self.handle.shared.options.payload_bytes_max()
    }

    /// Closes the log. New operations are rejected, queued operations are written, and the writer
    /// thread is joined. This must not be called from the writer thread.
    pub fn close(self) -> Result<(), LogError> {
        let shared = &self.handle.shared;
        shared.state.lock().is_closing = true;
        shared.work.notify_all();
        shared.not_full.notify_all();
        if let Some(thread) = &self.handle.thread
            && let Some(thread) = thread.lock().take()
            && thread.join().is_err()
        {
            return Err(LogError::Poisoned {
                reason: "the writer thread panicked".into(),
            });
        }
        let failure = shared.state.lock().failure.clone();
        failure.map_or(Ok(()), Err)
    }

    fn submit(
        &self,
        group: GroupId,
        operation: Operation,
        done: Completion,
    ) -> Result<(), LogError> {
        let shared = &self.handle.shared;
        let mut state = shared.state.lock();
        loop {
            if let Some(rejection) = state.rejection() {
                return Err(rejection);
            }
            let bytes = operation.bytes();
            if self.handle.thread.is_none()
                || state.queue.has_capacity(bytes, shared.options.queue_bytes)
            {
                break;
            }
            shared.not_full.wait(&mut state);
        }
        let limit = shared.options.groups_max();
        if !state.groups.contains_key(&group) && state.groups.len() >= limit {
            return Err(LogError::TooManyGroups { limit });
        }
        state.accept(&operation);
        state.submitted += 1;
        let ticket = state.tails.ticket();
        state.queue.push(operation, ticket, done);
        drop(state);
        shared.work.notify_one();
        Ok(())
    }
}

const _: () = assert!(
    HEADER_BYTES == 48,
    "the documentation of Log::read assumes a 48-byte header"
);
