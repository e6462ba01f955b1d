use std::path::PathBuf;
use std::time::Duration;

use thiserror::Error;

const SPACE_RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Error returned by store operations.
///
/// If [`Store::commit`] or [`Store::flush`] fails, the caller must exit the process, because the
/// state in memory may no longer match the disk. The exception is [`NoSpace`](Self::NoSpace), after
/// which the operation can be retried.
///
/// [`Store::commit`]: crate::Store::commit
/// [`Store::flush`]: crate::Store::flush
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum StoreError {
    /// An I/O operation failed. It may have been partially written to disk, but a partial result is
    /// never visible to readers.
    #[error("state store I/O error: {0}")]
    Io(String),

    /// The storage device failed during a read or write. The data may still be available on other
    /// nodes.
    #[error("the state store's disk failed: {0}")]
    Device(String),

    #[error("no disk space left for the state store: {0}")]
    NoSpace(String),

    /// The data on disk is corrupt. The store never deletes data in an attempt to repair it.
    #[error("the state store is corrupt: {0}")]
    Corruption(String),

    /// The directory is already open, either in another process or through another handle in this
    /// process.
    #[error("the state store in {path} is in use by another process: {reason}")]
    InUse { path: PathBuf, reason: String },

    /// The directory does not contain a store that this version can open.
    #[error("could not open the state store in {path}: {reason}")]
    Incompatible { path: PathBuf, reason: String },

    /// The rows passed to [`Store::replace_range`](crate::Store::replace_range) are unsorted,
    /// contain duplicates or fall outside the range.
    #[error("invalid rows for range replacement: {0}")]
    Rows(String),

    /// The row iterator passed to [`Store::replace_range`](crate::Store::replace_range) returned an
    /// error.
    #[error("could not read rows for range replacement: {0}")]
    RowSource(String),

    /// The store has been closed, or its simulated process has crashed.
    #[error("the state store is closed")]
    Closed,
}

impl StoreError {
    pub fn is_no_space(&self) -> bool {
        matches!(self, StoreError::NoSpace(_))
    }

    /// Returns `true` if stored data is corrupt or cannot be read from the device.
    pub fn is_damage(&self) -> bool {
        matches!(self, StoreError::Corruption(_) | StoreError::Device(_))
    }
}

/// Retries `operation` for as long as it fails because the disk is full, blocking the current
/// thread.
///
/// Use this for steps that can be neither skipped nor undone. There is no timeout, because the only
/// alternative is to exit, and the disk would still be full after a restart.
pub fn wait_for_space<T>(
    mut operation: impl FnMut() -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    loop {
        match operation() {
            Err(StoreError::NoSpace(_)) => std::thread::sleep(SPACE_RETRY_PAUSE),
            result => return result,
        }
    }
}
