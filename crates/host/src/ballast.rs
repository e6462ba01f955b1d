//! Manages the ballast, which is disk space that a node reserves in case another program fills its
//! disk.
//!
//! The ballast is a directory of files that have disk blocks allocated to them but a length of
//! zero. Because the files are empty, they do not make a copy or backup of the data directory any
//! larger. They contain no data and may be deleted at any time.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::retry_on_intr;

const DIRECTORY: &str = "ballast";
const FILES_MAX: usize = 1024;
/// Size of the unit in which `st_blocks` is reported.
const BLOCK_BYTES: u64 = 512;

/// The ballast files of a data directory.
///
/// All methods perform blocking I/O. Only the process that holds the lock on the write-ahead log
/// may modify the ballast.
#[derive(Clone, Debug)]
pub struct Ballast {
    directory: PathBuf,
}

impl Ballast {
    pub fn in_directory(data_directory: &Path) -> Ballast {
        Ballast {
            directory: data_directory.join(DIRECTORY),
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        allocated_bytes(&self.directory)
    }

    /// Allocates files of `file_bytes` each until the ballast has grown by `bytes`.
    pub(crate) fn grow(&self, bytes: u64, file_bytes: u64) -> io::Result<()> {
        fs::create_dir_all(&self.directory)?;
        let paths = (0..FILES_MAX).map(|number| self.directory.join(number.to_string()));
        let unused = paths.filter(|path| allocated_bytes(path) < file_bytes / 2);
        for path in unused.take((bytes / file_bytes) as usize) {
            let file = File::create(path)?;
            retry_on_intr(|| fallocate(&file, FallocateFlags::KEEP_SIZE, 0, file_bytes))?;
        }
        Ok(())
    }

    /// Frees at least `bytes`, or the whole ballast if it is smaller. Returns the number of bytes
    /// freed.
    pub fn release(&self, bytes: u64) -> u64 {
        let mut released = 0;
        for entry in fs::read_dir(&self.directory)
            .into_iter()
            .flatten()
            .flatten()
        {
            if released >= bytes {
                break;
            }
            let (path, file_bytes) = (entry.path(), allocated_bytes(&entry.path()));
            // Truncate the file first. XFS frees the blocks of a truncated file immediately, but
            // frees those of an unlinked file in the background.
            let _ = File::create(&path);
            if fs::remove_file(&path).is_ok() {
                released += file_bytes;
            }
        }
        released
    }
}

/// Returns the disk space allocated to a file or directory tree. Entries that cannot be read are
/// skipped.
pub(crate) fn allocated_bytes(path: &Path) -> u64 {
    let Ok(metadata) = fs::symlink_metadata(path) else {
        return 0;
    };
    if !metadata.is_dir() {
        return metadata.blocks() * BLOCK_BYTES;
    }
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries.map(|entry| allocated_bytes(&entry.path())).sum()
}
