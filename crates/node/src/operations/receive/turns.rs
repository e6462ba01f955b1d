//! Gives the partitions of a queue turns to be polled first, so that none of them starves.
//!
//! The polls of a queue on one node are divided into *blocks* of [`BLOCK_POLLS`]. The blocks belong
//! to the partitions in rotation, and one block for each partition makes a *round*. One poll in each
//! block is *fair*, which means that it does not prefer the partitions that this node leads.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::{Entropy, QueueId, Random};
use tokio::time::Instant;

const BLOCK_POLLS: u64 = 4;
/// A partition that only has messages from noisy tenants gets its turn in one of this many rounds.
const NOISY_ROUNDS: u64 = 4;
/// Minimum time between the rounds that verify the partitions that appear to be empty.
const VERIFY_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of queues whose polls are counted.
const QUEUES_MAX: usize = 64 * 1024;

/// The place of one poll in the rotation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Turn {
    /// The index of the partition that the poll's block belongs to.
    pub(super) partition: u16,
    pub(super) is_fair: bool,
    /// Whether that partition comes first even if it only has messages from noisy tenants.
    pub(super) admits_noisy: bool,
    /// Whether to query that partition's leader even if the partition appears to be empty.
    pub(super) verifies_empty: bool,
}

/// Counts the polls of each queue separately. With a shared counter, a client that polls several
/// queues in a fixed order could spend all fair polls on the same queue.
#[derive(Debug, Default)]
pub(in crate::operations) struct Turns(Mutex<BTreeMap<QueueId, Rotation>>);

impl Turns {
    pub(super) fn take(&self, queue: QueueId, partitions: u16, entropy: &dyn Entropy) -> Turn {
        if partitions <= 1 {
            return Turn::default();
        }
        let (mut queues, now) = (self.0.lock(), Instant::now());
        if queues.len() >= QUEUES_MAX && !queues.contains_key(&queue) {
            // Queue IDs increase, so the lowest one is the most likely to have been deleted.
            queues.pop_first();
        }
        // Start at a random position, so that a queue whose count keeps being evicted does not keep
        // starting with the same partition.
        let start = || Rotation::new(entropy.next_u64() >> 32, now);
        let rotation = queues.entry(queue).or_insert_with(start);
        rotation.advance(partitions, now)
    }
}

#[derive(Debug)]
struct Rotation {
    polls: u64,
    /// The first block after the latest round of verification.
    verified_until: u64,
    /// The earliest time at which the next round of verification may begin.
    verify_at: Instant,
}

impl Rotation {
    fn new(polls: u64, now: Instant) -> Rotation {
        Rotation {
            polls,
            verified_until: 0,
            verify_at: now,
        }
    }

    fn advance(&mut self, partitions: u16, now: Instant) -> Turn {
        let (block, position) = (self.polls / BLOCK_POLLS, self.polls % BLOCK_POLLS);
        let partitions = u64::from(partitions);
        self.polls += 1;
        // Vary the position of the fair poll. Otherwise it could always go to a client that does not
        // consume messages, or always arrive when the queue is at its in-flight limit.
        let is_fair = position == Random::new(block).below(BLOCK_POLLS);
        if is_fair && block >= self.verified_until && now >= self.verify_at {
            (self.verified_until, self.verify_at) = (block + partitions, now + VERIFY_INTERVAL);
        }
        Turn {
            partition: (block % partitions) as u16,
            is_fair,
            admits_noisy: is_fair && (block / partitions).is_multiple_of(NOISY_ROUNDS),
            verifies_empty: is_fair && block < self.verified_until,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POLLS: u32 = 2_000;

    struct Zeros;

    impl Entropy for Zeros {
        fn fill(&self, bytes: &mut [u8]) {
            bytes.fill(0);
        }
    }

    fn turns(partitions: u16, pause: Duration) -> Vec<Turn> {
        let start = Instant::now();
        let mut rotation = Rotation::new(7, start);
        Vec::from_iter((0..POLLS).map(|poll| rotation.advance(partitions, start + pause * poll)))
    }

    /// Returns `true` if any `length` consecutive turns include a selected one for every partition.
    fn covers(turns: &[Turn], partitions: u16, length: u16, select: fn(&Turn) -> bool) -> bool {
        turns.windows(length.into()).all(|window| {
            (0..partitions).all(|index| window.iter().any(|it| it.partition == index && select(it)))
        })
    }

    #[test]
    fn every_partition_gets_its_turn_within_the_documented_bounds() {
        for count in [2, 3, 4, 5, 8, 32] {
            let turns = turns(count, Duration::ZERO);
            assert!(covers(&turns, count, 4 * count + 3, |it| it.is_fair));
            assert!(covers(&turns, count, 16 * count + 3, |it| it.admits_noisy));
        }
    }

    #[test]
    fn three_of_four_polls_prefer_local_partitions() {
        let fair = turns(3, Duration::ZERO).into_iter().filter(|it| it.is_fair);
        assert!(fair.count().abs_diff(POLLS as usize / 4) <= 1);
    }

    #[test]
    fn a_client_that_makes_every_nth_poll_gets_fair_polls() {
        for period in 2..=16 {
            for offset in 0..period {
                let own = turns(3, Duration::ZERO).into_iter().skip(offset);
                let fair = own.step_by(period).filter(|it| it.is_fair).count();
                assert!(fair >= POLLS as usize / period / 8, "{offset} of {period}");
            }
        }
    }

    #[test]
    fn empty_partitions_are_verified_at_most_once_a_second() {
        let slow = turns(3, Duration::from_millis(200));
        assert!(covers(&slow, 3, 15, |it| it.verifies_empty));
        let fast = turns(3, Duration::from_millis(1));
        assert!(covers(&fast, 3, 1_030, |it| it.verifies_empty));
        assert_eq!(fast.iter().filter(|it| it.verifies_empty).count(), 2 * 3);
    }

    #[test]
    fn polls_of_other_queues_do_not_take_turns() {
        let (alone, shared) = (Turns::default(), Turns::default());
        for _ in 0..100 {
            shared.take(QueueId(2), 3, &Zeros);
            let [one, other] = [&alone, &shared].map(|it| it.take(QueueId(1), 3, &Zeros));
            assert_eq!(
                (one.partition, one.is_fair),
                (other.partition, other.is_fair)
            );
        }
    }

    #[test]
    fn the_number_of_counted_queues_is_bounded() {
        let turns = Turns::default();
        for queue in 0..QUEUES_MAX as u64 + 10 {
            turns.take(QueueId(queue), 3, &Zeros);
        }
        assert_eq!(turns.0.lock().len(), QUEUES_MAX);
    }
}
