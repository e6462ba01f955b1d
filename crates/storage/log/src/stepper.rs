//! Drives the writer, one batch at a time: a thread does it in a node, a test or a simulation by
//! hand.

use std::sync::Arc;

use crate::directory::IoFailure;
use crate::error::LogError;
use crate::log::Completion;
use crate::queue::Batch;
use crate::shared::Shared;
use crate::writer::{Blocked, Writer};

/// Writes what is submitted to a [`Log`](crate::Log) that was opened with
/// [`Log::open_stepped`](crate::Log::open_stepped). Dropping it gives the directory free.
#[derive(Debug)]
pub struct Stepper {
    shared: Arc<Shared>,
    writer: Writer,
    /// A batch that was begun and has no room for the rest.
    waiting: Option<Batch>,
}

impl Stepper {
    pub(crate) fn new(shared: Arc<Shared>, writer: Writer) -> Stepper {
        Stepper {
            shared,
            writer,
            waiting: None,
        }
    }

    /// Writes and syncs one batch and runs its completions. False if nothing was waiting, or if there
    /// is no room on the disk: then the next call goes on with the same batch.
    pub fn step(&mut self) -> bool {
        let Some(mut batch) = self.waiting.take().or_else(|| self.shared.take_batch()) else {
            return false;
        };
        let (written, took) = self.shared.timed(|| self.writer.step(&mut batch));
        match written {
            Ok(events) => {
                self.shared.found_room();
                self.shared.sync_times.record(took);
                self.shared.finish(&batch, events, self.writer.metrics());
                for done in batch.done {
                    done(Ok(()));
                }
            }
            Err(Blocked::NoRoom(failure)) => {
                self.shared.lacks_room(&failure);
                self.waiting = Some(batch);
                return false;
            }
            Err(Blocked::Failed(failure)) => self.fail(&failure, batch.done),
        }
        true
    }

    /// True if a batch waits for room on the disk.
    pub(crate) fn lacks_room(&self) -> bool {
        self.waiting.is_some()
    }

    /// Gives up the batch that waits for room, and with it the log.
    pub(crate) fn give_up(&mut self) {
        if let Some(batch) = self.waiting.take() {
            fail(&self.shared, "closed while the disk was full", batch.done);
        }
    }

    /// True if the marker lags behind the log.
    pub fn marker_is_behind(&self) -> bool {
        self.shared.state.lock().failure.is_none() && self.writer.marker_is_behind()
    }

    /// Brings the marker up to what is synced.
    pub fn sync_marker(&mut self) {
        if !self.marker_is_behind() {
            return;
        }
        let (written, _) = self.shared.timed(|| self.writer.write_marker());
        if let Err(failure) = written {
            self.fail(&failure, Vec::new());
        }
    }

    fn fail(&self, failure: &IoFailure, done: Vec<Completion>) {
        fail(&self.shared, &failure.to_string(), done);
    }
}

/// Poisons the log: tells `on_fatal`, then every completion that waits.
pub(crate) fn fail(shared: &Shared, reason: &str, mut done: Vec<Completion>) {
    let error = LogError::Poisoned {
        reason: reason.into(),
    };
    tracing::error!(%error, "the log accepts nothing more");
    done.extend(shared.fail(&error));
    if let Some(on_fatal) = &shared.options.on_fatal {
        on_fatal(&error);
    }
    for done in done {
        done(Err(error.clone()));
    }
}
