//! Writes the contents of the buffer to the base store. Each such write is called a *spill*, and
//! only one spill runs at a time.

use std::panic;
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

use parking_lot::Mutex;

use super::part::Part;
use crate::{Store, StoreError, WriteBatch};

/// Selects the thread that writes a full buffer to the base store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SpillOn {
    /// A background thread writes the buffer. Commits can continue until the buffer fills up again.
    OwnThread,
    /// The thread whose commit filled the buffer also writes it. Simulations use this mode because
    /// they must not depend on thread scheduling.
    Caller,
}

/// Errors that occurred while writing the buffer to the base store.
#[derive(Debug, Default)]
pub(super) struct Failures {
    /// An unrecoverable error. Once it is set, no further spills are attempted.
    pub(super) fatal: OnceLock<StoreError>,
    /// The error of a spill that failed because the disk was full. It is cleared when the retry
    /// succeeds.
    pub(super) no_space: Mutex<Option<StoreError>>,
}

/// Buffered writes that could not be committed to the base store because the disk was full, and
/// that must be retried.
type Postponed = Option<Vec<Part>>;

#[derive(Debug)]
pub(super) struct Spills {
    pending: Option<JoinHandle<Postponed>>,
    postponed: Postponed,
    /// The buffer size at which we next try to write to the base store, after a write has been
    /// postponed because the disk was full.
    pub(super) retry_at_bytes: usize,
    failures: Arc<Failures>,
}

impl Spills {
    pub(super) fn new(failures: Arc<Failures>) -> Spills {
        Spills {
            pending: None,
            postponed: None,
            retry_at_bytes: 0,
            failures,
        }
    }

    /// Waits for the previous write to the base store to finish. If that write failed because the
    /// disk was full, it is retried once.
    pub(super) fn finish<S: Store>(&mut self, base: &S) -> Result<(), StoreError> {
        match self.pending.take().map(JoinHandle::join) {
            Some(Ok(postponed)) => self.postponed = postponed,
            Some(Err(panic)) => {
                let _ = self.failures.fatal.set(StoreError::Closed);
                panic::resume_unwind(panic);
            }
            None => {}
        }
        if let Some(parts) = self.postponed.take() {
            self.postponed = commit(base, parts, &self.failures);
        }
        self.result()
    }

    /// Starts writing the active layers of `parts` to the base store. The caller must make sure
    /// that the previous write has succeeded.
    pub(super) fn begin<S: Store>(
        &mut self,
        base: &S,
        parts: Vec<Part>,
        on: SpillOn,
    ) -> Result<(), StoreError> {
        self.retry_at_bytes = 0;
        let (base, failures) = (base.clone(), Arc::clone(&self.failures));
        let spill = move || commit(&base, parts, &failures);
        // If a thread cannot be spawned, fall back to spilling on the current thread.
        if on == SpillOn::OwnThread
            && let Ok(thread) = thread::Builder::new()
                .name("spill".into())
                .spawn(spill.clone())
        {
            self.pending = Some(thread);
            return Ok(());
        }
        self.postponed = spill();
        self.result()
    }

    fn result(&self) -> Result<(), StoreError> {
        self.failures.current().map_or(Ok(()), Err)
    }
}

impl Failures {
    pub(super) fn current(&self) -> Option<StoreError> {
        let fatal = self.fatal.get().cloned();
        fatal.or_else(|| self.no_space.lock().clone())
    }
}

/// Commits the active layers of `parts` to `base`. If the disk is full, returns the parts so that
/// the commit can be retried.
fn commit<S: Store>(base: &S, parts: Vec<Part>, failures: &Failures) -> Postponed {
    let rows = parts.iter().map(|part| part.active.len()).sum();
    if rows == 0 {
        return None;
    }
    let mut batch = WriteBatch::with_capacity(rows);
    for part in &parts {
        batch.extend(part.active.sorted_writes());
    }
    // Drop our references to the layers from the previous spill. We don't need them for this
    // commit, so their memory can be freed now.
    let active = parts.into_iter().map(|part| Part {
        active: part.active,
        ..Part::default()
    });
    let parts = active.collect();
    match base.commit(batch) {
        Ok(()) => *failures.no_space.lock() = None,
        Err(error @ StoreError::NoSpace(_)) => {
            *failures.no_space.lock() = Some(error);
            return Some(parts);
        }
        Err(error) => {
            let _ = failures.fatal.set(error);
        }
    }
    None
}
