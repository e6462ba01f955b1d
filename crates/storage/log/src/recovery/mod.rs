//! Crash recovery, which reads an existing log and verifies that no synced data is missing.
//!
//! Recovery follows these rules:
//!
//! 1. Segments are read in numerical order. A record is valid if it continues the sequence number
//!    and checksum chain of the previous record. If a segment's header does not continue the
//!    previous segment, replay restarts from that segment's head record.
//! 2. The log must extend to the record that the marker identifies, and must match the marker's
//!    checksum and votes. Otherwise recovery fails with [`OpenError::BehindMarker`] or
//!    [`OpenError::Corrupt`]. An invalid record after the marker is corrupt if a seal follows it
//!    (see [`tail`]). Otherwise it is a torn write, and the log is truncated there.
//! 3. Every live entry of every group must be found. Corruption is therefore only tolerated in
//!    regions that contain no live entries.
//! 4. Records after the marker are rewritten in place and synced. If the previous process exited
//!    after a failed sync, they may exist only in the page cache.
//! 5. The writer starts a new segment, whose header records where the log was truncated. The
//!    truncated records cannot reappear after a later crash, because segment numbers are never
//!    reused.
//! 6. Normally, no file is removed until the new segment and the marker have been synced. If the
//!    disk is full, recovery writes the marker first, then removes unneeded files, and then starts
//!    the segment. If there is still no space, the segment is started when the first record is
//!    submitted. Until then the log's contents are unchanged, so another restart recovers the same
//!    state.

use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;

use squorum_types::GroupId;

use crate::directory::{Directory, IoFailure, Name, lost_name, segment_name};
use crate::error::OpenError;
use crate::format::marker::Marker;
use crate::fs::{DirectoryLock, File, FileSystem};
use crate::group::GroupRecord;
use crate::index::Positions;
use crate::marker::{MarkerFile, TEMPORARY_NAME};
use crate::options::Options;
use crate::writer::{Blocked, Buffer, Event, NextFile, Spare, Writer};

mod apply;
mod find;
mod loss;
mod replay;
mod tail;

use find::DirectoryScan;
use replay::Replay;

/// The result of recovery, consisting of the writer and the initial state for readers.
#[derive(Debug)]
pub(crate) struct Recovered {
    pub(crate) writer: Writer,
    pub(crate) groups: BTreeMap<GroupId, GroupRecord>,
    pub(crate) positions: BTreeMap<GroupId, Positions>,
    pub(crate) files: BTreeMap<u64, Arc<dyn File>>,
}

/// Opens or creates the log in `path`.
pub(crate) fn open(
    fs: Arc<dyn FileSystem>,
    path: PathBuf,
    options: Options,
) -> Result<Recovered, OpenError> {
    options.check()?;
    let directory = Directory::new(fs, path);
    let lock = directory.lock()?;
    let found = find::find(&directory)?;
    let marker = open_marker(&directory, &found, &options)?;
    let replay = replay::complete(&found, marker.newest(), &options);
    let replay = replay.and_then(|it| tail::check(&directory, &found, &it).map(|()| it));
    let replay = match replay {
        Ok(replay) => replay,
        Err(error) if options.accept_loss && error.is_data_loss() => {
            loss::accept(&found, marker.newest(), &options, &error)?
        }
        Err(error) => return Err(error),
    };
    start(directory, options, lock, found, marker, replay)
}

fn open_marker(
    directory: &Directory,
    found: &DirectoryScan,
    options: &Options,
) -> Result<MarkerFile, OpenError> {
    let opened = match MarkerFile::open(directory, &found.names) {
        Err(error) if options.accept_loss && error.is_data_loss() => None,
        other => other?,
    };
    match opened {
        Some(marker) => {
            marker.refresh()?;
            Ok(marker)
        }
        None if found.segments.is_empty() || options.accept_loss => {
            Ok(MarkerFile::create(directory)?)
        }
        None => Err(OpenError::Marker { what: "missing" }),
    }
}

