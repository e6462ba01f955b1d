//! Waits on the local readiness indexes, and asks a partition whenever its index shows a message.

use std::time::Duration;

use squorum_types::PartitionId;
use tokio::time::Instant;

use super::sweep::{Purpose, Sweep};
use super::{Goal, Observations, Outcome, Progress, Step};

/// Delay before a poll tries again after it was woken twice but found no messages. The delay doubles
/// with each further attempt.
///
/// A poll can find no messages because a poll on another node received them first, or because the
/// queue has reached its in-flight limit.
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(super) struct Watch {
    until: Instant,
    /// The partitions to count while waiting.
    count: Vec<PartitionId>,
    backoff: Duration,
    stage: Stage,
}

#[derive(Debug)]
enum Stage {
    Waiting,
    /// Asks the partition that woke the poll.
    Woken(Sweep),
    /// Asks every partition that shows messages, because the poll was not registered while it backed off.
    Rechecking(Sweep),
}

impl Watch {
    pub(super) fn new(until: Instant, count: Vec<PartitionId>) -> Watch {
        Watch {
            until,
            count,
            backoff: Duration::ZERO,
            stage: Stage::Waiting,
        }
    }

    pub(super) fn next(
        &mut self,
        outcome: Outcome,
        order: &[PartitionId],
        goal: Goal,
        seen: &impl Observations,
    ) -> Progress {
        let step = match (&mut self.stage, outcome) {
            (Stage::Woken(sweep) | Stage::Rechecking(sweep), outcome) => {
                sweep.next(outcome, goal, seen)?
            }
            (Stage::Waiting, Outcome::Woken(partition)) => {
                self.stage = Stage::Woken(Sweep::new(Purpose::Woken, vec![partition]));
                return self.next(Outcome::Nothing, order, goal, seen);
            }
            (Stage::Waiting, Outcome::Failed(error)) => return Err(error),
            (Stage::Waiting, _) => None,
        };
        if step.is_some() {
            return Ok(step);
        }
        if let Stage::Woken(_) = self.stage {
            // Keep to the poll's order, because at the in-flight limit most messages are received
            // by this sweep.
            let available = order.iter().copied().filter(|it| seen.is_available(*it));
            self.stage = Stage::Rechecking(Sweep::new(Purpose::Woken, available.collect()));
            let pause = self.backoff;
            self.backoff = (2 * pause).clamp(BACKOFF_MIN, BACKOFF_MAX);
            if pause.is_zero() {
                return self.next(Outcome::Nothing, order, goal, seen);
            }
            return Ok(Some(Step::Sleep(seen.now() + pause)));
        }
        self.stage = Stage::Waiting;
        let may_wait = seen.now() < self.until && !seen.must_end();
        Ok(may_wait.then(|| Step::Wait {
            until: self.until,
            count: self.count.clone(),
        }))
    }
}
