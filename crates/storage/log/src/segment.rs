//! In-memory metadata for a segment, and a cursor for reading its records.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use squorum_types::GroupId;

use crate::format::record::{self, HEADER_BYTES, Header};
use crate::fs::{File, ReadAt};
use crate::group::GroupRecord;

#[derive(Debug)]
pub(crate) struct Segment {
    pub(crate) number: u64,
    pub(crate) file: Arc<dyn File>,
    pub(crate) file_bytes: u64,
    /// The offset just past the last synced record.
    pub(crate) synced_bytes: u64,
    pub(crate) is_damaged: bool,
    /// The first and last index of each group's entries in this segment, excluding truncated
    /// entries.
    pub(crate) entries: BTreeMap<GroupId, (u64, u64)>,
}

impl Segment {
    pub(crate) fn new(number: u64, file: Arc<dyn File>, file_bytes: u64) -> Segment {
        Segment {
            number,
            file,
            file_bytes,
            synced_bytes: 0,
            is_damaged: false,
            entries: BTreeMap::new(),
        }
    }

    pub(crate) fn append(&mut self, group: GroupId, index: u64) {
        self.entries.entry(group).or_insert((index, index)).1 = index;
    }

    /// Updates the segment's metadata after a group's log was truncated. `kept` is the index of the
    /// last remaining entry, if any.
    pub(crate) fn truncate_after(&mut self, group: GroupId, kept: Option<u64>) {
        let Some((first, last)) = self.entries.get_mut(&group) else {
            return;
        };
        match kept {
            Some(kept) if kept >= *first => *last = (*last).min(kept),
            _ => {
                self.entries.remove(&group);
            }
        }
    }

    /// Returns `true` if the segment contains no live entries.
    pub(crate) fn is_free(&self, groups: &BTreeMap<GroupId, GroupRecord>) -> bool {
        self.entries.iter().all(|(group, (_, last))| {
            let purged = groups.get(group).and_then(|record| record.purged);
            purged.is_some_and(|purged| *last <= purged.index)
        })
    }
}

/// A buffered cursor over the records of a segment.
pub(crate) struct Cursor<'a> {
    file: &'a dyn ReadAt,
    length: u64,
    offset: u64,
    chunk_bytes: usize,
    /// Bytes from this offset on are read only when they are needed.
    read_ahead_end: u64,
    chunk: Vec<u8>,
    chunk_start: u64,
}

impl<'a> Cursor<'a> {
    pub(crate) fn new(
        file: &'a dyn ReadAt,
        length: u64,
        offset: u64,
        chunk_bytes: usize,
    ) -> Cursor<'a> {
        Cursor {
            file,
            length,
            offset,
            chunk_bytes,
            read_ahead_end: length,
            chunk: Vec::new(),
            chunk_start: offset,
        }
    }

    /// Keeps the cursor from reading ahead past the offset `end`.
    pub(crate) fn limit_read_ahead(&mut self, end: u64) {
        self.read_ahead_end = end.min(self.length);
    }

    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// Returns the header at the cursor without validating it. Returns `None` if the record would
    /// extend past the end of the file.
    pub(crate) fn header(&mut self) -> io::Result<Option<Header>> {
        if self.offset + HEADER_BYTES as u64 > self.length {
            return Ok(None);
        }
        let bytes = self.load(HEADER_BYTES)?;
        let Some(raw) = bytes.first_chunk::<HEADER_BYTES>() else {
            return Ok(None);
        };
        let header = Header::decode(raw);
        Ok((self.offset + header.record_bytes() <= self.length).then_some(header))
    }

    /// Returns the complete record at the cursor. `header` must be that record's header.
    pub(crate) fn record(&mut self, header: &Header) -> io::Result<&[u8]> {
        self.load(header.record_bytes() as usize)
    }

    /// Returns the header at the cursor if the whole record has a valid checksum.
    pub(crate) fn verified_header(&mut self) -> io::Result<Option<Header>> {
        let Some(header) = self.header()? else {
            return Ok(None);
        };
        let is_valid = header.version > 0 && record::verify(self.record(&header)?).is_ok();
        Ok(is_valid.then_some(header))
    }

    pub(crate) fn advance(&mut self, header: &Header) {
        self.offset += header.record_bytes();
    }

    fn load(&mut self, length: usize) -> io::Result<&[u8]> {
        let end = self.offset + length as u64;
        if end > self.chunk_start + self.chunk.len() as u64 {
            let passed = (self.offset - self.chunk_start).min(self.chunk.len() as u64);
            self.chunk.drain(..passed as usize);
            self.chunk_start = self.offset;
            let kept = self.chunk.len();
            let ahead = (self.offset + self.chunk_bytes as u64).min(self.read_ahead_end);
            self.chunk
                .resize((end.max(ahead) - self.offset) as usize, 0);
            let read = self
                .file
                .read_exact_at(&mut self.chunk[kept..], self.offset + kept as u64);
            read.inspect_err(|_| self.chunk.truncate(kept))?;
        }
        let start = (self.offset - self.chunk_start) as usize;
        Ok(&self.chunk[start..start + length])
    }
}
