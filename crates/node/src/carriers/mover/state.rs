//! The in-memory state of a running move task, including its rate limiter.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_meta::QueueKey;
use squorum_proto::queue::{MoveDestination, MoveStep};
use squorum_shares::{PacedJob, RATE_MIN};
use squorum_types::limits::MOVES_PER_SECOND;
use squorum_types::service::{MoveFailure, MoveTask};
use squorum_types::{QueueId, Timestamp};
use tokio::time::Instant;

use super::routes::Destination;

/// If a task is delayed, its rate limiter makes up for at most this much lost time.
const CREDIT_MAX: Duration = Duration::from_secs(1);
/// The background work that one message counts as. At the pacer's lowest rate, a task therefore runs at
/// the highest rate that a client can request.
const COST_BYTES: u64 = RATE_MIN / *MOVES_PER_SECOND.end() as u64;
/// Maximum number of messages in one step. A shard rejects a larger command.
const STEP_MESSAGES_MAX: u64 = 1024;
/// A task moves no more messages while this many are arriving.
const ARRIVING_MAX: u64 = 4 * STEP_MESSAGES_MAX;
/// Messages in transit count as stuck if their number has not changed for this long. They then no
/// longer delay the messages for other destinations.
const STUCK_AFTER: Duration = Duration::from_secs(1);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// A task has stalled if none of its messages has arrived for this long.
const STALL_MIN: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct TaskState {
    /// The number of the task.
    pub(super) task: u64,
    /// Number of messages that the rate limit currently allows the task to move, in thousandths of a
    /// message.
    credit: u64,
    counted_at: Instant,
    /// Paces the task if the client has requested no rate.
    job: PacedJob,
    /// The number of messages in transit, and the time at which it last changed.
    in_transfer: (u64, Instant),
    reported: u64,
    reported_at: Instant,
    /// The next partition in the round-robin distribution of messages.
    next_partition: usize,
    /// Empty until the first step has been proposed.
    partitions: Vec<PartitionState>,
    /// Number of times that the space of the destinations has been divided.
    turns: u64,
    /// The number of moved messages, and the monotonic and wall-clock times at which it last grew.
    progressed: (u64, Instant, Timestamp),
    /// The time of the last step, if that step found the task stalled.
    pub(super) found_stalled_at: Option<Instant>,
    /// The source queues whose redrive policy no longer points to this dead-letter queue. Each
    /// entry maps the queue ID that the shard has recorded to the queue's name.
    pub(super) origins: BTreeMap<QueueId, QueueKey>,
    pub(super) failure: Option<MoveFailure>,
}

#[derive(Clone, Debug, Default)]
struct PartitionState {
    /// Number of messages left to move, or 0 if the partition did not respond to the last step.
    left: u64,
    /// The last known number of messages that have arrived.
    moved: u64,
    /// The position of the search for each destination's messages.
    searches: BTreeMap<u64, MoveDestination>,
    blocked_queue: Option<QueueId>,
    /// The last turn in which this partition had the first claim on the destinations' space.
    turn: u64,
}

impl TaskState {
    pub(crate) fn new(task: &MoveTask, now: Timestamp, job: PacedJob) -> TaskState {
        TaskState {
            task: task.number,
            credit: 0,
            counted_at: Instant::now(),
            job,
            in_transfer: (0, Instant::now()),
            reported: task.moved,
            reported_at: Instant::now(),
            next_partition: 0,
            partitions: Vec::new(),
            turns: 0,
            progressed: (0, Instant::now(), now),
            found_stalled_at: None,
            origins: BTreeMap::new(),
            failure: None,
        }
    }

    /// Records the response of a partition that was asked to move `count` messages.
    pub(super) fn record(&mut self, index: usize, count: u32, step: Option<&MoveStep>) {
        let partition = &mut self.partitions[index];
        let Some(step) = step else {
            // A shard that is recovered can have messages again that a search has already passed.
            partition.searches.clear();
            partition.left = 0;
            return;
        };
        let progress = step.progress.unwrap_or_default();
        let taken = partition.left.saturating_sub(progress.left);
        self.job.charge(taken * COST_BYTES);
        (partition.left, partition.moved) = (progress.left, progress.moved);
        partition.searches = step.destinations.iter().map(|it| (it.queue, *it)).collect();
        if count > 0 || progress.left == 0 {
            partition.blocked_queue = Some(QueueId(step.blocked_queue)).filter(|it| it.0 != 0);
        }
    }

