//! Preallocates the next segment file on a background thread.
//!
//! Without this, the writer would stall for as long as it takes to zero-fill a whole segment. The
//! file is extended in small steps as the active segment fills up, so that log syncs never have to
//! wait behind a large write.
//!
//! The file is only renamed to a segment name after it has been fully synced, and recovery simply
//! deletes it. If preallocation fails, the writer falls back to creating the file itself.

use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};

use super::{Spare, Writer};
use crate::directory::{Directory, IoFailure};

const NAME: &str = "next.tmp";
const STEPS: u64 = 64;
/// Background preallocation is skipped unless the disk has free space for at least this many
/// segments.
const FREE_SEGMENTS_MIN: u64 = 64;

/// A segment file that is being preallocated. The file is removed if this value is dropped before
/// `finish` is called.
#[derive(Debug)]
pub(crate) struct NextFile {
    directory: Directory,
    bytes: u64,
    /// The number of growth steps that have been requested so far.
    steps: u64,
    filling: Option<Filling>,
}

#[derive(Debug)]
struct Filling {
    /// The channel that tells the background thread how large to make the file. It carries at most
    /// [`STEPS`] messages, and the thread exits when this sender is dropped.
    lengths: Sender<u64>,
    thread: JoinHandle<Result<Spare, IoFailure>>,
}

impl NextFile {
    /// Removes the temporary file if a previous process left it behind.
    pub(crate) fn remove_stale(directory: &Directory, names: &[String]) -> Result<(), IoFailure> {
        match names.iter().any(|name| name == NAME) {
            true => directory.remove(NAME),
            false => Ok(()),
        }
    }

    fn begin(directory: Directory, bytes: u64) -> NextFile {
        let (lengths, wanted) = mpsc::channel();
        let place = directory.clone();
        let thread = thread::Builder::new().name("next-segment".into());
        let thread = thread.spawn(move || fill(&place, &wanted));
        let filling = thread.ok().map(|thread| Filling { lengths, thread });
        NextFile {
            directory,
            bytes,
            steps: 0,
            filling,
        }
    }

    fn grow_to(&mut self, steps: u64) {
        if let Some(filling) = self.filling.as_ref().filter(|_| steps > self.steps) {
            self.steps = steps;
            // If the thread has already failed, its error is reported when it is joined.
            let _ = filling.lengths.send(self.bytes * steps / STEPS);
        }
    }

    /// Waits until the file has reached its full size. Returns `None` if preallocation failed.
    pub(super) fn finish(mut self) -> Option<Spare> {
        self.grow_to(STEPS);
        self.join()
    }

    fn join(&mut self) -> Option<Spare> {
        let Filling { lengths, thread } = self.filling.take()?;
        drop(lengths);
        let filled = thread.join().ok()?;
        let failed = |error: &IoFailure| {
            tracing::debug!(%error, "could not preallocate the next log segment");
            let _ = self.directory.remove(NAME);
        };
        filled.inspect_err(failed).ok()
    }
}

impl Drop for NextFile {
    fn drop(&mut self) {
        if self.join().is_some() {
            // If the removal fails, recovery removes the file at the next startup.
            let _ = self.directory.remove(NAME);
        }
    }
}

fn fill(directory: &Directory, lengths: &Receiver<u64>) -> Result<Spare, IoFailure> {
    let (file, mut file_bytes) = (directory.create(NAME)?, 0);
    for length in lengths {
        file_bytes = lengths.try_iter().last().unwrap_or(length);
        let filled = file.preallocate(file_bytes);
        filled.map_err(directory.failure("preallocate", NAME))?;
    }
    Ok(Spare {
        name: NAME.to_owned(),
        file,
        file_bytes,
    })
}

impl Writer {
    /// Preallocates more of the next segment file as the active segment fills up. This is called
    /// after each write, and `from` is the offset at which that write started.
    ///
    /// Preallocation starts when the active segment is one eighth full and completes when it is
    /// seven eighths full.
    pub(super) fn advance_preallocation(&mut self, from: u64) {
        let eighth = self.end.div_ceil(8);
        let is_time = (from..self.position).contains(&eighth);
        let is_needed = self.spares.is_empty() && self.next_file.is_none();
        if self.options.use_background_threads
            && is_time
            && is_needed
            && self.has_space_to_preallocate()
        {
            let bytes = self.options.segment_bytes;
            self.next_file = Some(NextFile::begin(self.directory.clone(), bytes));
        }
        if let Some(next_file) = &mut self.next_file {
            let steps = self.position.saturating_sub(eighth) * STEPS / (6 * eighth);
            next_file.grow_to(steps.min(STEPS));
        }
    }

    pub(super) fn has_space_to_preallocate(&self) -> bool {
        self.directory.free_bytes() / FREE_SEGMENTS_MIN >= self.options.segment_bytes
    }
}
