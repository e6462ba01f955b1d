//! The writer: turns a batch of operations into one write and one sync.
//!
//! No clock here, and no thread but that of [`next_file`]; [`Stepper`](crate::Stepper) drives it.
//!
//! 1. A segment is synced through its last record before the next one is begun.
//! 2. The marker is written after the records it claims are synced, and before `step` returns if
//!    the batch holds a vote.
//! 3. A segment is freed after the purge that frees it, and a marker beyond it, are synced.
//! 4. After a failure nothing may be called any more: the caller poisons the log. Only where a new
//!    segment finds no room nothing has happened, and the caller may try again ([`Blocked`]).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use squorum_types::GroupId;

use crate::directory::{Directory, IoFailure, segment_name};
use crate::entry::LogId;
use crate::format::marker::Marker;
use crate::format::record::{self, Header, Kind};
use crate::fs::{DirectoryLock, File};
use crate::group::GroupRecord;
use crate::index::{Position, Sampler};
use crate::marker::MarkerFile;
use crate::operation::Operation;
use crate::options::Options;
use crate::queue::Batch;
use crate::segment::Segment;

mod next_file;
mod room;
mod segments;

pub(crate) use next_file::NextFile;
pub(crate) use segments::Spare;

/// What readers must learn of a step, in order.
#[derive(Debug)]
pub(crate) enum Event {
    Opened { segment: u64, file: Arc<dyn File> },
    Positioned { group: GroupId, position: Position },
    Truncated { group: GroupId, kept: Option<u64> },
    Freed { segment: u64 },
}

/// Why a step has not ended.
#[derive(Debug)]
pub(crate) enum Blocked {
    /// A new segment has no room. All that was written is synced, and the step goes on from there when
    /// it is called again.
    NoRoom(IoFailure),
    Failed(IoFailure),
}

impl From<IoFailure> for Blocked {
    fn from(failure: IoFailure) -> Blocked {
        Blocked::Failed(failure)
    }
}

impl From<Blocked> for IoFailure {
    fn from(blocked: Blocked) -> IoFailure {
        let (Blocked::NoRoom(failure) | Blocked::Failed(failure)) = blocked;
        failure
    }
}

/// Figures for [`Health`](crate::Health).
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WriterMetrics {
    pub(crate) flushes: u64,
    pub(crate) records: u64,
    pub(crate) written_bytes: u64,
    pub(crate) segments: u64,
    pub(crate) retained_bytes: u64,
}

#[derive(Debug)]
pub(crate) struct Writer {
    pub(super) directory: Directory,
    pub(super) options: Options,
    pub(super) marker: MarkerFile,
    pub(super) groups: BTreeMap<GroupId, GroupRecord>,
    /// Oldest first; the last one is being written.
    pub(super) segments: VecDeque<Segment>,
    pub(super) spares: Vec<Spare>,
    pub(super) next_file: Option<NextFile>,
    /// Space for one more segment when the disk is full.
    pub(super) reserve: Option<Spare>,
    pub(super) next_number: u64,
    /// Sequence of the last record, in the buffer or written.
    pub(super) sequence: u64,
    pub(super) checksum: u32,
    /// Where the buffer goes in the last segment.
    pub(super) position: u64,
    /// Where the last segment ends.
    pub(super) end: u64,
    pub(super) buffer: Vec<u8>,
    pub(super) sampler: Sampler,
    pub(super) events: Vec<Event>,
    pub(super) flushes: u64,
    pub(super) records: u64,
    pub(super) written_bytes: u64,
    pub(super) _lock: Box<dyn DirectoryLock>,
}

impl Writer {
    /// Writes and syncs the batch. All of it is durable when this returns.
    pub(crate) fn step(&mut self, batch: &mut Batch) -> Result<Vec<Event>, Blocked> {
        while let Some(operation) = batch.operations.get(batch.encoded) {
            self.encode(operation, &mut batch.encoded_entries)?;
            batch.encoded += 1;
            batch.encoded_entries = 0;
        }
        self.flush()?;
        let mut operations = batch.operations.iter();
        let has_vote = operations.any(|operation| matches!(operation, Operation::Vote { .. }));
        let may_free = batch.operations.iter().any(|operation| {
            matches!(
                operation,
                Operation::Purge { .. } | Operation::TruncateAfter { .. }
            )
        });
        if has_vote {
            self.write_marker()?;
        }
        if may_free {
            self.free_segments()?;
        }
        Ok(std::mem::take(&mut self.events))
    }

    pub(crate) fn directory(&self) -> &Directory {
        &self.directory
    }

    /// True if the marker lags behind the log.
    pub(crate) fn marker_is_behind(&self) -> bool {
        self.marker.newest().sequence < self.sequence
    }