    /// Returns the number of messages that are known to have arrived.
    pub(super) fn moved(&self) -> u64 {
        self.partitions.iter().map(|it| it.moved).sum()
    }

    pub(super) fn blocked_queue(&self) -> Option<QueueId> {
        self.partitions.iter().find_map(|it| it.blocked_queue)
    }

    /// Returns the wall-clock time of the last progress, if the task has stalled since.
    pub(super) fn stalled_since(&mut self, now: Timestamp) -> Option<Timestamp> {
        if self.moved() != self.progressed.0 {
            self.progressed = (self.moved(), Instant::now(), now);
        }
        let (_, at, since) = self.progressed;
        (at.elapsed() >= STALL_MIN).then_some(since)
    }

    pub(super) fn record_in_transfer(&mut self, messages: u64) {
        if messages != self.in_transfer.0 {
            self.in_transfer = (messages, Instant::now());
        }
    }

    /// Returns the number of messages that are about to arrive, and that no destination counts yet.
    pub(super) fn arriving(&self) -> u64 {
        let (messages, changed_at) = self.in_transfer;
        if changed_at.elapsed() < STUCK_AFTER {
            messages
        } else {
            0
        }
    }

    /// Returns `true` if the task is moving messages, and its rate allows more than the last step did.
    pub(super) fn is_behind(&self) -> bool {
        self.credit >= 1_000 && self.arriving() > 0
    }

    /// Returns the number of messages that the rate limit allows in this step.
    pub(super) fn count(&mut self, task: &MoveTask) -> u32 {
        let spare = self.job.bytes_per_second() / COST_BYTES;
        let rate = task.messages_per_second_max.map_or(spare, u64::from);
        let passed = self.counted_at.elapsed().min(CREDIT_MAX);
        self.counted_at = Instant::now();
        self.credit = (self.credit + rate * passed.as_millis() as u64).min(rate * 1_000);
        // Do not move anything in the first step, because we do not know yet how many messages each
        // partition has.
        let count = match self.partitions.is_empty() {
            true => 0,
            false => ARRIVING_MAX.saturating_sub(self.arriving()),
        };
        let count = count.min(STEP_MESSAGES_MAX).min(self.credit / 1_000);
        self.credit -= count * 1_000;
        count as u32
    }

