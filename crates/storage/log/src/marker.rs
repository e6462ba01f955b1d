//! The marker file, which records how far the log has been synced.
//!
//! Invariants:
//!
//! 1. The marker never refers to a record or vote that has not been synced to the log.
//! 2. One slot holds the last synced marker, and all writes go to the other slot until that one has
//!    been synced. A torn write can therefore only destroy a marker that nothing relies on.
//! 3. The marker file is created and synced before the first segment is created.

use std::sync::Arc;

use crate::directory::{Directory, IoFailure};
use crate::error::OpenError;
use crate::format::marker::{Decoded, Marker, SLOT_BYTES};
use crate::fs::File;

const NAME: &str = "marker";
/// Name of a new marker file while it is being written.
pub(crate) const TEMPORARY_NAME: &str = "marker.new";

#[derive(Debug)]
pub(crate) struct MarkerFile {
    directory: Directory,
    file: Arc<dyn File>,
    newest: Marker,
}

impl MarkerFile {
    /// Creates the marker file for an empty log.
    pub(crate) fn create(directory: &Directory) -> Result<MarkerFile, IoFailure> {
        let file = directory.create(TEMPORARY_NAME)?;
        let failure = || directory.failure("preallocate", TEMPORARY_NAME);
        file.preallocate(2 * SLOT_BYTES as u64).map_err(failure())?;
        let newest = Marker::default();
        let marker = MarkerFile {
            directory: directory.clone(),
            file,
            newest,
        };
        marker.put(&marker.newest)?;
        directory.rename(TEMPORARY_NAME, NAME)?;
        directory.sync()?;
        Ok(marker)
    }

    /// Opens the marker file and reads its most recent valid slot. Returns `Ok(None)` if the file
    /// does not exist.
    pub(crate) fn open(
        directory: &Directory,
        names: &[String],
    ) -> Result<Option<MarkerFile>, OpenError> {
        if !names.iter().any(|name| name == NAME) {
            return Ok(None);
        }
        let file = directory.open(NAME)?;
        let length = file
            .len()
            .map_err(directory.failure("get the size of", NAME))?;
        let mut newest: Option<Marker> = None;
        for slot in 0..2u64 {
            let start = slot * SLOT_BYTES as u64;
            let mut bytes = vec![0; length.saturating_sub(start).min(SLOT_BYTES as u64) as usize];
            file.read_exact_at(&mut bytes, start)
                .map_err(directory.failure("read", NAME))?;
            match Marker::decode(&bytes) {
                Decoded::Valid(marker) => {
                    if newest
                        .as_ref()
                        .is_none_or(|newest| newest.counter < marker.counter)
                    {
                        newest = Some(marker);
                    }
                }
                Decoded::Unsupported(version) => {
                    return Err(OpenError::Unsupported {
                        what: "the log's sync marker",
                        version,
                    });
                }
                Decoded::Invalid => {}
            }
        }
        let newest = newest.ok_or(OpenError::Marker { what: "damaged" })?;
        Ok(Some(MarkerFile {
            directory: directory.clone(),
            file,
            newest,
        }))
    }

    /// Returns the last marker that was synced.
    pub(crate) fn newest(&self) -> &Marker {
        &self.newest
    }

    /// Writes the most recent slot again and syncs it. This is necessary because the slot may exist
    /// only in the page cache if the previous process exited after a failed sync.
    pub(crate) fn refresh(&self) -> Result<(), IoFailure> {
        self.put(&self.newest)
    }

    /// Assigns the next counter value to `marker`, then writes and syncs it.
    pub(crate) fn write(&mut self, mut marker: Marker) -> Result<(), IoFailure> {
        marker.counter = self.newest.counter + 1;
        assert!(
            marker.sequence >= self.newest.sequence,
            "the marker's sequence number must not decrease"
        );
        self.put(&marker)?;
        self.newest = marker;
        Ok(())
    }

    /// Writes `marker` without syncing it. The page cache keeps it if the process is killed.
    pub(crate) fn write_unsynced(&self, mut marker: Marker) -> Result<(), IoFailure> {
        marker.counter = self.newest.counter + 1;
        self.write_slot(&marker)
    }

    fn write_slot(&self, marker: &Marker) -> Result<(), IoFailure> {
        let start = marker.counter % 2 * SLOT_BYTES as u64;
        self.file
            .write_all_at(&marker.encode(), start)
            .map_err(self.directory.failure("write", NAME))
    }

    fn put(&self, marker: &Marker) -> Result<(), IoFailure> {
        self.write_slot(marker)?;
        self.file
            .sync_data()
            .map_err(self.directory.failure("sync", NAME))
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use bytes::Bytes;
    use squorum_types::GroupId;

    use super::*;
    use crate::sim::{Fault, SimDisk};

    fn directory(disk: &SimDisk) -> Directory {
        Directory::new(disk.boot(), PathBuf::from("/log"))
    }

    fn open(disk: &SimDisk) -> Result<MarkerFile, OpenError> {
        let directory = directory(disk);
        let names = directory.list()?;
        Ok(MarkerFile::open(&directory, &names)?.expect("the marker file should exist"))
    }

    /// Returns a marker that spans several disk sectors, so that a power cut can leave it partially
    /// written.
    fn marker(sequence: u64) -> Marker {
        let votes = (0..16).map(|group| (GroupId(group), Bytes::from(vec![sequence as u8; 100])));
        Marker {
            sequence,
            votes: votes.collect(),
            ..Marker::default()
        }
    }

    /// Simulates two failures in a row, and returns `true` if the last acknowledged marker survives
    /// both. First, a process fails to sync one slot of the marker file and exits. Then the next
    /// process loses power while it is writing the other slot.
    fn survives(seed: u64, refreshes: bool) -> bool {
        let disk = SimDisk::new(seed);
        let mut file =
            MarkerFile::create(&directory(&disk)).expect("no fault has been injected yet");
        file.write(marker(1))
            .expect("no fault has been injected yet");
        disk.fault_after(1, Fault::Io);
        file.write(marker(2)).expect_err("the sync should fail");
        disk.kill();

        let mut file = open(&disk).expect("the marker should be in the page cache");
        if refreshes {
            file.refresh().expect("no fault is pending");
        }
        disk.fault_after(1, Fault::PowerCut);
        file.write(marker(3))
            .expect_err("the power cut should fail the write");
        open(&disk).is_ok_and(|file| file.newest().sequence >= 1)
    }

    #[test]
    fn a_marker_survives_a_failed_sync_and_a_torn_write() {
        assert!((0..200).all(|seed| survives(seed, true)));
        // If we skip rewriting the marker after the restart, it should be lost for some seeds. This
        // confirms that the test is able to detect the bug.
        assert!((0..200).any(|seed| !survives(seed, false)));
    }
}