    /// Brings the marker up to what is synced.
    pub(crate) fn write_marker(&mut self) -> Result<(), IoFailure> {
        assert!(
            self.buffer.is_empty(),
            "the marker claims what is not written"
        );
        let votes = self.groups.iter();
        let votes = votes.filter_map(|(group, record)| Some((*group, record.vote.clone()?)));
        let marker = Marker {
            counter: 0,
            sequence: self.sequence,
            checksum: self.checksum,
            segment: self.next_number - 1,
            votes: votes.collect(),
        };
        self.marker.write(marker)
    }

    pub(crate) fn metrics(&self) -> WriterMetrics {
        WriterMetrics {
            flushes: self.flushes,
            records: self.records,
            written_bytes: self.written_bytes,
            segments: self.segments.len() as u64,
            retained_bytes: self.segments.iter().map(|segment| segment.file_bytes).sum(),
        }
    }

    /// `entries_done` are those of an append that are encoded already.
    fn encode(&mut self, operation: &Operation, entries_done: &mut usize) -> Result<(), Blocked> {
        match operation {
            Operation::Append { group, entries } => {
                while let Some(entry) = entries.get(*entries_done) {
                    self.append(*group, entry.id, &entry.payload)?;
                    *entries_done += 1;
                }
            }
            Operation::Vote { group, vote } => {
                self.put(Header::new(Kind::Vote, group.0, LogId::default()), vote)?;
                self.group(*group).vote = Some(vote.clone());
            }
            Operation::Committed { group, committed } => {
                self.put(Header::new(Kind::Committed, group.0, *committed), &[])?;
                self.group(*group).committed = Some(*committed);
            }
            Operation::TruncateAfter { group, kept } => self.truncate_after(*group, *kept)?,
            Operation::Purge { group, upto } => {
                self.put(Header::new(Kind::Purge, group.0, *upto), &[])?;
                self.group(*group).purge(*upto);
            }
        }
        Ok(())
    }

    fn append(&mut self, group: GroupId, id: LogId, payload: &[u8]) -> Result<(), Blocked> {
        let offset = self.put(Header::new(Kind::Append, group.0, id), payload)?;
        self.group(group).append(id);
        let segment = self
            .segments
            .back_mut()
            .expect("the log has an open segment");
        segment.append(group, id.index);
        if self.sampler.takes(group, segment.number, offset) {
            let position = Position {
                index: id.index,
                segment: segment.number,
                offset,
            };
            self.events.push(Event::Positioned { group, position });
        }
        Ok(())
    }

    fn truncate_after(&mut self, group: GroupId, kept: Option<LogId>) -> Result<(), Blocked> {
        let mut header = Header::new(Kind::Truncate, group.0, kept.unwrap_or_default());
        if kept.is_none() {
            header.flags = record::FLAG_NOTHING_KEPT;
        }
        self.put(header, &[])?;
        self.group(group).truncate_after(kept);
        let kept = kept.map(|kept| kept.index);
        for segment in &mut self.segments {
            segment.truncate_after(group, kept);
        }
        self.sampler.truncate(group);
        self.events.push(Event::Truncated { group, kept });
        Ok(())
    }

    fn group(&mut self, group: GroupId) -> &mut GroupRecord {
        self.groups.entry(group).or_default()
    }

    /// Adds a record to the buffer, in a new segment if it does not fit. Returns its offset.
    pub(super) fn put(&mut self, mut header: Header, payload: &[u8]) -> Result<u64, Blocked> {
        let bytes = (record::HEADER_BYTES + payload.len()) as u64;
        if self.position + self.buffer.len() as u64 + bytes > self.end {
            self.rotate(bytes)?;
        }
        let offset = self.position + self.buffer.len() as u64;
        self.sequence += 1;
        header.sequence = self.sequence;
        header.previous = self.checksum;
        self.checksum = header.encode(payload, &mut self.buffer);
        self.records += 1;
        Ok(offset)
    }

    /// Writes the buffer and syncs the segment.
    pub(super) fn flush(&mut self) -> Result<(), IoFailure> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        self.write_buffer()?;
        let segment = self.segments.back().expect("the log has an open segment");
        let failure = self
            .directory
            .failure("syncing", &segment_name(segment.number));
        segment.file.sync_data().map_err(failure)?;
        self.flushes += 1;
        Ok(())
    }

    pub(super) fn write_buffer(&mut self) -> Result<(), IoFailure> {
        let segment = self.segments.back().expect("the log has an open segment");
        segment
            .file
            .write_all_at(&self.buffer, self.position)
            .map_err(
                self.directory
                    .failure("writing", &segment_name(segment.number)),
            )?;
        let from = self.position;
        self.position += self.buffer.len() as u64;
        self.look_ahead(from);
        self.written_bytes += self.buffer.len() as u64;
        self.buffer.clear();
        // An unusually large batch does not keep its memory.
        self.buffer.shrink_to(2 * self.options.batch_bytes);
        Ok(())
    }
}
