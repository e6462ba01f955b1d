//! Detects extra threads. A run with more than one thread cannot be replayed, because the seed does
//! not control kernel scheduling.

use std::thread;

use crate::oracle::{Rule, Violation};

/// Returns a violation if this process has ever started a second thread. Call this only once,
/// because it starts a thread itself.
///
/// Counting live threads would not work, since under the simulated clock Tokio's threads exit as
/// soon as they are idle. However, the standard library assigns thread IDs sequentially, so the ID
/// of a new thread reveals how many came before it.
pub fn violation() -> Option<Violation> {
    let next = thread::spawn(|| ()).thread().id();
    let text = "a node started a thread despite `ApplyOn::Caller`; set a breakpoint on \
         `pthread_create` to find it";
    (format!("{next:?}") != "ThreadId(2)").then(|| Violation::new(Rule::Threads, text))
}
