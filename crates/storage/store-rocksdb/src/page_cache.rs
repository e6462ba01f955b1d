//! Bypasses the page cache.

use std::fs::File;
use std::ops::Range;

use rustix::fs::{Advice, fadvise};

/// Drops a part of a file from the page cache, so that the next read comes from the disk.
pub(crate) fn evict(file: &File, range: Range<u64>) {
    const PAGE_BYTES: u64 = 4096;
    let start = range.start / PAGE_BYTES * PAGE_BYTES;
    let bytes = range.end.next_multiple_of(PAGE_BYTES) - start;
    // This is only advice, so a failure needs no handling.
    let _ = fadvise(file, start, bytes.try_into().ok(), Advice::DontNeed);
}
