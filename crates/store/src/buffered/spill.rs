//! Commits what the buffer held to the base, one spill after the other.

use std::panic;
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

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

/// Why a spill failed. None follows it.
pub(super) type Failure = Arc<OnceLock<StoreError>>;

#[derive(Debug)]
pub(super) struct Spills {
    under_way: Option<JoinHandle<()>>,
    failure: Failure,
}

impl Spills {
    pub(super) fn new(failure: Failure) -> Spills {
        Spills {
            under_way: None,
            failure,
        }
    }

    /// Returns when the last spill has ended.
    pub(super) fn wait(&mut self) -> Result<(), StoreError> {
        if let Some(Err(panic)) = self.under_way.take().map(JoinHandle::join) {
            let _ = self.failure.set(StoreError::Closed);
            panic::resume_unwind(panic);
        }
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    /// Spills the young layers of the parts. The last spill must have ended.
    pub(super) fn begin<S: Store>(
        &mut self,
        base: &S,
        parts: Vec<Part>,
        on: SpillOn,
    ) -> Result<(), StoreError> {
        let (base, failure) = (base.clone(), Arc::clone(&self.failure));
        let spill = move || {
            if let Err(error) = commit(&base, parts) {
                let _ = failure.set(error);
            }
        };
        // Where no thread can be had, the caller spills.
        if on == SpillOn::OwnThread
            && let Ok(thread) = thread::Builder::new()
                .name("spill".into())
                .spawn(spill.clone())
        {
            self.under_way = Some(thread);
            return Ok(());
        }
        spill();
        self.wait()
    }
}

fn commit<S: Store>(base: &S, parts: Vec<Part>) -> Result<(), StoreError> {
    let rows = parts.iter().map(|part| part.young.len()).sum();
    if rows == 0 {
        return Ok(());
    }
    let mut batch = WriteBatch::with_capacity(rows);
    for part in parts {
        batch.extend(part.young.sorted_writes());
    }
    base.commit(batch)
}
