//! The lock and condition variables that coordinate submitters with the writer.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use squorum_types::measure::DurationHistogram;

use crate::directory::{Directory, IoFailure};
use crate::error::LogError;
use crate::fs::File;
use crate::operation::Completion;
use crate::options::Options;
use crate::queue::Batch;
use crate::recovery::Recovered;
use crate::state::{Group, State};
use crate::writer::{Event, Writer, WriterMetrics};

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) state: Mutex<State>,
    /// Signaled when an operation is queued or the log is closing.
    pub(crate) work: Condvar,
    /// Signaled when queue capacity becomes available, or when the log is closed or poisoned.
    pub(crate) not_full: Condvar,
    pub(crate) options: Options,
    /// The log directory, used to query free disk space.
    pub(crate) directory: Directory,
    /// A histogram of the time taken to write and sync each batch.
    pub(crate) sync_times: DurationHistogram,
    /// See [`Log::enable_seals`](crate::Log::enable_seals).
    pub(crate) writes_seals: AtomicBool,
}

impl Shared {
    /// Splits a recovered log into its shared state and its writer.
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
        let mut state = State::new(groups.collect(), files, writer.metrics(), &options);
        let segments = writer.segments.iter();
        state.ends = segments.map(|it| (it.number, it.synced_bytes)).collect();
        let shared = Shared {
            state: Mutex::new(state),
            work: Condvar::new(),
            not_full: Condvar::new(),
            options,
            directory: writer.directory().clone(),
            sync_times: DurationHistogram::default(),
            writes_seals: AtomicBool::new(false),
        };
        (Arc::new(shared), writer)
    }

    /// Removes the next batch from the queue, or returns `None` if the queue is empty.
    pub(crate) fn take_batch(&self) -> Option<Batch> {
        let batch = self.state.lock().queue.take(self.options.batch_bytes)?;
        self.not_full.notify_all();
        Some(batch)
    }

    /// Runs `work` and returns its result and duration. The start time is published while it runs,
    /// so that the watchdog can detect stalled I/O.
    pub(crate) fn timed<T>(&self, work: impl FnOnce() -> T) -> (T, Duration) {
        let started = Instant::now();
        self.state.lock().io_started = Some(started);
        let result = work();
        self.state.lock().io_started = None;
        (result, started.elapsed())
    }

    /// Records that the writer is waiting for free disk space.
    pub(crate) fn set_out_of_space(&self, failure: &IoFailure) {
        let mut state = self.state.lock();
        if state.out_of_space_since.is_none() {
            tracing::warn!(%failure, "the write-ahead log is waiting for free disk space");
            state.out_of_space_since = Some(Instant::now());
        }
    }

    pub(crate) fn clear_out_of_space(&self) {
        let mut state = self.state.lock();
        if let Some(since) = state.out_of_space_since.take() {
            let waited_ms = since.elapsed().as_millis() as u64;
            tracing::info!(
                waited_ms,
                "disk space is available again; the write-ahead log has resumed"
            );
        }
    }

    /// Updates the shared state after `batch` has become durable.
    ///
    /// Returns the files of the freed segments. Closing them is slow, so it must not happen while
    /// the state is locked.
    pub(crate) fn finish(
        &self,
        batch: &Batch,
        events: Vec<Event>,
        metrics: WriterMetrics,
    ) -> Vec<Arc<dyn File>> {
        let mut state = self.state.lock();
        let events = events.into_iter();
        let freed = events.filter_map(|it| state.apply_event(it)).collect();
        state.synced = state.synced.max(batch.ticket);
        state.durable += batch.done.len() as u64;
        let synced = state.synced;
        state.tails.evict(synced);
        state.metrics = metrics;
        freed
    }

    /// Poisons the log and returns the completions of all queued operations.
    pub(crate) fn fail(&self, error: &LogError) -> Vec<Completion> {
        let mut state = self.state.lock();
        state.failure.get_or_insert_with(|| error.clone());
        let waiting = state.queue.drain();
        drop(state);
        self.not_full.notify_all();
        waiting
    }
}
