//! Replays segments to rebuild the writer's state.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_types::GroupId;

use super::find::{DirectoryScan, SegmentFile};
use super::votes_agree;
use crate::error::OpenError;
use crate::format::marker::Marker;
use crate::format::record::{self, Header, Kind};
use crate::format::{head, segment_header};
use crate::group::GroupRecord;
use crate::index::{Positions, Sampler};
use crate::options::Options;
use crate::segment::{Cursor, Segment};

const CHUNK_BYTES: usize = 1 << 20;

/// The state that has been reconstructed from the segments read so far.
#[derive(Debug)]
pub(super) struct Replay {
    pub(super) groups: BTreeMap<GroupId, GroupRecord>,
    pub(super) segments: Vec<Segment>,
    pub(super) positions: BTreeMap<GroupId, Positions>,
    pub(super) sampler: Sampler,
    /// The sequence number of the last valid record. `checksum` holds that record's checksum.
    pub(super) sequence: u64,
    pub(super) checksum: u32,
    /// The offset just past the last valid record in the last segment.
    pub(super) end_offset: u64,
    /// The end of the part of the last segment that is known to be synced, according to the marker
    /// file.
    pub(super) marker_offset: u64,
    /// Segments that come before a gap in the log. They can be removed as long as the later
    /// segments contain every live entry.
    pub(super) leftovers: Vec<u64>,
    /// Segments that could not be recovered and will be renamed to `lost-*`.
    pub(super) lost: Vec<u64>,
    /// Whether data loss was accepted during this recovery.
    pub(super) has_loss: bool,
    /// Whether the initial state of all groups has been loaded from the first record of a segment
    /// (the head record).
    pub(super) has_head: bool,
}

/// Replays all segments and verifies that no synced data is missing.
pub(super) fn complete(
    found: &DirectoryScan,
    marker: &Marker,
    options: &Options,
) -> Result<Replay, OpenError> {
    let mut replay = Replay::new(options);
    for segment in &found.segments {
        if !replay.continues(segment) {
            replay.restart();
        }
        replay.read(segment, Some(marker))?;
    }
    if replay.sequence < marker.sequence {
        return Err(OpenError::BehindMarker {
            found: replay.sequence,
            marker: marker.sequence,
            segment: replay.segments.last().map_or(0, |segment| segment.number),
            offset: replay.end_offset,
        });
    }
    if !replay.has_head && marker.sequence > 0 {
        return Err(OpenError::Corrupt {
            detail: "no segment has a valid head record".to_owned(),
        });
    }
    for (group, record) in &replay.groups {
        replay.check_coverage(*group, record)?;
    }
    Ok(replay)
}

impl Replay {
    pub(super) fn new(options: &Options) -> Replay {
        Replay {
            groups: BTreeMap::new(),
            segments: Vec::new(),
            positions: BTreeMap::new(),
            sampler: Sampler::new(options.index_interval_bytes),
            sequence: 0,
            checksum: 0,
            end_offset: 0,
            marker_offset: 0,
            leftovers: Vec::new(),
            lost: Vec::new(),
            has_loss: false,
            has_head: false,
        }
    }

    /// Returns `true` if `segment` directly follows the last record read.
    pub(super) fn continues(&self, segment: &SegmentFile) -> bool {
        let header = &segment.header;
        (header.previous_sequence, header.previous_checksum) == (self.sequence, self.checksum)
    }

    /// Discards the state that has been replayed so far. Replay then starts over from the group
    /// state stored at the beginning of the next segment.
    fn restart(&mut self) {
        self.leftovers
            .extend(self.segments.drain(..).map(|segment| segment.number));
        self.groups.clear();
        self.positions.clear();
        self.has_head = false;
    }

