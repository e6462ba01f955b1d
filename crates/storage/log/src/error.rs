//! Errors returned by operations on a log ([`LogError`]) and by opening a log ([`OpenError`]).

use std::io;
use std::sync::Arc;

use thiserror::Error;

/// Error returned when an operation on an open log fails.
#[derive(Clone, Debug, Error)]
pub enum LogError {
    /// A write or sync has failed, either for this operation or for an earlier one. The log
    /// acknowledges no further operations. To recover, restart the process and reopen the log.
    #[error("the write-ahead log has failed: {reason}")]
    Poisoned { reason: Arc<str> },
    /// The log has been closed.
    #[error("the log is closed")]
    Closed,
    /// A payload or vote exceeds the maximum record size. Nothing was written.
    #[error("a record of {bytes} bytes exceeds the limit of {limit_bytes} bytes")]
    TooLarge { bytes: usize, limit_bytes: usize },
    /// The operation would exceed the maximum number of groups, so nothing was written. The limit
    /// exists because every group must fit into the marker file and into the first record of a
    /// segment.
    #[error("the log cannot hold more than {limit} groups")]
    TooManyGroups { limit: usize },
    /// An entry could not be read from disk. This is fatal for the group that owns the entry.
    #[error("could not read log segment {segment}: {source}")]
    Read {
        segment: u64,
        source: Arc<io::Error>,
    },
    /// An entry on disk failed its checksum or was not found at the expected position.
    #[error("log segment {segment} is corrupt at byte {offset}: {detail}")]
    Corrupt {
        segment: u64,
        offset: u64,
        detail: &'static str,
    },
}

/// Error returned when a log cannot be opened.
///
/// Use [`is_data_loss`](OpenError::is_data_loss) to check whether the node may have lost data that
/// it had already acknowledged. Such a node must not vote or acknowledge entries under its old node
/// ID. A single-voter cluster can continue with
/// [`Options::accept_loss`](crate::Options::accept_loss).
#[derive(Debug, Error)]
pub enum OpenError {
    /// The log is shorter than it should be. The marker file shows that a later record had already
    /// been synced.
    #[error(
        "this node has lost part of its log: the log had been synced up to record \
         {marker}, but it now ends at record {found} (segment {segment}, byte {offset})"
    )]
    BehindMarker {
        found: u64,
        marker: u64,
        segment: u64,
        offset: u64,
    },
    /// Some data that had been synced, and that the log still needs, is corrupt or missing.
    #[error("the log is corrupt: {detail}")]
    Corrupt { detail: String },
    /// Log segments exist, but the marker file is missing or both of its slots are corrupt.
    #[error("the log's sync marker is {what}, so the log may be incomplete")]
    Marker { what: &'static str },
    /// The directory is locked by another process.
    #[error("the log directory is in use by another process")]
    Locked,
    /// The log was written by a newer version of Squorum.
    #[error("{what} has unsupported format version {version}")]
    Unsupported { what: &'static str, version: u8 },
    /// The [`Options`](crate::Options) are invalid or inconsistent.
    #[error("invalid log options: {0}")]
    Options(&'static str),
    /// A file system operation failed.
    #[error("could not {action} {path}: {source}")]
    Io {
        action: &'static str,
        path: String,
        source: io::Error,
    },
}

impl OpenError {
    /// Returns `true` if synced data has been lost, or if such a loss cannot be ruled out.
    pub fn is_data_loss(&self) -> bool {
        matches!(
            self,
            OpenError::BehindMarker { .. } | OpenError::Corrupt { .. } | OpenError::Marker { .. }
        )
    }
}
