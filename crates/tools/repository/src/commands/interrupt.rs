//! Turns Ctrl-C and SIGTERM into an error, so that a command releases its lock, its snapshot and its
//! temporary files.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use squorum_client::output::{complain, report_error};
use squorum_types::GroupId;
use tokio::signal::unix::{SignalKind, signal};

use crate::{Capture, ChunkPage, RepositoryError, Source};

/// The process exits without cleaning up if the command has not ended this long after a signal.
const GRACE_PERIOD: Duration = Duration::from_secs(10);
const INTERRUPTED: &str = "the command was interrupted";
pub(super) const NO_BACKUP: &str = "no backup was recorded, so start it again to create one";

#[derive(Default)]
struct State {
    is_set: AtomicBool,
    is_deferred: AtomicBool,
}

pub(super) struct Interrupt(Arc<State>);

impl Interrupt {
    /// Handles the signals for the rest of the process's life. Until [`defer`](Self::defer) is called,
    /// a signal ends the process with `advice`.
    pub(super) fn listen(advice: &'static str) -> io::Result<Interrupt> {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_all().build()?;
        let (mut interrupt, mut terminate) = {
            let _context = runtime.enter();
            (
                signal(SignalKind::interrupt())?,
                signal(SignalKind::terminate())?,
            )
        };
        let shared = Arc::new(State::default());
        let state = Arc::clone(&shared);
        let watch = async move {
            let mut next_signal = async || {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
            };
            next_signal().await;
            state.is_set.store(true, Ordering::SeqCst);
            if state.is_deferred.load(Ordering::SeqCst) {
                complain("Stopping. Press Ctrl-C again to exit without cleaning up.");
                let _ = tokio::time::timeout(GRACE_PERIOD, next_signal()).await;
            } else {
                report_error(format!("{INTERRUPTED}; {advice}"));
            }
            std::process::exit(1)
        };
        std::thread::Builder::new().spawn(move || runtime.block_on(watch))?;
        Ok(Interrupt(shared))
    }

    /// Makes the first signal fail [`check`](Self::check) instead. A second one ends the process.
    pub(super) fn defer(self) -> Result<Interrupt, RepositoryError> {
        self.0.is_deferred.store(true, Ordering::SeqCst);
        self.check().map(|()| self)
    }

    pub(super) fn check(&self) -> Result<(), RepositoryError> {
        match self.0.is_set.load(Ordering::SeqCst) {
            true => Err(RepositoryError::other(INTERRUPTED)),
            false => Ok(()),
        }
    }

    /// Returns a source that fails once a signal has arrived.
    pub(super) fn guard<'a>(&'a self, source: &'a mut dyn Source) -> impl Source + 'a {
        Guarded {
            interrupt: self,
            source,
        }
    }
}

struct Guarded<'a> {
    interrupt: &'a Interrupt,
    source: &'a mut dyn Source,
}

impl Guarded<'_> {
    fn check(&self) -> Result<(), RepositoryError> {
        let explain = |error| RepositoryError::other(format!("{error}; {NO_BACKUP}"));
        self.interrupt.check().map_err(explain)
    }
}

impl Source for Guarded<'_> {
    fn capture(&mut self) -> Result<Capture, RepositoryError> {
        self.check()?;
        self.source.capture()
    }

    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError> {
        self.check()?;
        self.source.list(group, start)
    }

    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError> {
        self.check()?;
        self.source.read(group, start)
    }
}