    /// Replays a segment, stopping at the first record that does not continue the checksum chain.
    pub(super) fn read(
        &mut self,
        found: &SegmentFile,
        marker: Option<&Marker>,
    ) -> Result<(), OpenError> {
        let number = found.header.number;
        let links = self.continues(found) && self.has_head;
        let link = match (
            links,
            found.header.first_sequence - found.header.previous_sequence,
        ) {
            (false, _) => Link::None,
            (true, 1) => Link::Contiguous,
            (true, _) => Link::AfterLoss,
        };
        self.segments
            .push(Segment::new(number, found.file.clone(), found.file_bytes));
        self.sequence = found.header.previous_sequence;
        self.checksum = found.header.previous_checksum;
        self.end_offset = 0;
        self.marker_offset = 0;

        let mut chain = Chain {
            sequence: found.header.first_sequence - 1,
            checksum: found.seed,
        };
        let start = segment_header::HEADER_BYTES as u64;
        let mut cursor = Cursor::new(&*found.file, found.file_bytes, start, CHUNK_BYTES);
        let mut at_head = true;
        while let Some((header, payload)) = self.next(&mut cursor, &chain, number)? {
            let kind = header.kind().ok_or(OpenError::Unsupported {
                what: "a log record",
                version: header.version.max(header.kind_number),
            })?;
            if at_head != (kind == Kind::Head) {
                return Err(corrupt(
                    number,
                    cursor.offset(),
                    "missing or misplaced head record",
                ));
            }
            if at_head {
                self.read_head(payload, link)
                    .map_err(|detail| corrupt(number, cursor.offset(), detail))?;
            } else if self.has_head {
                self.apply(kind, &header, payload, cursor.offset())
                    .map_err(|detail| corrupt(number, cursor.offset(), detail))?;
            }
            at_head = false;
            cursor.advance(&header);
            chain = Chain {
                sequence: header.sequence,
                checksum: header.checksum,
            };
            self.sequence = chain.sequence;
            self.checksum = chain.checksum;
            self.end_offset = cursor.offset();
            if let Some(marker) = marker {
                self.check_marker(marker, number)?;
            }
        }
        if let Some(segment) = self.segments.last_mut() {
            segment.synced_bytes = self.end_offset;
        }
        Ok(())
    }

    /// Returns the record at the cursor, or `None` if it does not continue the checksum chain.
    fn next(
        &self,
        cursor: &mut Cursor<'_>,
        chain: &Chain,
        number: u64,
    ) -> Result<Option<(Header, Bytes)>, OpenError> {
        let io = |source| OpenError::Io {
            action: "read",
            path: crate::directory::segment_name(number),
            source,
        };
        let Some(header) = cursor.header().map_err(io)? else {
            return Ok(None);
        };
        let follows = header.sequence == chain.sequence + 1 && header.previous == chain.checksum;
        if !follows {
            return Ok(None);
        }
        let bytes = cursor.record(&header).map_err(io)?;
        if record::verify(bytes).is_err() || header.version == 0 {
            return Ok(None);
        }
        // Recovery does not need the payloads of log entries, so don't copy them.
        let payload = match header.kind() {
            Some(Kind::Vote | Kind::Head | Kind::Forget) => {
                Bytes::copy_from_slice(&bytes[record::HEADER_BYTES..])
            }
            _ => Bytes::new(),
        };
        Ok(Some((header, payload)))
    }

    fn read_head(&mut self, payload: Bytes, link: Link) -> Result<(), &'static str> {
        let groups = head::decode(payload).map_err(|_| "malformed head record")?;
        if link == Link::Contiguous && groups != self.groups {
            return Err("the head record does not match the preceding records");
        }
        if link == Link::AfterLoss {
            for (group, record) in &groups {
                let kept = record
                    .last
                    .map(|last| last.index)
                    .filter(|_| !record.live().is_empty());
                self.truncate_after(*group, kept);
            }
        }
        self.groups = groups;
        self.has_head = true;
        Ok(())
    }

    /// Compares the record that was just replayed with the marker file, and updates
    /// `marker_offset`. If this is the record that the marker refers to, its checksum and the
    /// groups' votes must match the marker.
    fn check_marker(&mut self, marker: &Marker, number: u64) -> Result<(), OpenError> {
        if self.sequence > marker.sequence {
            return Ok(());
        }
        self.marker_offset = self.end_offset;
        if self.sequence < marker.sequence {
            return Ok(());
        }
        if self.checksum != marker.checksum {
            return Err(corrupt(
                number,
                self.end_offset,
                "the record's checksum does not match the checksum in the sync marker file",
            ));
        }
        if self.has_head && !votes_agree(&self.groups, marker) {
            return Err(corrupt(
                number,
                self.end_offset,
                "the votes in the log do not match the votes in the sync marker file",
            ));
        }
        Ok(())
    }
}

/// The relationship between a segment and its predecessor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Link {
    /// The segment does not follow on from the previous one, so replay starts over from the group
    /// state in its first record.
    None,
    Contiguous,
    /// Data loss was accepted just before this segment, leaving a gap in the sequence numbers. The
    /// segment's first record lists the entries that survived.
    AfterLoss,
}

struct Chain {
    sequence: u64,
    checksum: u32,
}

fn corrupt(segment: u64, offset: u64, detail: &str) -> OpenError {
    OpenError::Corrupt {
        detail: format!("segment {segment}, near byte {offset}: {detail}"),
    }
}
