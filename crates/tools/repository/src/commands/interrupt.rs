//! Turns Ctrl-C and SIGTERM into an error, so that a command releases its lock, its snapshot and its
//! temporary files.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use squorum_client::output::complain;
use squorum_types::GroupId;
use tokio::signal::unix::{SignalKind, signal};

use crate::{Capture, ChunkPage, RepositoryError, Source};

/// The process exits without cleaning up if the command has not ended this long after a signal.
const GRACE_PERIOD: Duration = Duration::from_secs(10);

pub(super) struct Interrupt(Arc<AtomicBool>);

impl Interrupt {
    /// Handles the signals for the rest of the process's life. A second signal ends it at once.
    pub(super) fn listen() -> io::Result<Interrupt> {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_all().build()?;
        let (mut interrupt, mut terminate) = {
            let _context = runtime.enter();
            (
                signal(SignalKind::interrupt())?,
                signal(SignalKind::terminate())?,
            )
        };
        let is_set = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_set);
        let watch = async move {
            let mut next_signal = async || {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
            };
            next_signal().await;
            flag.store(true, Ordering::Relaxed);
            complain("Stopping. Press Ctrl-C again to exit without cleaning up.");
            let _ = tokio::time::timeout(GRACE_PERIOD, next_signal()).await;
            std::process::exit(1)
        };
        std::thread::Builder::new().spawn(move || runtime.block_on(watch))?;
        Ok(Interrupt(is_set))
    }

    pub(super) fn check(&self) -> Result<(), RepositoryError> {
        match self.0.load(Ordering::Relaxed) {
            true => Err(RepositoryError::other("the command was interrupted")),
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

impl Source for Guarded<'_> {
    fn capture(&mut self) -> Result<Capture, RepositoryError> {
        self.interrupt.check()?;
        self.source.capture()
    }

    fn list(&mut self, group: GroupId, start: &Bytes) -> Result<ChunkPage, RepositoryError> {
        self.interrupt.check()?;
        self.source.list(group, start)
    }

    fn read(&mut self, group: GroupId, start: &Bytes) -> Result<Bytes, RepositoryError> {
        self.interrupt.check()?;
        self.source.read(group, start)
    }
}
