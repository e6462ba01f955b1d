//! The next segment's file, filled on a thread of its own: the writer would stand still for as long as
//! the disk takes to write a whole segment. It grows in steps as the open segment fills, so that a sync of
//! the log finds little in front of it.
//!
//! Recovery only removes the file. It gets a segment's name only when all of it is synced, and
//! whatever fails here leaves the writer to make a file itself.

use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};

use super::{Spare, Writer};
use crate::directory::{Directory, IoFailure};

const NAME: &str = "next.tmp";
const STEPS: u64 = 64;
/// No file is made ahead where fewer segments have room.
const FREE_SEGMENTS_MIN: u64 = 64;

/// The file, while it is filled and until it is taken. Dropping it removes the file.
#[derive(Debug)]
pub(crate) struct NextFile {
    directory: Directory,
    bytes: u64,
    /// Steps that the thread was told to make.
    steps: u64,
    filling: Option<Filling>,
}

#[derive(Debug)]
struct Filling {
    /// Lengths that the file shall have, [`STEPS`] at most. The thread ends with them.
    lengths: Sender<u64>,
    thread: JoinHandle<Result<Spare, IoFailure>>,
}

impl NextFile {
    /// Removes what a crash has left.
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
            // A thread that has ended tells why when it is joined.
            let _ = filling.lengths.send(self.bytes * steps / STEPS);
        }
    }

    /// Waits until the file is whole. `None` if it could not be made.
    pub(super) fn finish(mut self) -> Option<Spare> {
        self.grow_to(STEPS);
        self.join()
    }

    fn join(&mut self) -> Option<Spare> {
        let Filling { lengths, thread } = self.filling.take()?;
        drop(lengths);
        let filled = thread.join().ok()?;
        let failed = |error: &IoFailure| {
            tracing::debug!(%error, "the next segment was not made ahead");
            let _ = self.directory.remove(NAME);
        };
        filled.inspect_err(failed).ok()
    }
}

impl Drop for NextFile {
    fn drop(&mut self) {
        if self.join().is_some() {
            // If this fails, the next start removes it.
            let _ = self.directory.remove(NAME);
        }
    }
}

fn fill(directory: &Directory, lengths: &Receiver<u64>) -> Result<Spare, IoFailure> {
    let (file, mut file_bytes) = (directory.create(NAME)?, 0);
    for length in lengths {
        file_bytes = lengths.try_iter().last().unwrap_or(length);
        let filled = file.preallocate(file_bytes);
        filled.map_err(directory.failure("preallocating", NAME))?;
    }
    Ok(Spare {
        name: NAME.to_owned(),
        file,
        file_bytes,
    })
}

impl Writer {
    /// After a write `from` there: the next file begins at an eighth of the open segment, and is whole at
    /// seven eighths.
    pub(super) fn look_ahead(&mut self, from: u64) {
        let eighth = self.end.div_ceil(8);
        let is_time = (from..self.position).contains(&eighth);
        let is_needed = self.spares.is_empty() && self.next_file.is_none();
        if self.options.fills_ahead && is_time && is_needed && self.has_room_ahead() {
            let bytes = self.options.segment_bytes;
            self.next_file = Some(NextFile::begin(self.directory.clone(), bytes));
        }
        if let Some(next_file) = &mut self.next_file {
            let steps = self.position.saturating_sub(eighth) * STEPS / (6 * eighth);
            next_file.grow_to(steps.min(STEPS));
        }
    }

    pub(super) fn has_room_ahead(&self) -> bool {
        self.directory.free_bytes() / FREE_SEGMENTS_MIN >= self.options.segment_bytes
    }
}
