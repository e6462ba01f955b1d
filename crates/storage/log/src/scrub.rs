//! Verifies the synced records of a running log.
//!
//! Segments are opened by name and read past the page cache, so a scrub sees what a restart would.

use std::io;
use std::sync::Arc;

use rustix::io::Errno;

use crate::directory::{IoFailure, segment_name};
use crate::error::LogError;
use crate::format::segment_header::{self, Decoded, SegmentHeader};
use crate::segment::Cursor;
use crate::shared::Shared;

const CHUNK_BYTES: usize = 256 << 10;
/// The error codes that file systems return for unreadable sectors and corrupt metadata.
const UNREADABLE: [Errno; 3] = [Errno::IO, Errno::UCLEAN, Errno::BADMSG];

/// The place at which a scrub continues. The default is the start of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScrubPosition {
    segment: u64,
    /// The offset of the next record and the checksum of its predecessor, or `None` at the start of
    /// the segment.
    record: Option<(u64, u32)>,
    /// The segment and offset at which the log ended when the scrub started.
    end: Option<(u64, u64)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Scrubbed {
    pub bytes: u64,
    /// `None` once the scrub has reached the records that were written after it started.
    pub next: Option<ScrubPosition>,
    /// The segment in which the step met damage. It may have been freed in the meantime.
    pub damaged_segment: Option<u64>,
}

pub(crate) fn step(
    shared: &Shared,
    from: ScrubPosition,
    bytes_max: u64,
) -> Result<Scrubbed, LogError> {
    let (found, last) = {
        let ends = &shared.state.lock().ends;
        let owned = |(segment, end): (&u64, &u64)| (*segment, *end);
        let found = ends.range(from.segment..).next().map(owned);
        (found, from.end.or(ends.last_key_value().map(owned)))
    };
    let Some((found, last)) = found.zip(last).filter(|(found, last)| found.0 <= last.0) else {
        return Ok(Scrubbed::default());
    };
    let (segment, end) = found.min(last);
    let record = from.record.filter(|_| segment == from.segment);
    let reached = match verify(shared, segment, record, end, bytes_max) {
        Err(error) if !is_damage(&error) => {
            let source = Arc::new(error);
            return Err(LogError::Read { segment, source });
        }
        verified => verified.ok(),
    };
    let start = record.map_or(0, |(offset, _)| offset);
    let unfinished = reached.filter(|(offset, _)| *offset < end);
    Ok(Scrubbed {
        bytes: reached.map_or(0, |(offset, _)| offset - start),
        next: Some(ScrubPosition {
            segment: segment + u64::from(unfinished.is_none()),
            record: unfinished,
            end: Some(last),
        }),
        damaged_segment: reached.is_none().then_some(segment),
    })
}

/// Verifies records from `start` on. Returns the offset that it reached and the last checksum.
fn verify(
    shared: &Shared,
    segment: u64,
    start: Option<(u64, u32)>,
    end: u64,
    bytes_max: u64,
) -> io::Result<(u64, u32)> {
    let file = shared.directory.open_uncached(&segment_name(segment));
    let file = file.map_err(IoFailure::into_source)?;
    let (offset, mut checksum) = match start {
        Some(start) => start,
        None => {
            let mut raw = [0; segment_header::HEADER_BYTES];
            file.read_exact_at(&mut raw, 0)?;
            match SegmentHeader::decode(&raw) {
                Decoded::Valid(header, seed) if header.number == segment => {
                    (raw.len() as u64, seed)
                }
                _ => return Err(io::ErrorKind::InvalidData.into()),
            }
        }
    };
    let mut cursor = Cursor::new(&*file, end, offset, CHUNK_BYTES);
    let step_end = end.min(offset.saturating_add(bytes_max));
    // The next step has a cursor of its own, which would read the same bytes from the disk again.
    cursor.limit_read_ahead(step_end);
    while cursor.offset() < step_end {
        let header = cursor.verified_header()?;
        let header = header.filter(|header| header.previous == checksum);
        let header = header.ok_or(io::ErrorKind::InvalidData)?;
        checksum = header.checksum;
        cursor.advance(&header);
    }
    Ok((cursor.offset(), checksum))
}

fn is_damage(error: &io::Error) -> bool {
    use io::ErrorKind::{InvalidData, NotFound, UnexpectedEof};
    matches!(error.kind(), InvalidData | NotFound | UnexpectedEof)
        || Errno::from_io_error(error).is_some_and(|errno| UNREADABLE.contains(&errno))
}
