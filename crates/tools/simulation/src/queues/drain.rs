//! Watches the clients drain the queues at the end of a run.

use std::sync::atomic::Ordering;

use super::Shared;
use crate::oracle::{self, Rule, Violation};
use crate::trace::event;

/// At the end of a run, the clients drain the queues. We consider them stuck if they make no
/// progress for this long plus the longest visibility timeout.
const DELIVERY_MS_MAX: u64 = 10_000;
/// The maximum total time for draining the queues, as a multiple of the time that is allowed
/// without any progress.
const DRAIN_LIMITS_MAX: u64 = 5;
/// Time for which the queues must stay empty before they are considered drained.
const EMPTY_MS: u64 = 2_000;
const DRAINED_INTERVAL_MS: u64 = 100;

/// The progress of draining the queues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Drain {
    since_ms: u64,
    /// The smallest backlog that we have seen so far. `stuck_since_ms` is the time at which this
    /// value last decreased.
    left: usize,
    stuck_since_ms: u64,
    empty_since_ms: Option<u64>,
}

impl Drain {
    pub(super) fn begin(now_ms: u64) -> Drain {
        Drain {
            since_ms: now_ms,
            left: usize::MAX,
            stuck_since_ms: now_ms,
            empty_since_ms: None,
        }
    }

    /// Checks the progress, and returns `true` once the queues are drained.
    pub(super) fn step(&mut self, shared: &Shared, now_ms: u64) -> Result<bool, Violation> {
        if !now_ms.is_multiple_of(DRAINED_INTERVAL_MS) {
            return Ok(false);
        }
        let left = undelivered(shared);
        let is_empty = left.is_empty() && shared.is_sent.load(Ordering::Relaxed);
        let limit_ms = DELIVERY_MS_MAX + shared.plan.visibility_timeout_ms_max();
        self.observe(left.len(), is_empty, now_ms);
        if self.is_stuck(now_ms, limit_ms) {
            let text = format!(
                "{} ms after all faults were healed, {}",
                now_ms - self.since_ms,
                describe(&left)
            );
            return Err(Violation::new(Rule::Liveness, text));
        }
        let is_drained = self
            .empty_since_ms
            .is_some_and(|at_ms| now_ms > at_ms + EMPTY_MS);
        if is_drained {
            event!(shared.trace, now_ms, "the queues are empty");
            shared.is_drained.store(true, Ordering::Relaxed);
        }
        Ok(is_drained)
    }

    fn observe(&mut self, left: usize, is_empty: bool, now_ms: u64) {
        if left < self.left {
            (self.left, self.stuck_since_ms) = (left, now_ms);
        }
        self.empty_since_ms = is_empty.then(|| self.empty_since_ms.unwrap_or(now_ms));
    }

    /// Returns `true` if draining has stalled or is taking too long overall. Slow clients need time
    /// to clear the backlog, but they must make steady progress.
    fn is_stuck(&self, now_ms: u64, limit_ms: u64) -> bool {
        let is_stuck = now_ms > self.stuck_since_ms + limit_ms;
        let is_endless = now_ms > self.since_ms + DRAIN_LIMITS_MAX * limit_ms;
        self.empty_since_ms.is_none() && (is_stuck || is_endless)
    }
}

/// Returns the queue and tag of every message that is known to exist and has not been deleted.
fn undelivered(shared: &Shared) -> Vec<(usize, u64)> {
    let history = shared.recorder.lock();
    let messages = history.messages();
    let left = messages.iter().filter(|(_, message)| {
        message.existed_ms().is_some() && message.may_be_deleted_ms().is_none()
    });
    let missing = oracle::topics::missing_copies(&history, &messages);
    let left = left.map(|(key, _)| *key).chain(missing);
    left.map(|(queue, tag)| (queue, tag.0)).collect()
}

fn describe(left: &[(usize, u64)]) -> String {
    if left.is_empty() {
        return "some nodes still do not accept messages for every queue".to_owned();
    }
    let shown = &left[..left.len().min(8)];
    format!("{} messages have not been delivered: {shown:?}", left.len())
}
