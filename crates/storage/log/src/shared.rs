//! The state under its lock, and the signals between submitters and the writer.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use squorum_types::measure::DurationHistogram;

use crate::directory::{Directory, IoFailure};
use crate::error::LogError;
use crate::log::Completion;
use crate::options::Options;
use crate::queue::Batch;
use crate::recovery::Recovered;
use crate::state::{Group, State};
use crate::writer::{Event, Writer, WriterMetrics};

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) state: Mutex<State>,
    /// The queue has work, or the log is closing.
    pub(crate) work: Condvar,
    /// The queue has room, or will never have it again.
    pub(crate) room: Condvar,
    pub(crate) options: Options,
    /// The log's directory, which is asked how much room there is.
    pub(crate) directory: Directory,
    /// How long writes and syncs of batches took.
    pub(crate) sync_times: DurationHistogram,
}

impl Shared {
    /// The readers' side of a recovered log, and its writer.
    pub(crate) fn new(recovered: Recovered, options: Options) -> (Arc<Shared>, Writer) {
        let Recovered {
            writer,
            groups,
            mut positions,
            files,
        } = recovered;
        let groups = groups.into_iter().map(|(group, record)| {
            let positions = positions.remove(&group).unwrap_or_default();
            (group, Group { record, positions })
        });
        let state = State::new(groups.collect(), files, writer.metrics(), &options);
        let shared = Shared {
            state: Mutex::new(state),
            work: Condvar::new(),
            room: Condvar::new(),
            options,
            directory: writer.directory().clone(),
            sync_times: DurationHistogram::default(),
        };
        (Arc::new(shared), writer)
    }

    /// Takes the next batch, bounded in bytes; `None` if nothing waits.
    pub(crate) fn take_batch(&self) -> Option<Batch> {
        let batch = self.state.lock().queue.take(self.options.batch_bytes)?;
        self.room.notify_all();
        Some(batch)
    }

    /// Lets the watchdog see for how long the file system has been at work, and says how long it
    /// was.
    pub(crate) fn timed<T>(&self, work: impl FnOnce() -> T) -> (T, Duration) {
        let started = Instant::now();
        self.state.lock().io_started = Some(started);
        let result = work();
        self.state.lock().io_started = None;
        (result, started.elapsed())
    }

    /// The writer waits for room on the disk.
    pub(crate) fn lacks_room(&self, failure: &IoFailure) {
        let mut state = self.state.lock();
        if state.no_room_since.is_none() {
            tracing::warn!(%failure, "the log waits for room on the disk");
            state.no_room_since = Some(Instant::now());
        }
    }

    pub(crate) fn found_room(&self) {
        let mut state = self.state.lock();
        if let Some(since) = state.no_room_since.take() {
            let waited_ms = since.elapsed().as_millis() as u64;
            tracing::info!(waited_ms, "the log has room again");
        }
    }

    /// The batch is durable.
    pub(crate) fn finish(&self, batch: &Batch, events: Vec<Event>, metrics: WriterMetrics) {
        let mut state = self.state.lock();
        for event in events {
            state.learn(event);
        }
        state.synced = state.synced.max(batch.ticket);
        state.durable += batch.done.len() as u64;
        let synced = state.synced;
        state.tails.evict(synced);
        state.metrics = metrics;
    }

    /// Ends all acknowledgements. Returns the completions that wait in the queue.
    pub(crate) fn fail(&self, error: &LogError) -> Vec<Completion> {
        let mut state = self.state.lock();
        state.failure.get_or_insert_with(|| error.clone());
        let waiting = state.queue.drain();
        drop(state);
        self.room.notify_all();
        waiting
    }
}
