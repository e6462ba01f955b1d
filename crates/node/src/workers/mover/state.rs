//! The in-memory state of a running move task, including its rate limiter.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_meta::QueueKey;
use squorum_types::QueueId;
use squorum_types::limits::MOVES_PER_SECOND;
use squorum_types::service::{MoveFailure, MoveTask};
use tokio::time::Instant;

/// If a task is delayed, its rate limiter makes up for at most this much lost time.
const CREDIT_MAX: Duration = Duration::from_secs(1);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct TaskState {
    /// How many messages the rate limit currently allows the task to move, measured in thousandths
    /// of a message.
    credit: u64,
    counted_at: Instant,
    reported: u64,
    reported_at: Instant,
    /// The next partition in the round-robin distribution of messages.
    next_partition: usize,
    /// Number of messages left to move in each partition. Empty until the partitions have reported.
    left: Vec<u64>,
    /// The source queues whose redrive policy no longer points to this dead-letter queue. Each
    /// entry maps the queue ID that the shard has recorded to the queue's name.
    pub(super) origins: BTreeMap<QueueId, QueueKey>,
    pub(super) failure: Option<MoveFailure>,
}

impl Default for TaskState {
    fn default() -> Self {
        TaskState {
            credit: 0,
            counted_at: Instant::now(),
            reported: 0,
            reported_at: Instant::now(),
            next_partition: 0,
            left: Vec::new(),
            origins: BTreeMap::new(),
            failure: None,
        }
    }
}

impl TaskState {
    /// Records the number of messages left to move in each partition, in partition order.
    pub(super) fn set_left(&mut self, left: impl Iterator<Item = u64>) {
        self.left = left.collect();
    }

    /// Returns the number of messages that the rate limit allows in this step.
    pub(super) fn count(&mut self, task: &MoveTask) -> u32 {
        let rate = task.messages_per_second_max;
        let rate = u64::from(rate.unwrap_or(*MOVES_PER_SECOND.end() as u32));
        let passed = self.counted_at.elapsed().min(CREDIT_MAX);
        self.counted_at = Instant::now();
        self.credit = (self.credit + rate * passed.as_millis() as u64).min(rate * 1_000);
        // Do not move anything in the first step, because we do not know yet how many messages each
        // partition has.
        let count = match self.left.is_empty() {
            true => 0,
            false => self.credit / 1_000,
        };
        self.credit -= count * 1_000;
        count as u32
    }

    /// Divides `count` among the partitions in round-robin order. No partition is assigned more
    /// messages than it has left.
    pub(super) fn shares(&mut self, count: u32, partitions: usize) -> Vec<u32> {
        let mut shares = vec![0; partitions];
        let mut left = self.left.clone();
        left.resize(partitions, 0);
        for _ in 0..count {
            let mut round_robin =
                (0..partitions).map(|step| (self.next_partition + step) % partitions);
            let Some(at) = round_robin.find(|at| left[*at] > 0) else {
                break;
            };
            left[at] -= 1;
            shares[at] += 1;
            self.next_partition = (at + 1) % partitions;
        }
        shares
    }

    pub(super) fn report_is_due(&mut self, moved: u64) -> bool {
        let due = moved != self.reported && self.reported_at.elapsed() >= REPORT_INTERVAL;
        if due {
            (self.reported, self.reported_at) = (moved, Instant::now());
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_add_up_and_rotate() {
        let mut state = TaskState::default();
        state.set_left([9, 9, 9].into_iter());
        assert_eq!(state.shares(7, 3), [3, 2, 2]);
        assert_eq!(state.shares(4, 3), [1, 2, 1]);
        assert_eq!(state.shares(2, 3), [1, 0, 1]);
        assert_eq!(state.shares(0, 3), [0, 0, 0]);
        assert_eq!(state.shares(5, 1), [5]);
    }

    #[test]
    fn empty_partitions_get_no_share() {
        let mut state = TaskState::default();
        assert_eq!(state.shares(5, 3), [0, 0, 0]);
        state.set_left([0, 14, 0].into_iter());
        assert_eq!(state.shares(3, 3), [0, 3, 0]);
        state.set_left([1, 14, 0].into_iter());
        assert_eq!(state.shares(4, 3), [1, 3, 0]);
        state.set_left([1, 1, 0].into_iter());
        assert_eq!(state.shares(4, 3), [1, 1, 0]);
    }
}
