//! Runs the background tasks of a node, stops them, and reports their state.
//!
//! A task is an ordinary future, which does not need to know about shutdown. It passes the errors
//! that it survives to [`warn_on_error`] or [`debug_on_error`], which log them and keep the latest
//! one for the status.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use squorum_status::{TaskState, TaskStatus};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

/// A group of tasks that stop together. Clones refer to the same group.
#[derive(Clone, Debug, Default)]
pub struct Tasks {
    stopping: CancellationToken,
    /// Each task holds a receiver until it has ended.
    alive: watch::Sender<()>,
    records: Arc<Mutex<BTreeMap<&'static str, SharedRecord>>>,
}

/// The history of all tasks with one name. Some tasks run once for each shard.
#[derive(Debug, Default)]
struct TaskRecord {
    running: usize,
    errors: u64,
    last_error: Option<(Instant, String)>,
}

type SharedRecord = Arc<Mutex<TaskRecord>>;

tokio::task_local! {
    static CURRENT: SharedRecord;
}

impl Tasks {
    /// Returns a group that stops with this one and appears in its status, but can also be stopped
    /// earlier.
    pub fn child(&self) -> Tasks {
        Tasks {
            stopping: self.stopping.child_token(),
            alive: watch::Sender::default(),
            records: Arc::clone(&self.records),
        }
    }

    /// Starts a task that is cancelled when the group stops.
    pub fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_cancellable(name, Box::pin(task));
    }

    fn spawn_cancellable(&self, name: &'static str, task: BoxFuture<'static, ()>) {
        let task = self.stopping.clone().run_until_cancelled_owned(task);
        self.spawn_graceful(name, async move {
            task.await;
        });
    }

    /// Starts a task that must not be cancelled at an arbitrary point. It has to end by itself once
    /// the group [is stopping](Self::is_stopping).
    pub fn spawn_graceful(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let record = Arc::clone(self.records.lock().entry(name).or_default());
        let alive = self.alive.subscribe();
        record.lock().running += 1;
        tokio::spawn(async move {
            CURRENT.scope(Arc::clone(&record), task).await;
            record.lock().running -= 1;
            drop(alive);
        });
    }

    pub fn is_stopping(&self) -> bool {
        self.stopping.is_cancelled()
    }

    /// Returns a future that completes when the group begins to stop.
    pub fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        self.stopping.clone().cancelled_owned()
    }

    /// Runs `step`, but returns `None` as soon as the group begins to stop.
    pub async fn unless_stopping<T>(&self, step: impl Future<Output = T>) -> Option<T> {
        self.stopping.run_until_cancelled(step).await
    }

    /// Stops the group, and waits until its own tasks have ended.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.alive.closed().await;
    }

    /// Returns a guard that stops the group when it is dropped.
    pub fn stop_on_drop(&self) -> DropGuard {
        self.stopping.clone().drop_guard()
    }

    /// Returns the state of every task that has been started, ordered by name.
    pub fn status(&self) -> Vec<TaskStatus> {
        let status = |(name, record): (&&str, &Arc<Mutex<TaskRecord>>)| {
            let record = record.lock();
            let last_error = record.last_error.as_ref();
            TaskStatus {
                name: (*name).to_owned(),
                state: match record.running {
                    0 => TaskState::Finished,
                    _ => TaskState::Running,
                },
                errors: record.errors,
                last_error: last_error.map(|(_, text)| text.clone()),
                last_error_age_ms: last_error.map(|(at, _)| at.elapsed().as_millis() as u64),
            }
        };
        self.records.lock().iter().map(status).collect()
    }
}

/// Records an error of the current task, and logs it as a warning. `what` describes the failure, as
/// in "could not delete a replica".
pub fn warn_on_error<T>(what: impl Display, result: Result<T, impl Display>) -> Option<T> {
    let report = |error| {
        tracing::warn!(%error, "{what}");
        record_error(&what, &error);
    };
    result.map_err(report).ok()
}

/// Like [`warn_on_error`], but for an error that is normal during an election or an outage.
pub fn debug_on_error<T>(what: impl Display, result: Result<T, impl Display>) -> Option<T> {
    let report = |error| {
        tracing::debug!(%error, "{what}");
        record_error(&what, &error);
    };
    result.map_err(report).ok()
}

/// Records an error of the current task without logging it. This does nothing outside a task.
pub fn record_error(what: &dyn Display, error: &dyn Display) {
    let _ = CURRENT.try_with(|record| {
        let mut record = record.lock();
        record.errors += 1;
        record.last_error = Some((Instant::now(), format!("{what}: {error}")));
    });
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn states(tasks: &Tasks) -> Vec<TaskState> {
        tasks.status().iter().map(|task| task.state).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn stop_cancels_ordinary_tasks_and_waits_for_graceful_ones() {
        let (tasks, start) = (Tasks::default(), Instant::now());
        let stopping = tasks.stopping();
        tasks.spawn("endless", pending());
        tasks.spawn_graceful("graceful", async {
            stopping.await;
            sleep(SECOND).await;
        });
        sleep(SECOND).await;
        assert_eq!(states(&tasks), [TaskState::Running; 2]);
        tasks.stop().await;
        assert_eq!(start.elapsed(), 2 * SECOND);
        assert_eq!(states(&tasks), [TaskState::Finished; 2]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_child_stops_alone_or_with_its_parent() {
        let node = Tasks::default();
        let (first, second) = (node.child(), node.child());
        first.spawn("relay", pending());
        second.spawn("relay", pending());
        first.stop().await;
        assert_eq!(states(&node), [TaskState::Running]);
        drop(node.stop_on_drop());
        sleep(SECOND).await;
        assert_eq!(states(&node), [TaskState::Finished]);
    }

    #[tokio::test(start_paused = true)]
    async fn each_task_keeps_its_own_last_error() {
        let tasks = Tasks::default();
        tasks.spawn("failing", async {
            warn_on_error("could not read", Err::<(), _>("first"));
            debug_on_error("could not write", Err::<(), _>("second"));
        });
        tasks.spawn("working", async {
            assert_eq!(warn_on_error("could not read", Ok::<_, &str>(7)), Some(7));
        });
        sleep(SECOND).await;
        let [failing, working] = &tasks.status()[..] else {
            panic!("expected two tasks");
        };
        let last_error = failing.last_error.as_deref();
        assert_eq!(last_error, Some("could not write: second"));
        assert_eq!((failing.errors, failing.last_error_age_ms), (2, Some(1000)));
        assert_eq!((working.errors, &working.last_error), (0, &None));
    }
}