/// Syncs the recovered records and starts a new segment after them.
fn start(
    directory: Directory,
    options: Options,
    lock: Box<dyn DirectoryLock>,
    found: DirectoryScan,
    marker: MarkerFile,
    mut replay: Replay,
) -> Result<Recovered, OpenError> {
    rewrite_beyond_marker(&directory, &replay)?;
    for number in &replay.lost {
        directory.rename(&segment_name(*number), &lost_name(*number))?;
    }
    directory.sync()?;

    if replay.groups.len() > options.groups_max() {
        return Err(OpenError::Options(
            "segment_bytes is too small for the number of groups in this log",
        ));
    }
    NextFile::remove_stale(&directory, &found.names)?;
    let number_max = found.number_max.max(marker.newest().segment);
    let last = LastRecord {
        sequence: replay.sequence,
        checksum: replay.checksum,
        has_loss: replay.has_loss,
    };
    let mut writer = Writer {
        groups: replay.groups,
        segments: VecDeque::from(std::mem::take(&mut replay.segments)),
        spares: open_spares(&directory, &found, &options)?,
        next_file: None,
        reserve: None,
        next_number: number_max + 1,
        // Leave a gap in the sequence numbers, so that later recoveries can see that data loss was
        // accepted at this point.
        sequence: replay.sequence.max(marker.newest().sequence) + u64::from(replay.has_loss),
        checksum: replay.checksum,
        seed: 0,
        writes_seals: false,
        position: replay.end_offset,
        end: options.segment_bytes,
        buffer: Buffer::default(),
        sampler: replay.sampler,
        events: Vec::new(),
        flushes: 0,
        records: 0,
        written_bytes: 0,
        discarded_segments: 0,
        directory,
        options,
        marker,
        _lock: lock,
    };
    let mut cleanup = Cleanup {
        found: &found,
        lost: &replay.lost,
        leftovers: &replay.leftovers,
        last_segment: writer.segments.back().map(|segment| segment.number),
        end_offset: replay.end_offset,
        is_done: false,
    };
    begin_after(&last, &mut writer, &mut cleanup)?;
    cleanup.clear(&mut writer)?;
    writer.ensure_reserve();

    Ok(recovered(writer, replay.positions))
}

/// The last valid record that recovery found.
struct LastRecord {
    sequence: u64,
    checksum: u32,
    /// Whether any records after this one were lost. If so, we record the loss by skipping a
    /// sequence number. In that case, the new segment must be created before the marker file can be
    /// updated.
    has_loss: bool,
}

/// Starts a new segment after the recovered records.
///
/// If the disk is still full after all unneeded files have been removed, the segment is not started
/// yet. The first submitted record then starts it, waiting for free space if necessary.
fn begin_after(
    last: &LastRecord,
    writer: &mut Writer,
    cleanup: &mut Cleanup<'_>,
) -> Result<(), IoFailure> {
    let begin = |writer: &mut Writer| writer.begin_segment(last.sequence, last.checksum, 0);
    match begin(writer) {
        Err(Blocked::NoSpace(failure)) if !last.has_loss => {
            tracing::warn!(%failure, "the disk is full; removing unneeded log files");
            writer.write_marker()?;
            cleanup.clear(writer)?;
            match begin(writer) {
                Err(Blocked::NoSpace(failure)) => {
                    tracing::warn!(%failure, "the disk is full; the log cannot be written until space is freed");
                    writer.close_segment();
                    return Ok(());
                }
                result => result?,
            }
        }
        result => result?,
    }
    writer.flush()?;
    writer.write_marker()
}

/// Reclaims the disk space that recovery found to be unneeded.
struct Cleanup<'a> {
    found: &'a DirectoryScan,
    lost: &'a [u64],
    leftovers: &'a [u64],
    /// The number of the last recovered segment, which is truncated to `end_offset`.
    last_segment: Option<u64>,
    end_offset: u64,
    is_done: bool,
}

impl Cleanup<'_> {
    /// Removes leftover files and frees unused segments. Leftover files are only removed on the
    /// first call. Unused segments are freed on every call, because more segments may have become
    /// unused in the meantime.
    fn clear(&mut self, writer: &mut Writer) -> Result<(), IoFailure> {
        if !std::mem::replace(&mut self.is_done, true) {
            remove_leftovers(writer, self.found, self.lost, self.leftovers)?;
            if let Some(last) = self.last_segment.filter(|_| self.lost.is_empty()) {
                truncate_segments(writer, last, self.end_offset)?;
            }
        }
        writer.free_segments()
    }
}

/// Builds the initial state for readers, leaving out any segments that were freed during recovery.
fn recovered(mut writer: Writer, mut positions: BTreeMap<GroupId, Positions>) -> Recovered {
    let mut files: BTreeMap<u64, Arc<dyn File>> = BTreeMap::new();
    files.extend(
        writer
            .segments
            .iter()
            .map(|segment| (segment.number, segment.file.clone())),
    );
    for event in std::mem::take(&mut writer.events) {
        if let Event::Freed { segment } = event {
            positions
                .values_mut()
                .for_each(|positions| positions.forget_segment(segment));
        }
    }
    Recovered {
        groups: writer.groups.clone(),
        positions,
        files,
        writer,
    }
}

