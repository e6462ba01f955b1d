//! The writer, which persists a batch of operations with one write and one sync.
//!
//! The writer is driven by a [`Stepper`](crate::Stepper). It never reads the clock, and it starts
//! no threads except for the one in [`next_file`].
//!
//! Invariants:
//!
//! 1. A segment is fully synced before the next segment is started.
//! 2. The marker is only written after the records that it covers have been synced, and before
//!    `step` returns. It is also synced by then if the batch contains a vote or a tombstone.
//! 3. A segment is only freed after the purge that made it obsolete has been synced and is covered
//!    by the marker.
//! 4. After a failure, the caller must poison the log and stop using the writer. The exception is a
//!    lack of disk space for a new segment, which has no side effects and can be retried (see
//!    [`Blocked`]).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use squorum_types::GroupId;

use crate::directory::{Directory, IoFailure, segment_name};
use crate::entry::LogId;
use crate::format::marker::Marker;
use crate::format::record::{self, Header, Kind};
use crate::format::tombstone;
use crate::fs::{DirectoryLock, File};
use crate::group::GroupRecord;
use crate::index::{Position, Sampler};
use crate::marker::MarkerFile;
use crate::operation::Operation;
use crate::options::Options;
use crate::queue::Batch;
use crate::segment::Segment;
use crate::tombstone::Tombstone;

mod buffer;
mod next_file;
mod segments;
mod space;

pub(crate) use buffer::Buffer;
pub(crate) use next_file::NextFile;
pub(crate) use segments::Spare;

/// A change made by the writer that must be applied to the readers' state. Events must be applied
/// in order.
#[derive(Debug)]
pub(crate) enum Event {
    Opened { segment: u64, file: Arc<dyn File> },
    Positioned { group: GroupId, position: Position },
    Truncated { group: GroupId, kept: Option<u64> },
    Synced { segment: u64, end: u64 },
    Freed { segment: u64 },
}

/// The reason why the writer could not finish a batch.
#[derive(Debug)]
pub(crate) enum Blocked {
    /// There is not enough disk space for a new segment. Everything written so far has been synced,
    /// and the next call to `step` resumes from that point.
    NoSpace(IoFailure),
    Failed(IoFailure),
}

impl From<IoFailure> for Blocked {
    fn from(failure: IoFailure) -> Blocked {
        Blocked::Failed(failure)
    }
}

impl From<Blocked> for IoFailure {
    fn from(blocked: Blocked) -> IoFailure {
        let (Blocked::NoSpace(failure) | Blocked::Failed(failure)) = blocked;
        failure
    }
}

/// Writer statistics that are reported in [`Health`](crate::Health).
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WriterMetrics {
    pub(crate) flushes: u64,
    pub(crate) records: u64,
    pub(crate) written_bytes: u64,
    pub(crate) segments: u64,
    pub(crate) retained_bytes: u64,
    pub(crate) damaged_segments: u64,
    pub(crate) discarded_segments: u64,
}

#[derive(Debug)]
pub(crate) struct Writer {
    pub(super) directory: Directory,
    pub(super) options: Options,
    pub(super) marker: MarkerFile,
    pub(super) groups: BTreeMap<GroupId, GroupRecord>,
    /// The segments in use, oldest first. The last one is the active segment.
    pub(super) segments: VecDeque<Segment>,
    pub(super) spares: Vec<Spare>,
    pub(super) next_file: Option<NextFile>,
    /// A file that reserves space for one more segment in case the disk fills up.
    pub(super) reserve: Option<Spare>,
    pub(super) next_number: u64,
    /// The sequence number of the last encoded record, which may still be in the buffer.
    pub(super) sequence: u64,
    pub(super) checksum: u32,
    /// The seed of the active segment's checksum chain.
    pub(super) seed: u32,
    /// Whether the first record of each batch carries a seal.
    pub(super) writes_seals: bool,
    /// The offset in the active segment at which the buffer will be written.
    pub(super) position: u64,
    /// The usable size of the active segment, in bytes.
    pub(super) end: u64,
    pub(super) buffer: Buffer,
    pub(super) sampler: Sampler,
    pub(super) events: Vec<Event>,
    pub(super) flushes: u64,
    pub(super) records: u64,
    pub(super) written_bytes: u64,
    pub(super) discarded_segments: u64,
    pub(super) _lock: Box<dyn DirectoryLock>,
}

