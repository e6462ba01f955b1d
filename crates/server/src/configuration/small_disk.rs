//! Reduces the memtable and log sizes if the disk is small. At their default sizes, the flushed
//! memtables and the log could fill a small disk by themselves.

use std::fs;
use std::path::Path;

use squorum_node::{Disk, FileSystemDisk};

use super::{Configuration, MIB};

/// Minimum memtable size. Smaller memtables would make RocksDB write too many tiny files.
const MEMTABLE_BYTES_MIN: u64 = 8 * MIB;

impl Configuration {
    /// Caps the memtable and log sizes to fit the disk that holds the data directory.
    pub(super) fn fit_to_disk(self) -> Configuration {
        match disk_bytes(&self.data_dir) {
            Some(bytes) => self.fit_to_disk_size(bytes),
            None => self,
        }
    }

    fn fit_to_disk_size(self, disk_bytes: u64) -> Configuration {
        let memtable_bytes = (disk_bytes / 64).max(MEMTABLE_BYTES_MIN);
        let log_bytes = disk_bytes / 16;
        Configuration {
            memtable_bytes: self
                .memtable_bytes
                .min(usize::try_from(memtable_bytes).unwrap_or(usize::MAX)),
            checkpoint_bytes: self.checkpoint_bytes.min(log_bytes),
            log_retention_bytes: self.log_retention_bytes.min(log_bytes),
            ..self
        }
    }
}

/// Returns the disk space available to the node, which is the free space plus the size of the
/// node's existing data. Returns `None` if the file system does not report its size.
fn disk_bytes(data_dir: &Path) -> Option<u64> {
    // On the first start the data directory does not exist yet, so use its nearest ancestor.
    let mut existing = data_dir.ancestors().filter(|path| path.exists());
    let path = existing.next().unwrap_or(Path::new(".")).to_owned();
    let space = FileSystemDisk { path }.space()?;
    let parts = ["log", "state", "state/bodies"].map(|part| data_dir.join(part));
    let files = parts.iter().filter_map(|part| fs::read_dir(part).ok());
    // Skip any files that we can't read. The total is only used to choose buffer sizes, so it
    // doesn't need to be exact.
    let sizes = files
        .flatten()
        .filter_map(|file| Some(file.ok()?.metadata().ok()?.len()));
    Some(space.free_bytes.saturating_add(sizes.sum()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::configuration::ServeArguments;

    #[test]
    fn sizes_are_reduced_on_a_small_disk() {
        let given = ServeArguments {
            memtable_mib: Some(128),
            checkpoint_mib: Some(128),
            ..ServeArguments::default()
        };
        let given = given.resolve().unwrap();
        let sizes = |disk_mib: u64| {
            let fitted = given.clone().fit_to_disk_size(disk_mib * MIB);
            [
                fitted.memtable_bytes as u64,
                fitted.checkpoint_bytes,
                fitted.log_retention_bytes,
            ]
            .map(|bytes| bytes / MIB)
        };
        assert_eq!(sizes(1_000_000), [128, 128, 256]);
        assert_eq!(sizes(2048), [32, 128, 128]);
        assert_eq!(sizes(384), [8, 24, 24]);
    }

    #[test]
    fn existing_data_counts_as_available_space() {
        for part in ["log", "state", "state/bodies"] {
            let directory = tempfile::tempdir().unwrap();
            fs::create_dir_all(directory.path().join(part)).unwrap();
            let file = fs::File::create(directory.path().join(part).join("file")).unwrap();
            // Create a sparse file, which takes up no space. Make it so large that the check passes
            // even if other processes write to the disk during the test.
            file.set_len(1 << 43).unwrap();
            assert!(disk_bytes(directory.path()).unwrap() >= 1 << 43);
            assert!(disk_bytes(&directory.path().join("not/there")).is_some());
        }
    }
}
