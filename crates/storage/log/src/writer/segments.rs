//! Segment rotation and recycling. A new segment reuses a spare file if one is available. Segments
//! are freed oldest first.

use std::sync::Arc;

use super::space::{is_large_enough, may_keep_spare, segment_file_bytes};
use super::{Blocked, Event, Writer};
use crate::directory::{Directory, IoFailure, segment_name, spare_name};
use crate::entry::LogId;
use crate::format::head;
use crate::format::record::{self, Header, Kind};
use crate::format::segment_header::{self, SegmentHeader};
use crate::fs::File;
use crate::segment::Segment;

/// A file that is available for reuse as a new segment.
#[derive(Debug)]
pub(crate) struct Spare {
    pub(crate) name: String,
    pub(crate) file: Arc<dyn File>,
    pub(crate) file_bytes: u64,
}

impl Writer {
    /// Syncs the active segment and starts a new one that can hold a record of `record_bytes`
    /// bytes.
    pub(super) fn rotate(&mut self, record_bytes: u64) -> Result<(), Blocked> {
        self.flush()?;
        self.begin_segment(self.sequence, self.checksum, record_bytes)
    }

    /// Starts a new segment and adds its header and head record to the buffer. `previous_sequence`
    /// and `previous_checksum` identify the last record of the previous segment.
    ///
    /// The directory is synced before anything is written to the new file. Otherwise, a crash could
    /// leave a stale file with the same number in its place, and recovery could mistake that file
    /// for this segment.
    pub(crate) fn begin_segment(
        &mut self,
        previous_sequence: u64,
        previous_checksum: u32,
        record_bytes: u64,
    ) -> Result<(), Blocked> {
        assert!(
            self.buffer.is_empty(),
            "the buffer must be flushed before a new segment is started"
        );
        let head = head::encode(&self.groups);
        let own_bytes = segment_header::HEADER_BYTES + record::HEADER_BYTES + head.len();
        let number = self.next_number;
        let (file, file_bytes) = self.segment_file(number, own_bytes as u64 + record_bytes)?;
        self.next_number += 1;
        self.directory.sync()?;
        let header = SegmentHeader {
            number,
            first_sequence: self.sequence + 1,
            previous_sequence,
            previous_checksum,
        };
        self.seed = header.encode(self.buffer.headers());
        self.checksum = self.seed;
        self.position = 0;
        self.end = file_bytes.min(self.options.segment_bytes);
        self.segments
            .push_back(Segment::new(number, Arc::clone(&file), file_bytes));
        self.events.push(Event::Opened {
            segment: number,
            file,
        });
        self.put(Header::new(Kind::Head, 0, LogId::default()), &head.into())?;
        Ok(())
    }

    /// Marks a segment as damaged, and starts a new one if it is the active segment.
    pub(super) fn discard(&mut self, number: u64) -> Result<(), Blocked> {
        if self.segments.back().is_some_and(|it| it.number == number) {
            self.rotate(0)?;
        }
        let damaged = self.segments.iter_mut().find(|it| it.number == number);
        if let Some(segment) = damaged.filter(|it| !it.is_damaged) {
            let file = segment_name(number);
            tracing::warn!(
                file,
                "a log segment is damaged; discarding it after the next checkpoint"
            );
            segment.is_damaged = true;
        }
        Ok(())
    }

    /// Marks the active segment as full, so that the next record starts a new segment.
    pub(crate) fn close_segment(&mut self) {
        self.end = self.position;
    }

