//! Reads entries from the in-memory tail, falling back to disk. Entries read from disk are verified
//! against their checksums.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use squorum_types::GroupId;

use crate::entry::Entry;
use crate::error::LogError;
use crate::format::record::{self, HEADER_BYTES, Header, Kind};
use crate::fs::File;
use crate::segment::Cursor;
use crate::shared::Shared;
use crate::state::State;

const CHUNK_BYTES: usize = 64 << 10;

/// The part of a segment that a read has to scan. The scan starts at byte `offset` and stops before
/// the entry with log index `until`.
struct Region {
    file: Arc<dyn File>,
    segment: u64,
    offset: u64,
    until: u64,
}

/// The progress of a read, consisting of the entries collected so far and the number of bytes that
/// may still be added. The first entry is always accepted, even if it exceeds that limit.
struct Collected {
    next: u64,
    end: u64,
    usable_bytes: usize,
    entries: Vec<Entry>,
}

impl Collected {
    fn is_complete(&self) -> bool {
        self.next >= self.end || (self.usable_bytes == 0 && !self.entries.is_empty())
    }

    /// Adds an entry, or returns `false` if it would exceed the budget.
    fn add(&mut self, entry: Entry) -> bool {
        let bytes = entry.payload.len() + HEADER_BYTES;
        if bytes > self.usable_bytes && !self.entries.is_empty() {
            self.usable_bytes = 0;
            return false;
        }
        self.usable_bytes = self.usable_bytes.saturating_sub(bytes);
        self.next = entry.id.index + 1;
        self.entries.push(entry);
        true
    }
}

/// Reads the live entries in `range`, up to `max_bytes` bytes.
pub(crate) fn read(
    shared: &Shared,
    group: GroupId,
    range: Range<u64>,
    max_bytes: usize,
) -> Result<Vec<Entry>, LogError> {
    let mut collected = Collected {
        next: range.start,
        end: range.end,
        usable_bytes: max_bytes,
        entries: Vec::new(),
    };
    loop {
        let state = shared.state.lock();
        if !clamp(&state, group, &mut collected) || collected.is_complete() {
            return Ok(collected.entries);
        }
        let from = collected.next;
        let tail_first = state.tails.first_index(group);
        if tail_first.is_some_and(|first| first <= from) {
            let end = collected.end;
            for entry in state
                .tails
                .from(group, from)
                .take_while(|entry| entry.id.index < end)
            {
                if !collected.add(entry.clone()) {
                    break;
                }
            }
            return Ok(collected.entries);
        }
        let region = region(&state, group, from, tail_first)?;
        drop(state);
        if let Err(error) = read_region(&region, group, &mut collected) {
            // The read may have failed because the segment was purged and recycled while we were
            // reading it, in which case we just retry. If the segment is still in use, the failure
            // has some other cause and we must report it.
            if shared.state.lock().files.contains_key(&region.segment) {
                return Err(error);
            }
        }
    }
}

/// Restricts the requested range to the live entries. Returns `false` if nothing is left to read,
/// or if a concurrent purge has left a gap after the entries already read.
fn clamp(state: &State, group: GroupId, collected: &mut Collected) -> bool {
    let Some(group) = state.groups.get(&group) else {
        return false;
    };
    let live = group.record.live();
    collected.end = collected.end.min(live.end);
    if live.start > collected.next {
        if !collected.entries.is_empty() {
            return false;
        }
        collected.next = live.start;
    }
    collected.next < collected.end
}

fn region(
    state: &State,
    group: GroupId,
    index: u64,
    tail_first: Option<u64>,
) -> Result<Region, LogError> {
    let positions = state.groups.get(&group).map(|group| &group.positions);
    let Some((position, next)) = positions.and_then(|positions| positions.floor(index)) else {
        return Err(LogError::Corrupt {
            segment: 0,
            offset: 0,
            detail: "the entry is missing from the index",
        });
    };
    let Some(file) = state.files.get(&position.segment) else {
        let (segment, offset) = (position.segment, position.offset);
        return Err(LogError::Corrupt {
            segment,
            offset,
            detail: "the segment is not open",
        });
    };
    let until = next.unwrap_or(u64::MAX).min(tail_first.unwrap_or(u64::MAX));
    let (segment, offset) = (position.segment, position.offset);
    Ok(Region {
        file: Arc::clone(file),
        segment,
        offset,
        until,
    })
}

fn read_region(region: &Region, group: GroupId, collected: &mut Collected) -> Result<(), LogError> {
    let segment = region.segment;
    let io = |source| LogError::Read {
        segment,
        source: Arc::new(source),
    };
    let length = region.file.len().map_err(io)?;
    let mut cursor = Cursor::new(&*region.file, length, region.offset, CHUNK_BYTES);
    let mut sequence = None;
    while !collected.is_complete() && collected.next < region.until {
        let corrupt = |detail| LogError::Corrupt {
            segment,
            offset: cursor.offset(),
            detail,
        };
        let missing = corrupt("unexpected end of segment");
        let out_of_order = corrupt("records are out of sequence");
        let damaged = corrupt("record checksum mismatch");
        let header = cursor.header().map_err(io)?.ok_or(missing)?;
        if sequence.is_some_and(|sequence| header.sequence != sequence + 1) {
            return Err(out_of_order);
        }
        sequence = Some(header.sequence);
        if is_wanted(&header, group, collected.next) {
            let bytes = cursor.record(&header).map_err(io)?;
            record::verify(bytes).map_err(|_| damaged)?;
            let payload = Bytes::copy_from_slice(&bytes[HEADER_BYTES..]);
            if !collected.add(Entry {
                id: header.id,
                payload,
            }) {
                return Ok(());
            }
        }
        cursor.advance(&header);
    }
    Ok(())
}

fn is_wanted(header: &Header, group: GroupId, index: u64) -> bool {
    header.kind() == Some(Kind::Append) && header.group == group.0 && header.id.index == index
}
