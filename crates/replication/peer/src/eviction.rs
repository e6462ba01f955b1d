//! Closes connections from non-members when the peer port reaches its connection limit, so that
//! they cannot lock out members.

use std::collections::VecDeque;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep_until};

/// Minimum age of a connection before it can be evicted.
const GRACE: Duration = Duration::from_millis(250);

/// The tasks of connections that may be evicted, oldest first.
#[derive(Debug)]
pub(crate) struct EvictionQueue {
    tasks: VecDeque<Candidate>,
    tasks_max: usize,
}

#[derive(Debug)]
struct Candidate {
    task: AbortHandle,
    accepted_at: Instant,
    is_member: Arc<AtomicBool>,
}

impl Candidate {
    fn is_evictable(&self) -> bool {
        !self.task.is_finished() && !self.is_member.load(Ordering::Relaxed)
    }
}

impl EvictionQueue {
    /// Creates an empty queue for a server that runs at most `tasks_max` connection tasks
    /// concurrently.
    pub(crate) fn new(tasks_max: usize) -> EvictionQueue {
        let tasks = VecDeque::new();
        EvictionQueue { tasks, tasks_max }
    }

    /// Adds a task, which can be evicted until `is_member` is set.
    pub(crate) fn push(&mut self, task: AbortHandle, is_member: Arc<AtomicBool>) {
        if self.tasks.len() >= self.tasks_max.saturating_mul(2) {
            self.tasks.retain(Candidate::is_evictable);
        }
        self.tasks.push_back(Candidate {
            task,
            accepted_at: Instant::now(),
            is_member,
        });
    }

    /// Waits until the oldest evictable task is past its grace period, and then aborts that task.
    ///
    /// The returned future never completes, even after the task has been aborted. The caller is
    /// expected to drop the future as soon as any task exits.
    pub(crate) async fn evict_oldest(&mut self) {
        while let Some(oldest) = self.tasks.front() {
            let due = oldest.accepted_at + GRACE;
            if !oldest.is_evictable() {
                self.tasks.pop_front();
            } else if Instant::now() < due {
                sleep_until(due).await;
            } else {
                oldest.task.abort();
                break;
            }
        }
        pending().await
    }
}
