//! The file system abstraction used by the log.
//!
//! The interface is small enough to be simulated completely (see [`sim`](crate::sim)), but it makes
//! every durability guarantee explicit. Both the real and the simulated implementation follow this
//! contract:
//!
//! 1. Written data is only guaranteed to be durable after `sync_data` has returned `Ok` for the
//!    file.
//! 2. Creating, renaming or removing a file is only durable after `sync_dir` on its directory.
//! 3. A failed `sync_data` may discard the unsynced data. A later successful sync does not mean
//!    that this data was written.
//! 4. Writes to a single 512-byte sector are atomic.

use std::fmt::Debug;
use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::Arc;

mod real;

pub use real::RealFileSystem;

/// The free space and total capacity of a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    pub free_bytes: u64,
    pub total_bytes: u64,
}

/// An open file that supports positional reads from any thread.
pub trait ReadAt: Debug + Send + Sync {
    /// Fills `buffer` with the bytes at `offset`. Fails with `UnexpectedEof` if the file is too
    /// short.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
}

/// An open file that supports positional reads and writes from any thread.
pub trait File: ReadAt {
    /// Returns the length of the file in bytes.
    fn len(&self) -> io::Result<u64>;

    /// Returns `true` if the file is empty.
    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Writes all of `bytes` at `offset`.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Writes the concatenation of `slices` at `offset`.
    fn write_all_vectored_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        let slices: Vec<&[u8]> = slices.iter().map(|slice| &**slice).collect();
        self.write_all_at(&slices.concat(), offset)
    }

    /// Extends the file with zeros to at least `length_bytes` and syncs it. Later writes within
    /// that length can then be synced without updating any file system metadata.
    fn preallocate(&self, length_bytes: u64) -> io::Result<()>;

    /// Reserves `bytes` bytes of disk space for the file, without changing its length or syncing
    /// it. A later call to [`preallocate`](Self::preallocate) can use the reserved space.
    fn reserve(&self, bytes: u64) -> io::Result<()>;

    /// Truncates the file to `length_bytes`.
    fn set_len(&self, length_bytes: u64) -> io::Result<()>;

    /// Flushes the file's data and length to disk, like `fdatasync`.
    fn sync_data(&self) -> io::Result<()>;
}

/// A guard for a directory lock. The lock is released when the guard is dropped.
pub trait DirectoryLock: Debug + Send + Sync {}

/// The file and directory operations that the log needs.
pub trait FileSystem: Debug + Send + Sync {
    /// Creates a directory and any missing parents, and syncs them. Succeeds if the directory
    /// already exists.
    fn create_dir(&self, path: &Path) -> io::Result<()>;

    /// Returns the names of the files in `directory`, in sorted order.
    fn list(&self, directory: &Path) -> io::Result<Vec<String>>;

    /// Creates an empty file, truncating it if it already exists.
    fn create(&self, path: &Path) -> io::Result<Arc<dyn File>>;

    /// Opens an existing file.
    fn open(&self, path: &Path) -> io::Result<Arc<dyn File>>;

    /// Opens an existing file for reads that come from the disk instead of the page cache.
    fn open_uncached(&self, path: &Path) -> io::Result<Arc<dyn ReadAt>> {
        Ok(self.open(path)?)
    }

    /// Atomically renames a file, replacing `to` if it exists.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    fn remove(&self, path: &Path) -> io::Result<()>;

    /// Flushes the entries of `directory` to disk.
    fn sync_dir(&self, directory: &Path) -> io::Result<()>;

    /// Returns the space available to this process on the file system that contains `directory`.
    fn space(&self, directory: &Path) -> io::Result<Space>;

    /// Takes an exclusive lock on a file, creating the file if necessary. Fails with `WouldBlock`
    /// if another process holds the lock.
    fn lock(&self, path: &Path) -> io::Result<Box<dyn DirectoryLock>>;
}
