//! Disk space management for the log.
//!
//! 1. A new segment uses only a small fraction of the free space. A small or nearly full disk
//!    therefore gets many small segments, which can be freed sooner than a few large ones.
//! 2. The log maintains a *reserve*, an empty file with space allocated to it, which becomes the
//!    next segment when the disk is full. This is necessary because operations that free space,
//!    such as purges, must themselves be written to the log. The reserve also allows a restart on a
//!    full disk.
//! 3. A freed segment is only kept for reuse if it is small relative to the free space.

use super::Writer;
use super::segments::Spare;
use crate::directory::{IoFailure, spare_name};
use crate::options::Options;

/// A new segment may use at most `1 / SEGMENT_SHARE` of the free disk space.
const SEGMENT_SHARE: u64 = 32;
/// Segments are made smaller when disk space is low, but never smaller than this.
const SEGMENT_BYTES_SMALL: u64 = 1 << 20;
const BLOCK_BYTES: u64 = 4096;

/// A freed segment is only kept for reuse if its size is at most `1 / SPARE_SHARE` of the free disk
/// space. Larger segments are deleted.
const SPARE_SHARE: u64 = 16;

const RESERVE_BYTES: u64 = 8 << 20;
/// The file number of the reserve file. This file uses the same naming scheme as spare segments,
/// but the names cannot collide because segment numbers start at 1.
const RESERVE_NUMBER: u64 = 0;

/// Returns the file size for a new segment, which is at least `needed_bytes`.
pub(super) fn segment_file_bytes(options: &Options, free_bytes: u64, needed_bytes: u64) -> u64 {
    let nominal = options.segment_bytes;
    let share = free_bytes / SEGMENT_SHARE / BLOCK_BYTES * BLOCK_BYTES;
    let min_bytes = SEGMENT_BYTES_SMALL.min(nominal);
    share.clamp(min_bytes, nominal).max(needed_bytes)
}

/// Returns `true` if a file is small enough, compared with the free disk space, to be kept for
/// reuse.
pub(super) fn may_keep_spare(file_bytes: u64, free_bytes: u64) -> bool {
    file_bytes <= free_bytes / SPARE_SHARE
}

/// Returns `true` if an existing file is large enough to be reused when we need a new segment of
/// `wanted_bytes` bytes.
pub(super) fn is_large_enough(file_bytes: u64, wanted_bytes: u64) -> bool {
    file_bytes >= wanted_bytes / 2
}

impl Writer {
    /// Creates the file that reserves disk space for one more segment, unless it already exists or
    /// there is too little free space. Errors are not fatal, because the log can operate without
    /// this file.
    pub(crate) fn ensure_reserve(&mut self) {
        let bytes = RESERVE_BYTES.min(self.options.segment_bytes);
        if self.reserve.is_some() || bytes > self.directory.free_bytes() / 2 {
            return;
        }
        let name = spare_name(RESERVE_NUMBER);
        let created = self.directory.create(&name).and_then(|file| {
            let reserved = file.reserve(bytes);
            reserved.map_err(self.directory.failure("reserve space for", &name))?;
            Ok(Spare {
                name: name.clone(),
                file,
                file_bytes: bytes,
            })
        });
        match created {
            Ok(reserve) => self.reserve = Some(reserve),
            Err(error) => {
                tracing::debug!(%error, "could not reserve disk space for the log");
                // Ignore errors here. A leftover file takes up almost no space, and recovery
                // removes it at the next startup.
                let _ = self.directory.remove(&name);
            }
        }
    }

    /// Takes the reserve file for use as the next segment. Returns `None` if there is no reserve
    /// file or if it is smaller than `needed_bytes`.
    pub(super) fn take_reserve(&mut self, needed_bytes: u64) -> Option<Spare> {
        self.reserve
            .take_if(|reserve| reserve.file_bytes >= needed_bytes)
    }

    /// Returns `false` if deleted segments must be closed before the next batch, because that batch
    /// may need their space or because background threads are disabled.
    pub(crate) fn may_close_in_background(&self) -> bool {
        self.options.use_background_threads && self.has_space_to_preallocate()
    }

    /// Removes spare and preallocated files that are too large for the remaining free space.
    pub(super) fn trim_spares(&mut self) -> Result<(), IoFailure> {
        if self.next_file.is_some() && !self.has_space_to_preallocate() {
            self.next_file = None;
        }
        while let Some(spare) = self.spares.last()
            && !may_keep_spare(spare.file_bytes, self.directory.free_bytes())
        {
            self.directory.remove(&spare.name)?;
            self.spares.pop();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn segments_shrink_when_disk_space_is_low() {
        let options = Options::default();
        let bytes = |free, needed| segment_file_bytes(&options, free, needed);
        assert_eq!(bytes(u64::MAX, 100), 64 * MIB);
        assert_eq!(bytes(2048 * MIB, 100), 64 * MIB);
        assert_eq!(bytes(512 * MIB, 100), 16 * MIB);
        assert_eq!(bytes(10 * MIB, 100), MIB);
        assert_eq!(bytes(0, 100), MIB);
        assert_eq!(bytes(0, 5 * MIB + 1), 5 * MIB + 1);
    }
}
