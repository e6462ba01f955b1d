use std::path::PathBuf;

use crate::file_system::FileSystemType;

/// The size and free space of the file system that contains the data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    /// Number of bytes available to this process.
    pub free_bytes: u64,
    pub total_bytes: u64,
}

/// A source of disk space measurements. Tests substitute their own implementation.
pub trait Disk: Send + Sync + 'static {
    /// Returns the current disk space, or `None` if it cannot be determined. Must not block.
    fn space(&self) -> Option<DiskSpace>;

    /// Returns the type of the file system, or `None` if it cannot be determined. Must not block.
    fn file_system(&self) -> Option<FileSystemType> {
        None
    }
}

/// A [`Disk`] that queries the operating system for the file system containing `path`.
#[derive(Clone, Debug)]
pub struct FileSystemDisk {
    pub path: PathBuf,
}

impl Disk for FileSystemDisk {
    fn space(&self) -> Option<DiskSpace> {
        let stat = rustix::fs::statvfs(&self.path).ok();
        // Some FUSE and network file systems report zero blocks. Treat that as unknown instead of
        // full.
        let stat = stat.filter(|stat| stat.f_blocks > 0)?;
        Some(DiskSpace {
            free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
            total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
        })
    }

    fn file_system(&self) -> Option<FileSystemType> {
        let stat = rustix::fs::statfs(&self.path).ok()?;
        Some(FileSystemType(stat.f_type as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_is_reported_only_for_an_existing_path() {
        let path = std::env::temp_dir();
        let space = FileSystemDisk { path }.space();
        assert!(space.is_some_and(|space| space.total_bytes >= space.free_bytes));
        let nowhere = PathBuf::from("/nowhere/at/all");
        assert_eq!(FileSystemDisk { path: nowhere }.space(), None);
    }
}
