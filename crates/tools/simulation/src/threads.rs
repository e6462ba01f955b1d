//! A run with a second thread cannot be replayed: the kernel schedules it, and no seed does.

use std::thread;

use crate::oracle::{Rule, Violation};

/// A violation if this process has ever had a second thread. Call it once: it starts one itself.
///
/// Under the simulated clock tokio's threads end as soon as they are idle, so none would be left to
/// count. But the standard library numbers all threads: the next one tells how many there were.
pub fn violation() -> Option<Violation> {
    let next = thread::spawn(|| ()).thread().id();
    let text = "a node started a thread in spite of `ApplyOn::Caller`; a debugger finds it at `pthread_create`";
    (format!("{next:?}") != "ThreadId(2)").then(|| Violation::new(Rule::Threads, text))
}
