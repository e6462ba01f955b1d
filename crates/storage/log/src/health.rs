//! Log statistics for the watchdog, the checkpointer and metrics.

use std::time::Duration;

use crate::error::LogError;

/// A point-in-time view of the log's status, which is cheap to obtain.
#[derive(Clone, Debug, Default)]
pub struct Health {
    /// How long the current write and sync have been running, or `None` if the writer is idle.
    pub sync_in_progress: Option<Duration>,
    /// Time that the writer has spent waiting for free disk space. While it waits, no data is lost
    /// and no operation is acknowledged.
    pub out_of_space_for: Option<Duration>,
    /// Disk space used by segments that have not been freed, in bytes. To reclaim this space, the
    /// checkpointer flushes the state store and then purges each group's log.
    pub retained_bytes: u64,
    /// Number of segments that have not been freed.
    pub segments: u64,
    /// Number of those segments that are damaged. They are deleted once their entries are purged.
    pub damaged_segments: u64,
    /// Total number of damaged segments that have been deleted.
    pub discarded_segments: u64,
    /// Total number of segment syncs. Syncs of the marker file are not included.
    pub flushes: u64,
    /// Total number of records written.
    pub records: u64,
    /// Total number of bytes written to segments.
    pub written_bytes: u64,
    /// Total size of the operations queued for the writer, in bytes.
    pub queued_bytes: usize,
    /// Memory used to cache the recent entries of all groups, in bytes.
    pub tail_bytes: usize,
    /// The error that poisoned the log, if any.
    pub failure: Option<LogError>,
}
