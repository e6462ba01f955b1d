//! Writes the contents of the buffer to the base store. Each such write is called a *spill*, and
//! only one spill runs at a time.

use std::panic;
use std::sync::atomic::{AtomicUsize, Ordering};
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

/// The state of the latest spill, which can be read without waiting for it.
#[derive(Debug, Default)]
pub(super) struct SpillStatus {
    /// An unrecoverable error. Once it is set, no further spills are attempted.
    pub(super) fatal: OnceLock<StoreError>,
    /// The error of a spill that failed because the disk was full. It is cleared when a later spill
    /// succeeds.
    no_space: Mutex<Option<StoreError>>,
    /// The size of the spill, or zero once it has succeeded.
    pub(super) bytes: AtomicUsize,
}

impl SpillStatus {
    pub(super) fn failure(&self) -> Option<StoreError> {
        let fatal = self.fatal.get().cloned();
        fatal.or_else(|| self.no_space.lock().clone())
    }
}

#[derive(Debug)]
pub(super) struct Spills {
    pending: Option<JoinHandle<()>>,
    status: Arc<SpillStatus>,
}

impl Spills {
    pub(super) fn new(status: Arc<SpillStatus>) -> Spills {
        Spills {
            pending: None,
            status,
        }
    }

    /// Waits for the previous spill to finish. Returns `true` if it was postponed because the disk
    /// was full, in which case the next spill must include its writes.
    pub(super) fn finish(&mut self) -> Result<bool, StoreError> {
        if let Some(Err(panic)) = self.pending.take().map(JoinHandle::join) {
            let _ = self.status.fatal.set(StoreError::Closed);
            panic::resume_unwind(panic);
        }
        match self.status.failure() {
            None => Ok(false),
            Some(StoreError::NoSpace(_)) => Ok(true),
            Some(error) => Err(error),
        }
    }

    /// Starts writing the active layers of `parts` to the base store.
    pub(super) fn begin<S: Store>(
        &mut self,
        base: &S,
        parts: Vec<Part>,
        on: SpillOn,
    ) -> Result<(), StoreError> {
        let (base, status) = (base.clone(), Arc::clone(&self.status));
        let spill = move || commit(&base, parts, &status);
        // If a thread cannot be spawned, fall back to spilling on the current thread.
        if on == SpillOn::OwnThread
            && let Ok(thread) = thread::Builder::new()
                .name("spill".into())
                .spawn(spill.clone())
        {
            self.pending = Some(thread);
            return Ok(());
        }
        spill();
        self.status.failure().map_or(Ok(()), Err)
    }
}

/// Commits the active layers of `parts` to `base`, and records the result in `status`.
fn commit<S: Store>(base: &S, parts: Vec<Part>, status: &SpillStatus) {
    let rows = parts.iter().map(|part| part.active.len()).sum();
    let mut batch = WriteBatch::with_capacity(rows);
    // Consuming the parts frees the layers of the previous spill before the commit starts.
    for part in parts {
        batch.extend(part.active.sorted_writes());
    }
    let committed = if rows == 0 {
        Ok(())
    } else {
        base.commit(batch)
    };
    match committed {
        Ok(()) => {
            *status.no_space.lock() = None;
            status.bytes.store(0, Ordering::Relaxed);
        }
        Err(error @ StoreError::NoSpace(_)) => *status.no_space.lock() = Some(error),
        Err(error) => {
            let _ = status.fatal.set(error);
        }
    }
}
