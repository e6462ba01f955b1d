use std::sync::mpsc::SyncSender;

use openraft::storage::ApplyResponder;
use parking_lot::Mutex;
use squorum_store::StoreError;
use tokio::sync::oneshot;

use crate::raft_types::{RaftEntry, TypeConfig};
use crate::snapshot::{SnapshotData, SnapshotError};

/// A committed entry, along with a responder if a local proposer is waiting for the outcome.
pub(crate) type Committed = (RaftEntry, Option<ApplyResponder<TypeConfig>>);

/// A type-erased [`Applier`](super::Applier) that executes the jobs of one group.
pub(crate) trait Worker: Send {
    /// Executes a job and sends its result. Returns `false` if the job failed, after which the
    /// worker must not be used again.
    fn work(&mut self, job: Job) -> bool;
}

/// The executor for a group's jobs.
pub(crate) enum Jobs {
    /// Runs jobs on the group's apply thread. Submitting never blocks, because the queue holds one
    /// job and at most one job is pending at a time.
    Thread(SyncSender<Job>),
    /// Runs jobs on the thread that submits them. The `_ended` sender is dropped together with the
    /// worker, so its receiver can tell when the worker has stopped.
    Inline {
        worker: Mutex<Option<Box<dyn Worker>>>,
        _ended: oneshot::Sender<()>,
    },
}

impl Jobs {
    /// Submits a job. If the worker has stopped, the job is dropped without a result.
    pub(crate) fn submit(&self, job: Job) {
        match self {
            Jobs::Thread(queue) => {
                let _ = queue.send(job);
            }
            Jobs::Inline { worker, .. } => {
                let mut worker = worker.lock();
                if worker.as_mut().is_some_and(|worker| !worker.work(job)) {
                    *worker = None;
                }
            }
        }
    }
}

/// A unit of work for the applier. Jobs are executed sequentially.
pub(crate) enum Job {
    Apply {
        batch: Vec<Committed>,
        done: oneshot::Sender<Result<(), StoreError>>,
    },
    Install {
        snapshot: SnapshotData,
        done: oneshot::Sender<Result<(), SnapshotError>>,
    },
}