    /// Obtains a file of at least `needed_bytes` bytes for segment `number`. If the disk is full,
    /// this fails without modifying the log.
    fn segment_file(
        &mut self,
        number: u64,
        needed_bytes: u64,
    ) -> Result<(Arc<dyn File>, u64), Blocked> {
        let name = segment_name(number);
        let free_bytes = self.directory.free_bytes();
        let bytes = segment_file_bytes(&self.options, free_bytes, needed_bytes);
        // Skip any spare file that a reader still has open, so that we don't overwrite it in the
        // middle of a read.
        let idle = self.spares.iter().position(|spare| {
            let is_idle = Arc::strong_count(&spare.file) == 1;
            is_idle && spare.file_bytes >= needed_bytes && is_large_enough(spare.file_bytes, bytes)
        });
        let spare = idle.map(|at| self.spares.remove(at));
        if let Some(spare) = spare.or_else(|| self.next_file.take()?.finish()) {
            match self.directory.rename(&spare.name, &name) {
                Ok(()) => return Ok((spare.file, spare.file_bytes)),
                // The rename failed because the disk is too full for the directory to grow. Delete
                // the spare file instead of reusing it. This frees enough space for both a new file
                // and its directory entry.
                Err(failure) if failure.is_no_space() => self.directory.remove(&spare.name)?,
                Err(failure) if failure.is_not_found() => {}
                Err(failure) => return Err(failure.into()),
            }
        }
        let failure = match self.allocate(&name, bytes, |directory| directory.create(&name)) {
            Err(Blocked::NoSpace(failure)) => failure,
            allocated => return Ok((allocated?, bytes)),
        };
        let Some(reserve) = self.take_reserve(needed_bytes) else {
            return Err(Blocked::NoSpace(failure));
        };
        tracing::warn!(%failure, "the disk is full; the write-ahead log is using its reserved space");
        let bytes = reserve.file_bytes;
        let file = self.allocate(&name, bytes, |directory| {
            directory.rename(&reserve.name, &name)?;
            Ok(reserve.file)
        })?;
        Ok((file, bytes))
    }

    /// Calls `make` to create the file `name`, then preallocates `bytes` bytes in it. The file is
    /// removed on failure.
    fn allocate(
        &self,
        name: &str,
        bytes: u64,
        make: impl FnOnce(&Directory) -> Result<Arc<dyn File>, IoFailure>,
    ) -> Result<Arc<dyn File>, Blocked> {
        let allocated = make(&self.directory).and_then(|file| {
            let filled = file.preallocate(bytes);
            filled.map_err(self.directory.failure("preallocate", name))?;
            Ok(file)
        });
        let failure = match allocated {
            Ok(file) => return Ok(file),
            Err(failure) => failure,
        };
        // Remove any partially allocated file so that it does not waste space.
        match self.directory.remove(name) {
            Err(error) if !error.is_not_found() => Err(Blocked::Failed(error)),
            // It is safe to retry, because no records were written to the file.
            _ if failure.is_no_space() => Err(Blocked::NoSpace(failure)),
            _ => Err(Blocked::Failed(failure)),
        }
    }

    /// Frees segments, oldest first, until it reaches one that contains a live entry.
    pub(crate) fn free_segments(&mut self) -> Result<(), IoFailure> {
        self.trim_spares()?;
        let mut freed = Vec::new();
        while self.segments.len() > 1 && self.oldest_is_free() {
            freed.extend(self.segments.pop_front());
        }
        if freed.is_empty() {
            return Ok(());
        }
        if self.marker_is_behind() {
            self.write_marker()?;
        }
        for segment in freed {
            self.events.push(Event::Freed {
                segment: segment.number,
            });
            match self.retire(segment) {
                Err(failure) if failure.is_not_found() => {}
                retired => retired?,
            }
        }
        self.directory.sync()?;
        self.ensure_reserve();
        Ok(())
    }

    fn oldest_is_free(&self) -> bool {
        let oldest = self.segments.front();
        oldest.is_some_and(|oldest| oldest.is_free(&self.groups))
    }

    fn retire(&mut self, segment: Segment) -> Result<(), IoFailure> {
        let name = segment_name(segment.number);
        let free_bytes = self.directory.free_bytes();
        let bytes = segment_file_bytes(&self.options, free_bytes, 0);
        let fits = is_large_enough(segment.file_bytes, bytes)
            && may_keep_spare(segment.file_bytes, free_bytes);
        self.discarded_segments += u64::from(segment.is_damaged);
        if !fits || segment.is_damaged || self.spares.len() >= self.options.spare_segments {
            return self.directory.remove(&name);
        }
        let spare = spare_name(segment.number);
        match self.directory.rename(&name, &spare) {
            Err(failure) if failure.is_no_space() => return self.directory.remove(&name),
            renamed => renamed?,
        }
        self.spares.push(Spare {
            name: spare,
            file: segment.file,
            file_bytes: segment.file_bytes,
        });
        Ok(())
    }
}
