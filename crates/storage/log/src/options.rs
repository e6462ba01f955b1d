//! Configuration of a log. The defaults are suitable for a production node.

use std::fmt;
use std::sync::Arc;

use crate::error::{LogError, OpenError};
use crate::format;

/// A callback that is invoked when an I/O failure poisons the log. It is called once, on the writer
/// thread, before any completion receives the error.
pub type OnFatal = Arc<dyn Fn(&LogError) + Send + Sync>;

/// Options for opening a log.
#[derive(Clone)]
pub struct Options {
    /// Size of a segment file, in bytes. The value may be changed between restarts.
    pub segment_bytes: u64,
    /// Maximum number of freed segments to keep for reuse. Syncing a recycled segment takes about
    /// half as long as syncing a new one.
    pub spare_segments: usize,
    /// Whether to preallocate the next segment file, and to close deleted ones, on background
    /// threads. Simulations must leave this disabled.
    pub use_background_threads: bool,
    /// Size of the in-memory cache of recent entries, in bytes, shared by all groups. Unsynced
    /// entries stay in memory even if they exceed this limit.
    pub tail_bytes: usize,
    /// Maximum total size of the operations queued for the writer, in bytes. Submitters block while
    /// the queue is full.
    pub queue_bytes: usize,
    /// Maximum number of bytes to write in a single batch.
    pub batch_bytes: usize,
    /// Spacing of the sparse index, in bytes. A group's entries are indexed at roughly this
    /// interval, which limits how much data a read has to scan. Each indexed entry uses 24 bytes of
    /// memory.
    pub index_interval_bytes: u64,
    /// Maximum time for which the marker stays unsynced, in milliseconds. Votes sync it
    /// immediately.
    pub marker_interval_ms: u64,
    /// Whether to open a log that has lost synced data, keeping whatever can be recovered.
    ///
    /// Use this only for a single-voter cluster, and only when the operator explicitly requests it.
    /// Acknowledged data is lost, and in a larger cluster this node could help elect a leader that
    /// lacks committed entries.
    ///
    /// Recovery keeps the longest intact history that starts at the oldest segment. Later segments
    /// are renamed to `lost-*` and are never deleted. Votes are restored from the marker.
    pub accept_loss: bool,
    /// A callback that is invoked when the log is poisoned, for example to exit the process.
    pub on_fatal: Option<OnFatal>,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            segment_bytes: 64 << 20,
            spare_segments: 4,
            use_background_threads: false,
            tail_bytes: 64 << 20,
            queue_bytes: 64 << 20,
            batch_bytes: 8 << 20,
            index_interval_bytes: 64 << 10,
            marker_interval_ms: 100,
            accept_loss: false,
            on_fatal: None,
        }
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("segment_bytes", &self.segment_bytes)
            .field("spare_segments", &self.spare_segments)
            .field("use_background_threads", &self.use_background_threads)
            .field("tail_bytes", &self.tail_bytes)
            .field("queue_bytes", &self.queue_bytes)
            .field("batch_bytes", &self.batch_bytes)
            .field("index_interval_bytes", &self.index_interval_bytes)
            .field("marker_interval_ms", &self.marker_interval_ms)
            .field("accept_loss", &self.accept_loss)
            .finish_non_exhaustive()
    }
}

impl Options {
    /// Minimum segment size, in bytes.
    pub const SEGMENT_BYTES_MIN: u64 = 8 << 10;
    /// Maximum segment size, in bytes. The limit ensures that record lengths fit in 32 bits.
    pub const SEGMENT_BYTES_MAX: u64 = 1 << 30;
    /// Maximum number of groups in one log.
    pub const GROUPS_MAX: usize = format::GROUPS_MAX;
    /// Maximum size of a vote, in bytes.
    pub const VOTE_BYTES_MAX: usize = format::VOTE_BYTES_MAX;

    /// Returns the maximum payload size of an entry, in bytes. The limit is half a segment, which
    /// leaves the other half for the group state that is written at the start of every segment.
    pub fn payload_bytes_max(&self) -> usize {
        (self.segment_bytes / 2) as usize
    }

    /// Returns the maximum number of groups for this segment size. Each segment starts with the
    /// state of all groups, and that state must fit into half a segment.
    pub(crate) fn groups_max(&self) -> usize {
        let head_bytes = self.segment_bytes as usize / 2 - 1024;
        (head_bytes / format::head::GROUP_BYTES_MAX).clamp(1, Self::GROUPS_MAX)
    }

    pub(crate) fn check(&self) -> Result<(), OpenError> {
        if self.segment_bytes < Self::SEGMENT_BYTES_MIN {
            return Err(OpenError::Options("segment_bytes must be at least 8 KiB"));
        }
        if self.segment_bytes > Self::SEGMENT_BYTES_MAX {
            return Err(OpenError::Options("segment_bytes must be at most 1 GiB"));
        }
        if self.batch_bytes == 0 || self.queue_bytes == 0 || self.index_interval_bytes == 0 {
            return Err(OpenError::Options(
                "batch_bytes, queue_bytes and index_interval_bytes must be greater than 0",
            ));
        }
        Ok(())
    }
}
