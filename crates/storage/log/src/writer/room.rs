//! Room on the disk: how large a new segment is, and what is kept for times when there is none.
//!
//! 1. A new segment takes a small share of what is free, so that a small or nearly full disk has many
//!    small ones, which are freed sooner than a few large ones.
//! 2. The log keeps a reserve, a file that holds nothing but space. When the disk is full it becomes
//!    the next segment: what makes room, purges above all, goes through the log itself. The next start
//!    on a full disk lives on it, too.
//! 3. Freed segments are kept for reuse only where they are a small share of what is free.

use super::Writer;
use super::segments::Spare;
use crate::directory::{IoFailure, spare_name};
use crate::options::Options;

/// One in so many bytes that are free goes to a new segment.
const SEGMENT_SHARE: u64 = 32;
/// Smallest segment that is begun for want of room, unless a record needs more.
const SEGMENT_BYTES_SMALL: u64 = 1 << 20;
const BLOCK_BYTES: u64 = 4096;

/// One in so many bytes that are free may lie in a file that waits for reuse.
const SPARE_SHARE: u64 = 16;

const RESERVE_BYTES: u64 = 8 << 20;
/// No segment has this number, so no spare has its name.
const RESERVE_NUMBER: u64 = 0;

/// Size of a new segment's file in which `needed_bytes` must fit.
pub(super) fn segment_file_bytes(options: &Options, free_bytes: u64, needed_bytes: u64) -> u64 {
    let nominal = options.segment_bytes;
    let share = free_bytes / SEGMENT_SHARE / BLOCK_BYTES * BLOCK_BYTES;
    let least = SEGMENT_BYTES_SMALL.min(nominal);
    share.clamp(least, nominal).max(needed_bytes)
}

/// Whether a file of this size may wait for reuse.
pub(super) fn may_wait(file_bytes: u64, free_bytes: u64) -> bool {
    file_bytes <= free_bytes / SPARE_SHARE
}

/// Whether a file of this size is worth reusing where one of `wanted_bytes` would be made.
pub(super) fn is_large(file_bytes: u64, wanted_bytes: u64) -> bool {
    file_bytes >= wanted_bytes / 2
}

impl Writer {
    /// Makes the reserve, unless it exists or there is too little room. The log can do without it.
    pub(crate) fn keep_reserve(&mut self) {
        let bytes = RESERVE_BYTES.min(self.options.segment_bytes);
        if self.reserve.is_some() || bytes > self.directory.free_bytes() / 2 {
            return;
        }
        let name = spare_name(RESERVE_NUMBER);
        let made = self.directory.create(&name).and_then(|file| {
            let reserved = file.reserve(bytes);
            reserved.map_err(self.directory.failure("reserving", &name))?;
            Ok(Spare {
                name: name.clone(),
                file,
                file_bytes: bytes,
            })
        });
        match made {
            Ok(reserve) => self.reserve = Some(reserve),
            Err(error) => {
                tracing::debug!(%error, "the log has no reserve");
                // What is left of it takes nothing that matters, and the next start removes it.
                let _ = self.directory.remove(&name);
            }
        }
    }

    /// The reserve for a segment in which `needed_bytes` must fit.
    pub(super) fn take_reserve(&mut self, needed_bytes: u64) -> Option<Spare> {
        self.reserve
            .take_if(|reserve| reserve.file_bytes >= needed_bytes)
    }

    /// Gives up files for later segments that are too large a share of what is free.
    pub(super) fn trim_spares(&mut self) -> Result<(), IoFailure> {
        if self.next_file.is_some() && !self.has_room_ahead() {
            self.next_file = None;
        }
        while let Some(spare) = self.spares.last()
            && !may_wait(spare.file_bytes, self.directory.free_bytes())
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
    fn segments_are_small_where_little_is_free() {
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