impl Writer {
    /// Writes and syncs `batch`. On success, every operation in the batch is durable.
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
                Operation::Purge { .. }
                    | Operation::TruncateAfter { .. }
                    | Operation::Discard { .. }
            )
        });
        let mut operations = batch.operations.iter();
        let forgets = operations.any(|operation| matches!(operation, Operation::Forget { .. }));
        if has_vote || forgets {
            self.write_marker()?;
        } else {
            self.marker.write_unsynced(self.current_marker())?;
        }
        if may_free || forgets {
            self.free_segments()?;
        }
        Ok(std::mem::take(&mut self.events))
    }

    pub(crate) fn directory(&self) -> &Directory {
        &self.directory
    }

    /// Returns `true` if records have been added since the marker file was last synced.
    pub(crate) fn marker_is_behind(&self) -> bool {
        self.marker.newest().sequence < self.sequence
    }

    /// Updates the marker file to point to the last synced record, and syncs it.
    pub(crate) fn write_marker(&mut self) -> Result<(), IoFailure> {
        self.marker.write(self.current_marker())
    }

    fn current_marker(&self) -> Marker {
        assert!(
            self.buffer.is_empty(),
            "the buffer must be flushed before the marker is written"
        );
        let votes = self.groups.iter();
        let votes = votes.filter_map(|(group, record)| Some((*group, record.vote.clone()?)));
        Marker {
            counter: 0,
            sequence: self.sequence,
            checksum: self.checksum,
            segment: self.next_number - 1,
            votes: votes.collect(),
        }
    }

    pub(crate) fn metrics(&self) -> WriterMetrics {
        WriterMetrics {
            flushes: self.flushes,
            records: self.records,
            written_bytes: self.written_bytes,
            segments: self.segments.len() as u64,
            retained_bytes: self.segments.iter().map(|segment| segment.file_bytes).sum(),
            damaged_segments: self.segments.iter().filter(|it| it.is_damaged).count() as u64,
            discarded_segments: self.discarded_segments,
        }
    }

    /// Encodes an operation into the buffer. For an append, `entries_done` tracks how many entries
    /// have been encoded, so that the call can be resumed.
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
                let header = Header::new(Kind::Committed, group.0, *committed);
                self.put(header, &Bytes::new())?;
                self.group(*group).committed = Some(*committed);
            }
            Operation::TruncateAfter { group, kept } => self.truncate_after(*group, *kept)?,
            Operation::Purge { group, upto } => {
                self.put(Header::new(Kind::Purge, group.0, *upto), &Bytes::new())?;
                self.group(*group).purge(*upto);
            }
            Operation::Forget { group, tombstone } => self.forget(*group, *tombstone)?,
            Operation::Discard { segment } => self.discard(*segment)?,
        }
        Ok(())
    }

    fn append(&mut self, group: GroupId, id: LogId, payload: &Bytes) -> Result<(), Blocked> {
        let offset = self.put(Header::new(Kind::Append, group.0, id), payload)?;
        self.group(group).append(id);
        let segment = self
            .segments
            .back_mut()
            .expect("a segment is always active");
        segment.append(group, id.index);
        if self.sampler.should_index(group, segment.number, offset) {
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
        self.put(header, &Bytes::new())?;
        self.group(group).truncate_after(kept);
        self.unindex_after(group, kept.map(|kept| kept.index));
        Ok(())
    }

    fn forget(&mut self, group: GroupId, tombstone: Tombstone) -> Result<(), Blocked> {
        let mut payload = Vec::with_capacity(tombstone::BYTES_MAX);
        tombstone::put(&mut payload, tombstone);
        self.put(
            Header::new(Kind::Forget, group.0, LogId::default()),
            &payload.into(),
        )?;
        self.group(group).forget(tombstone);
        self.unindex_after(group, None);
        Ok(())
    }

    /// Removes a group's entries after index `kept` from the segments' metadata and from the index.
    fn unindex_after(&mut self, group: GroupId, kept: Option<u64>) {
        for segment in &mut self.segments {
            segment.truncate_after(group, kept);
        }
        self.sampler.truncate(group);
        self.events.push(Event::Truncated { group, kept });
    }

    fn group(&mut self, group: GroupId) -> &mut GroupRecord {
        self.groups.entry(group).or_default()
    }

    /// Adds a record to the buffer and returns its offset in the segment. Starts a new segment
    /// first if the record does not fit.
    pub(super) fn put(&mut self, mut header: Header, payload: &Bytes) -> Result<u64, Blocked> {
        let bytes = (record::HEADER_BYTES + payload.len()) as u64;
        if self.position + self.buffer.len() as u64 + bytes > self.end {
            self.rotate(bytes)?;
        }
        let offset = self.position + self.buffer.len() as u64;
        self.sequence += 1;
        header.sequence = self.sequence;
        header.previous = self.checksum;
        if self.writes_seals && self.buffer.is_empty() {
            header.seal = self.seed;
        }
        self.checksum = header.encode(payload, self.buffer.headers());
        self.buffer.push_payload(payload);
        self.records += 1;
        Ok(offset)
    }

    /// Writes the buffer to the active segment and syncs it.
    pub(super) fn flush(&mut self) -> Result<(), IoFailure> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        self.write_buffer()?;
        let segment = self.segments.back_mut();
        let segment = segment.expect("a segment is always active");
        let failure = self
            .directory
            .failure("sync", &segment_name(segment.number));
        segment.file.sync_data().map_err(failure)?;
        segment.synced_bytes = self.position;
        self.events.push(Event::Synced {
            segment: segment.number,
            end: self.position,
        });
        self.flushes += 1;
        Ok(())
    }

    fn write_buffer(&mut self) -> Result<(), IoFailure> {
        let segment = self.segments.back().expect("a segment is always active");
        segment
            .file
            .write_all_vectored_at(&mut self.buffer.slices(), self.position)
            .map_err(
                self.directory
                    .failure("write", &segment_name(segment.number)),
            )?;
        let from = self.position;
        self.position += self.buffer.len() as u64;
        self.advance_preallocation(from);
        self.written_bytes += self.buffer.len() as u64;
        // Release the excess memory after an unusually large batch.
        self.buffer.clear(2 * self.options.batch_bytes);
        Ok(())
    }
}