/// Writes the records that are newer than the marker to disk again and syncs them (recovery rule
/// 4). Only the last segment can contain unsynced records.
fn rewrite_beyond_marker(directory: &Directory, replay: &Replay) -> Result<(), IoFailure> {
    const CHUNK_BYTES: u64 = 1 << 20;
    let Some(segment) = replay.segments.last() else {
        return Ok(());
    };
    let name = segment_name(segment.number);
    let mut offset = replay.marker_offset;
    while offset < replay.end_offset {
        let mut bytes = vec![0; (replay.end_offset - offset).min(CHUNK_BYTES) as usize];
        let file = &segment.file;
        file.read_exact_at(&mut bytes, offset)
            .map_err(directory.failure("read", &name))?;
        file.write_all_at(&bytes, offset)
            .map_err(directory.failure("write", &name))?;
        offset += bytes.len() as u64;
    }
    segment
        .file
        .sync_data()
        .map_err(directory.failure("sync", &name))
}

fn open_spares(
    directory: &Directory,
    found: &DirectoryScan,
    options: &Options,
) -> Result<Vec<Spare>, OpenError> {
    let mut spares = Vec::new();
    for name in &found.names {
        if !matches!(Name::parse(name), Name::Spare(_)) {
            continue;
        }
        let file = directory.open(name)?;
        let file_bytes = file
            .len()
            .map_err(directory.failure("get the size of", name))?;
        if file_bytes >= options.segment_bytes && spares.len() < options.spare_segments {
            spares.push(Spare {
                name: name.clone(),
                file,
                file_bytes,
            });
        } else {
            directory.remove(name)?;
        }
    }
    Ok(spares)
}

/// Removes unused segments and segment files that have no valid header. A missing header normally
/// means that the file was never synced. However, if recovery has marked any segments as lost, the
/// files without a valid header are kept.
fn remove_leftovers(
    writer: &mut Writer,
    found: &DirectoryScan,
    lost: &[u64],
    leftovers: &[u64],
) -> Result<(), IoFailure> {
    let mut remove = leftovers.to_vec();
    if lost.is_empty() {
        remove.extend(&found.without_header);
    }
    for number in remove {
        writer.directory.remove(&segment_name(number))?;
    }
    if found.names.iter().any(|name| name == TEMPORARY_NAME) {
        // The temporary marker file existed when we scanned the directory, but it has been renamed
        // if we have created a new marker since then. List the directory again to see whether it is
        // still there.
        let names = writer.directory.list()?;
        if names.iter().any(|name| name == TEMPORARY_NAME) {
            writer.directory.remove(TEMPORARY_NAME)?;
        }
    }
    writer.directory.sync()
}

/// Frees the unused space after the `end` of the last recovered segment, so that repeated restarts
/// do not fill the disk with almost empty segments. On a full disk, the earlier segments are
/// truncated too, because the node may have no other space in which to start.
fn truncate_segments(writer: &mut Writer, last: u64, end: u64) -> Result<(), IoFailure> {
    const BLOCK_BYTES: u64 = 4096;
    const FULL_DISK_BYTES: u64 = 16 << 20;
    let is_full = writer.directory.free_bytes() < FULL_DISK_BYTES;
    for segment in &mut writer.segments {
        let end = match segment.number.cmp(&last) {
            Ordering::Equal => end,
            Ordering::Less if is_full => segment.synced_bytes,
            _ => continue,
        };
        let used = end.next_multiple_of(BLOCK_BYTES);
        if segment.file_bytes > used {
            let failure = writer
                .directory
                .failure("truncate", &segment_name(segment.number));
            segment.file.set_len(used).map_err(failure)?;
            segment.file_bytes = used;
        }
    }
    Ok(())
}

/// Returns the vote of each group that has one.
fn votes(groups: &BTreeMap<GroupId, GroupRecord>) -> BTreeMap<GroupId, bytes::Bytes> {
    groups
        .iter()
        .filter_map(|(group, record)| Some((*group, record.vote.clone()?)))
        .collect()
}

/// Returns `true` if the groups' votes match the votes in the marker.
fn votes_agree(groups: &BTreeMap<GroupId, GroupRecord>, marker: &Marker) -> bool {
    votes(groups) == marker.votes
}
