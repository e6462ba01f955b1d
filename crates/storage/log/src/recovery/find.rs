//! Scans the log directory and reads the header of each segment.

use std::sync::Arc;

use crate::directory::{Directory, Name, segment_name};
use crate::error::OpenError;
use crate::format::segment_header::{Decoded, HEADER_BYTES, SegmentHeader};
use crate::fs::File;

#[derive(Debug)]
pub(super) struct SegmentFile {
    pub(super) header: SegmentHeader,
    pub(super) seed: u32,
    pub(super) file: Arc<dyn File>,
    pub(super) file_bytes: u64,
}

#[derive(Debug)]
pub(super) struct DirectoryScan {
    pub(super) names: Vec<String>,
    /// Segments whose header is valid and matches their file name, oldest first.
    pub(super) segments: Vec<SegmentFile>,
    /// Numbers of the segment files that lack a valid header, because they were never synced or are
    /// corrupt.
    pub(super) without_header: Vec<u64>,
    /// The highest number used in any file name.
    pub(super) number_max: u64,
}

pub(super) fn find(directory: &Directory) -> Result<DirectoryScan, OpenError> {
    let names = directory.list()?;
    let mut found = DirectoryScan {
        names,
        segments: Vec::new(),
        without_header: Vec::new(),
        number_max: 0,
    };
    let mut numbers = Vec::new();
    for name in &found.names {
        let number = match Name::parse(name) {
            Name::Segment(number) => {
                numbers.push(number);
                number
            }
            Name::Spare(number) | Name::Lost(number) => number,
            Name::Other => 0,
        };
        found.number_max = found.number_max.max(number);
    }
    numbers.sort_unstable();
    for number in numbers {
        match open_segment(directory, number)? {
            Some(segment) => found.segments.push(segment),
            None => found.without_header.push(number),
        }
    }
    Ok(found)
}

fn open_segment(directory: &Directory, number: u64) -> Result<Option<SegmentFile>, OpenError> {
    let name = segment_name(number);
    let file = directory.open(&name)?;
    let file_bytes = file
        .len()
        .map_err(directory.failure("get the size of", &name))?;
    if file_bytes < HEADER_BYTES as u64 {
        return Ok(None);
    }
    let mut raw = [0; HEADER_BYTES];
    file.read_exact_at(&mut raw, 0)
        .map_err(directory.failure("read", &name))?;
    match SegmentHeader::decode(&raw) {
        Decoded::Valid(header, seed) if header.number == number => Ok(Some(SegmentFile {
            header,
            seed,
            file,
            file_bytes,
        })),
        // The header may be valid but contain a different segment number than the file name. This
        // is not an error. It means that the file was recycled and its old header has not been
        // overwritten yet.
        Decoded::Valid(..) | Decoded::Invalid => Ok(None),
        Decoded::Unsupported(version) => Err(OpenError::Unsupported {
            what: "a log segment",
            version,
        }),
    }
}
