//! Commits what the buffer held to the base, one spill after the other.

use std::panic;
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

use parking_lot::Mutex;

use super::part::Part;
use crate::{Store, StoreError, WriteBatch};

/// Where a full buffer is spilled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SpillOn {
    /// A thread of its own. Commits go on until the buffer is full again.
    OwnThread,
    /// The thread whose commit filled it: for simulations, which must not depend on what threads do.
    Caller,
}

/// The errors of spills.
#[derive(Debug, Default)]
pub(super) struct Failures {
    /// No spill follows this one.
    pub(super) fatal: OnceLock<StoreError>,
    /// Set until the last spill, which found the disk full, has been repeated successfully.
    pub(super) no_space: Mutex<Option<StoreError>>,
}

/// The parts of a spill that found the disk full.
type Postponed = Option<Vec<Part>>;

#[derive(Debug)]
pub(super) struct Spills {
    pending: Option<JoinHandle<Postponed>>,
    postponed: Postponed,
    /// Commits do not repeat a postponed spill until the buffer has grown to this size.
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

    /// Waits until the last spill has ended, and repeats it once if it found the disk full.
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

    /// Spills the young layers of the parts. The last spill must have succeeded.
    pub(super) fn begin<S: Store>(
        &mut self,
        base: &S,
        parts: Vec<Part>,
        on: SpillOn,
    ) -> Result<(), StoreError> {
        self.retry_at_bytes = 0;
        let (base, failures) = (base.clone(), Arc::clone(&self.failures));
        let spill = move || commit(&base, parts, &failures);
        // Where no thread can be had, the caller spills.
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

/// Returns the parts if the disk was full.
fn commit<S: Store>(base: &S, parts: Vec<Part>, failures: &Failures) -> Postponed {
    let rows = parts.iter().map(|part| part.young.len()).sum();
    if rows == 0 {
        return None;
    }
    let mut batch = WriteBatch::with_capacity(rows);
    for part in &parts {
        batch.extend(part.young.sorted_writes());
    }
    // The layers that were spilled before these are not needed during the commit.
    let young = parts.into_iter().map(|part| Part {
        young: part.young,
        ..Part::default()
    });
    let parts = young.collect();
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
