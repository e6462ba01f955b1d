//! Reads files from the disk instead of the page cache, so that a scrub sees what the node would see
//! after a reboot.
//!
//! Reads use direct I/O, which leaves the page cache alone. An intact copy of damaged data therefore
//! stays available for a repair. On a file system without direct I/O, the whole file is evicted
//! before each read.

use std::fs::File;
use std::io;
use std::path::Path;

use rustix::fs::{Advice, AtFlags, Mode, OFlags, StatxFlags, fadvise, open, statx};
use rustix::io::{Errno, pread, retry_on_intr};

/// The alignment of direct I/O if the kernel does not report it. It suits disks with either of the
/// common sector sizes.
const ALIGNMENT_BYTES_DEFAULT: usize = 4096;

/// A read-only file whose reads bypass the page cache.
#[derive(Debug)]
pub struct UncachedFile {
    file: File,
    /// The alignment of offsets, lengths and buffers, or `None` if direct I/O is not available.
    alignment_bytes: Option<usize>,
}

impl UncachedFile {
    pub fn open(path: &Path) -> io::Result<UncachedFile> {
        let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::DIRECT;
        let file = match retry_on_intr(|| open(path, flags, Mode::empty())) {
            Err(Errno::INVAL) => return UncachedFile::open_buffered(path),
            opened => File::from(opened?),
        };
        match alignment_bytes(&file) {
            None => UncachedFile::open_buffered(path),
            alignment_bytes => Ok(UncachedFile {
                file,
                alignment_bytes,
            }),
        }
    }

    fn open_buffered(path: &Path) -> io::Result<UncachedFile> {
        let file = File::open(path)?;
        // This disables readahead, whose pages the next read would evict unused. It is only advice,
        // so a failure needs no handling.
        let _ = fadvise(&file, 0, None, Advice::Random);
        Ok(UncachedFile {
            file,
            alignment_bytes: None,
        })
    }

    /// Reads `length` bytes at `offset`, or fewer if the file ends first.
    pub fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let alignment = self.alignment_bytes.unwrap_or_else(|| {
            evict(&self.file);
            1
        });
        let skipped = (offset % alignment as u64) as usize;
        let wanted = (skipped + length).next_multiple_of(alignment);
        let mut buffer = vec![0; wanted + alignment];
        let start = buffer.as_ptr().addr().next_multiple_of(alignment) - buffer.as_ptr().addr();
        let mut filled = 0;
        while filled < wanted {
            let rest = &mut buffer[start + filled..start + wanted];
            let position = offset - skipped as u64 + filled as u64;
            let read = retry_on_intr(|| pread(&self.file, &mut *rest, position))?;
            filled += read;
            // A direct read returns part of a block only at the end of the file.
            if read == 0 || !read.is_multiple_of(alignment) {
                break;
            }
        }
        buffer.truncate(start + filled.min(skipped + length));
        buffer.drain(..start + filled.min(skipped));
        Ok(buffer)
    }
}

/// Returns the alignment that direct I/O requires, or `None` if the file system would silently use
/// the page cache instead, as ext4 does with `data=journal`.
fn alignment_bytes(file: &File) -> Option<usize> {
    match statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN) {
        Ok(stat) if stat.stx_mask & StatxFlags::DIOALIGN.bits() != 0 => {
            let alignment = stat.stx_dio_offset_align.max(stat.stx_dio_mem_align);
            (stat.stx_dio_offset_align > 0).then_some(alignment as usize)
        }
        _ => Some(ALIGNMENT_BYTES_DEFAULT),
    }
}

/// Drops a file from the page cache, so that the next reads come from the disk.
///
/// There is no way to drop a range reliably. Linux caches files in folios of up to several
/// megabytes, and keeps every folio that the range does not cover completely.
pub fn evict(file: &File) {
    // This is only advice, so a failure needs no handling.
    let _ = fadvise(file, 0, None, Advice::DontNeed);
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_types::Random;

    use super::*;

    #[test]
    fn any_range_can_be_read_with_and_without_direct_io() {
        let seed = std::env::var("SQUORUM_SEED").map_or(1, |it| it.parse().unwrap());
        println!("seed {seed}");
        let mut random = Random::new(seed);
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        for size in [0, 1, 512, 8192, 20_001] {
            let content = Vec::from_iter((0..size).map(|_| random.next_u64() as u8));
            std::fs::write(&path, &content).unwrap();
            for file in [
                UncachedFile::open(&path),
                UncachedFile::open_buffered(&path),
            ] {
                let file = file.unwrap();
                for _ in 0..40 {
                    let mut number = || random.below(size as u64 + 600) as usize;
                    let (offset, length) = (number(), number());
                    let expected = &content[offset.min(size)..(offset + length).min(size)];
                    let read = file.read_at(offset as u64, length).unwrap();
                    assert!(read == expected, "{length} bytes at {offset} of {size}");
                }
            }
        }
    }
}