    /// Divides `count` among the partitions in round-robin order. No partition is assigned more
    /// messages than it has left.
    pub(super) fn shares(&mut self, count: u32, partitions: usize) -> Vec<u32> {
        let mut shares = vec![0; partitions];
        self.partitions
            .resize(partitions, PartitionState::default());
        let mut left = Vec::from_iter(self.partitions.iter().map(|it| it.left));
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

    /// Divides the space of each destination evenly among the partitions that have a share, and
    /// returns the destinations for each partition's command.
    ///
    /// Any of the partitions may be the only one with messages for a destination, so the remainder
    /// goes to those that have waited longest for it.
    pub(super) fn divide_space(
        &mut self,
        shares: &[u32],
        destinations: &[Destination],
    ) -> Vec<Vec<MoveDestination>> {
        let mut order = Vec::from_iter((0..shares.len()).filter(|at| shares[*at] > 0));
        order.sort_by_key(|at| self.partitions[*at].turn);
        if let Some(first) = order.first() {
            self.turns += 1;
            self.partitions[*first].turn = self.turns;
        }
        let claims = order.len() as u32;
        let partitions = self.partitions.iter().enumerate();
        let commands = partitions.map(|(at, partition)| {
            let rank = order.iter().position(|it| *it == at);
            let part =
                |space: u32, rank| space / claims + u32::from((rank as u32) < space % claims);
            let parts = destinations.iter().map(|it| MoveDestination {
                queue: it.queue.0,
                space: rank.map_or(0, |rank: usize| part(it.space, rank)),
                ..partition
                    .searches
                    .get(&it.queue.0)
                    .copied()
                    .unwrap_or_default()
            });
            parts.collect()
        });
        commands.collect()
    }

    pub(super) fn report_is_due(&mut self) -> bool {
        let moved = self.moved();
        let due = moved > self.reported && self.reported_at.elapsed() >= REPORT_INTERVAL;
        if due {
            (self.reported, self.reported_at) = (moved, Instant::now());
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use squorum_proto::queue::MoveProgress;
    use squorum_types::Random;
    use squorum_types::service::MoveStatus;

    use super::*;

    fn task() -> MoveTask {
        MoveTask {
            id: [0; 16],
            number: 1,
            destination: None,
            messages_per_second_max: None,
            allowed_destinations: None,
            status: MoveStatus::Running,
            to_move: 0,
            moved: 0,
            started_at: Timestamp(0),
        }
    }

    fn new_state() -> TaskState {
        TaskState::new(&task(), Timestamp(0), PacedJob::fixed(1 << 30))
    }

    /// Lets each partition report that it has moved one message.
    fn set_left(state: &mut TaskState, left: &[u64]) {
        state.shares(0, left.len());
        for (index, &left) in left.iter().enumerate() {
            let step = MoveStep {
                progress: Some(MoveProgress {
                    left,
                    moved: 1,
                    ..MoveProgress::default()
                }),
                ..MoveStep::default()
            };
            state.record(index, 0, Some(&step));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_fast_task_waits_for_arriving_messages_but_not_for_stuck_ones() {
        let mut state = new_state();
        set_left(&mut state, &[1_000_000]);
        let mut counts = Vec::new();
        for (in_transfer, ms) in [(0, 100), (4_000, 100), (5_000, 100), (5_000, 900)] {
            state.record_in_transfer(in_transfer);
            tokio::time::advance(Duration::from_millis(ms)).await;
            counts.push((state.count(&task()), state.is_behind()));
        }
        assert_eq!(
            counts,
            [(1024, false), (96, true), (0, true), (1024, false)]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_task_has_its_requested_rate_or_else_that_of_the_pacer() {
        for (requested, expected) in [(None, 50), (Some(30), 3)] {
            let mut task = task();
            task.messages_per_second_max = requested;
            let mut state = TaskState::new(&task, Timestamp(0), PacedJob::fixed(RATE_MIN));
            set_left(&mut state, &[1_000_000]);
            tokio::time::advance(Duration::from_millis(100)).await;
            assert_eq!(state.count(&task), expected);
        }
    }

    #[test]
    fn a_silent_partition_keeps_its_count_but_gets_no_share() {
        let mut state = new_state();
        set_left(&mut state, &[9, 9]);
        state.record(0, 1, None);
        assert_eq!((state.moved(), state.shares(3, 2)), (2, vec![0, 3]));
    }

    #[test]
    fn the_space_is_never_exceeded_and_reaches_every_partition() {
        for seed in 1..200 {
            let mut random = Random::new(seed);
            let partitions = 1 + random.below(8) as usize;
            let (count, space) = (1 + random.below(12) as u32, 1 + random.below(12) as u32);
            let destination = [Destination {
                queue: QueueId(7),
                name: String::new(),
                space,
                is_available: true,
                is_over_quota: false,
            }];
            let (mut state, mut served) = (new_state(), vec![0; partitions]);
            set_left(&mut state, &vec![100; partitions]);
            for _ in 0..partitions * partitions {
                let shares = state.shares(count, partitions);
                let parts = state.divide_space(&shares, &destination);
                let parts = Vec::from_iter(parts.iter().map(|it| it[0].space));
                assert_eq!(parts.iter().sum::<u32>(), space, "seed {seed}");
                for (at, part) in parts.into_iter().enumerate() {
                    served[at] += part.min(shares[at]);
                }
            }
            assert!(!served.contains(&0), "seed {seed}: {served:?}");
        }
    }

    #[test]
    fn shares_add_up_and_rotate() {
        let mut state = new_state();
        set_left(&mut state, &[9, 9, 9]);
        assert_eq!(state.shares(7, 3), [3, 2, 2]);
        assert_eq!(state.shares(4, 3), [1, 2, 1]);
        assert_eq!(state.shares(2, 3), [1, 0, 1]);
        assert_eq!(state.shares(0, 3), [0, 0, 0]);
        assert_eq!(state.shares(5, 1), [5]);
    }

    #[test]
    fn empty_partitions_get_no_share() {
        let mut state = new_state();
        assert_eq!(state.shares(5, 3), [0, 0, 0]);
        set_left(&mut state, &[0, 14, 0]);
        assert_eq!(state.shares(3, 3), [0, 3, 0]);
        set_left(&mut state, &[1, 14, 0]);
        assert_eq!(state.shares(4, 3), [1, 3, 0]);
        set_left(&mut state, &[1, 1, 0]);
        assert_eq!(state.shares(4, 3), [1, 1, 0]);
    }
}
