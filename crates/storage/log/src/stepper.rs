//! Runs the writer one batch at a time. In production, the writer thread calls the stepper in a
//! loop. Tests and simulations call it directly.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::closer::Closer;
use crate::directory::IoFailure;
use crate::error::LogError;
use crate::operation::Completion;
use crate::queue::Batch;
use crate::shared::Shared;
use crate::writer::{Blocked, Writer};

/// Writes the operations submitted to a [`Log`](crate::Log) that was opened with
/// [`Log::open_stepped`](crate::Log::open_stepped). Dropping the stepper releases the directory
/// lock.
#[derive(Debug)]
pub struct Stepper {
    shared: Arc<Shared>,
    writer: Writer,
    closer: Closer,
    /// A partially written batch that is waiting for free disk space.
    waiting: Option<Batch>,
}

impl Stepper {
    pub(crate) fn new(shared: Arc<Shared>, writer: Writer) -> Stepper {
        Stepper {
            shared,
            writer,
            closer: Closer::default(),
            waiting: None,
        }
    }

    /// Writes and syncs one batch, then runs its completions.
    ///
    /// Returns `false` if the queue was empty or the disk is full. If the disk is full, the next
    /// call resumes the same batch.
    pub fn step(&mut self) -> bool {
        let Some(mut batch) = self.waiting.take().or_else(|| self.shared.take_batch()) else {
            return false;
        };
        self.writer.writes_seals = self.shared.writes_seals.load(Ordering::Relaxed);
        let (written, took) = self.shared.timed(|| self.writer.step(&mut batch));
        match written {
            Ok(events) => {
                self.shared.clear_out_of_space();
                self.shared.sync_times.record(took);
                let freed = self.shared.finish(&batch, events, self.writer.metrics());
                for done in batch.done {
                    done(Ok(()));
                }
                if !freed.is_empty() && self.writer.may_close_in_background() {
                    self.closer.close(freed);
                }
            }
            Err(Blocked::NoSpace(failure)) => {
                self.shared.set_out_of_space(&failure);
                self.waiting = Some(batch);
                return false;
            }
            Err(Blocked::Failed(failure)) => self.fail(&failure, batch.done),
        }
        true
    }

    /// Returns `true` if a batch is waiting for free disk space.
    pub(crate) fn is_out_of_space(&self) -> bool {
        self.waiting.is_some()
    }

    /// Gives up on the batch that is waiting for disk space, if there is one. This poisons the log.
    pub(crate) fn abort_pending_batch(&mut self) {
        if let Some(batch) = self.waiting.take() {
            fail(
                &self.shared,
                "the log was closed while the disk was full",
                batch.done,
            );
        }
    }

    /// Returns `true` if records have been synced since the marker file was last synced.
    pub fn marker_is_behind(&self) -> bool {
        self.shared.state.lock().failure.is_none() && self.writer.marker_is_behind()
    }

    /// Syncs the marker file.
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

/// Poisons the log, calls `on_fatal`, and then fails every pending completion.
pub(crate) fn fail(shared: &Shared, reason: &str, mut done: Vec<Completion>) {
    let error = LogError::Poisoned {
        reason: reason.into(),
    };
    tracing::error!(%error, "the write-ahead log no longer accepts writes");
    done.extend(shared.fail(&error));
    if let Some(on_fatal) = &shared.options.on_fatal {
        on_fatal(&error);
    }
    for done in done {
        done(Err(error.clone()));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::mpsc::{self, Sender};
    use std::time::Duration;
    use std::{io, thread};

    use super::*;
    use crate::{Entry, File, GroupId, Log, LogId, Options, ReadAt, RealFileSystem};

    /// When this file is closed, it reports the thread, and whether the log's state could be locked.
    #[derive(Debug)]
    struct Probe(Arc<Shared>, Sender<(thread::ThreadId, bool)>);

    impl Drop for Probe {
        fn drop(&mut self) {
            let is_unlocked = self.0.state.try_lock().is_some();
            let _ = self.1.send((thread::current().id(), is_unlocked));
        }
    }

    impl ReadAt for Probe {
        fn read_exact_at(&self, _: &mut [u8], _: u64) -> io::Result<()> {
            unreachable!()
        }
    }

    impl File for Probe {
        fn len(&self) -> io::Result<u64> {
            unreachable!()
        }
        fn write_all_at(&self, _: &[u8], _: u64) -> io::Result<()> {
            unreachable!()
        }
        fn preallocate(&self, _: u64) -> io::Result<()> {
            unreachable!()
        }
        fn reserve(&self, _: u64) -> io::Result<()> {
            unreachable!()
        }
        fn set_len(&self, _: u64) -> io::Result<()> {
            unreachable!()
        }
        fn sync_data(&self) -> io::Result<()> {
            unreachable!()
        }
    }

    #[test]
    fn closing_a_deleted_segment_does_not_block_the_log() {
        for in_background in [false, true] {
            let directory = tempfile::tempdir().unwrap();
            let options = Options {
                segment_bytes: Options::SEGMENT_BYTES_MIN,
                spare_segments: 0,
                use_background_threads: in_background,
                ..Options::default()
            };
            let opened = Log::open_stepped(Arc::new(RealFileSystem), directory.path(), options);
            let ((log, mut stepper), group) = (opened.unwrap(), GroupId(1));
            let entries = (0..10).map(|index| Entry {
                id: LogId::new(1, index),
                payload: vec![0; 3000].into(),
            });
            log.append(group, entries.collect(), Box::new(Result::unwrap))
                .unwrap();
            assert!(stepper.step());
            let (sender, closed) = mpsc::channel();
            let probe = Arc::new(Probe(Arc::clone(&stepper.shared), sender));
            stepper.shared.state.lock().files.insert(1, probe).unwrap();

            log.purge(group, LogId::new(1, 9), Box::new(Result::unwrap))
                .unwrap();
            assert!(stepper.step());

            let (closer, is_unlocked) = closed.recv_timeout(Duration::from_secs(60)).unwrap();
            assert!(is_unlocked);
            assert_eq!(closer != thread::current().id(), in_background);
        }
    }
}
