//! Tells damage at the end of the log from a torn write.
//!
//! The sectors of one batch reach the disk in any order, so a power failure can leave valid records
//! after an invalid one. Only a [sealed](crate::format::record) record proves that the invalid one
//! had been synced.

use std::io;

use memchr::memmem;

use super::find::DirectoryScan;
use super::replay::Replay;
use crate::directory::{Directory, segment_name};
use crate::error::OpenError;
use crate::format::record::{HEADER_BYTES, Kind, SEAL_OFFSET};
use crate::format::segment_header;
use crate::fs::File;
use crate::segment::Cursor;

const CHUNK_BYTES: u64 = 1 << 20;

/// Fails if a seal follows the point at which `replay` ended.
pub(super) fn check(
    directory: &Directory,
    found: &DirectoryScan,
    replay: &Replay,
) -> Result<(), OpenError> {
    let last = found.segments.last();
    if let Some(segment) = last {
        let number = segment.header.number;
        let unreadable = || directory.failure("read", &segment_name(number));
        let (file, offset) = (&*segment.file, replay.end_offset);
        if has_seal(file, segment.seed, offset, replay.sequence).map_err(unreadable())? {
            return Err(damaged(number, offset));
        }
        let next = Cursor::new(file, segment.file_bytes, offset, 0).header();
        if next
            .map_err(unreadable())?
            .is_some_and(|it| it.previous == replay.checksum)
        {
            let file = segment_name(number);
            tracing::warn!(
                file,
                offset,
                "the log ends with an incomplete write, which is discarded"
            );
        }
    }
    let is_newer = |number: &&u64| last.is_none_or(|last| **number > last.header.number);
    for number in found.without_header.iter().filter(is_newer) {
        let name = segment_name(*number);
        let is_sealed = has_seal_without_header(&*directory.open(&name)?, replay.sequence);
        if is_sealed.map_err(directory.failure("read", &name))? {
            return Err(damaged(*number, 0));
        }
    }
    Ok(())
}

/// Like [`has_seal`], but takes the seed from the head record.
fn has_seal_without_header(file: &dyn File, sequence: u64) -> io::Result<bool> {
    let start = segment_header::HEADER_BYTES as u64;
    match Cursor::new(file, file.len()?, start, 0).verified_header()? {
        Some(head) if head.kind() == Some(Kind::Head) && head.sequence == sequence + 1 => {
            has_seal(file, head.previous, start, sequence)
        }
        _ => Ok(false),
    }
}

/// Returns `true` if a seal after `offset` proves that the record after `sequence` was synced.
fn has_seal(file: &dyn File, seed: u32, offset: u64, sequence: u64) -> io::Result<bool> {
    // Every unsealed record would match this seed.
    if seed == 0 {
        return Ok(false);
    }
    let (length, pattern, mut chunk) = (file.len()?, seed.to_le_bytes(), Vec::new());
    for start in (offset..length).step_by(CHUNK_BYTES as usize) {
        let end = length.min(start + CHUNK_BYTES + HEADER_BYTES as u64);
        chunk.resize((end - start) as usize, 0);
        file.read_exact_at(&mut chunk, start)?;
        for at in memmem::find_iter(chunk.get(SEAL_OFFSET..).unwrap_or_default(), &pattern) {
            let header = Cursor::new(file, length, start + at as u64, 0).verified_header()?;
            if header.is_some_and(|header| header.sequence > sequence + 1) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn damaged(segment: u64, offset: u64) -> OpenError {
    OpenError::Corrupt {
        detail: format!("segment {segment} is damaged at byte {offset}, which had been synced"),
    }
}
