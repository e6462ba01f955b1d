use std::cell::Cell;

use squorum_types::{QueueId, Random};

use super::*;
use crate::error::unavailable;

const WAIT: Duration = Duration::from_secs(20);

/// A node whose clock advances only while the receive waits.
struct Node {
    start: Instant,
    elapsed: Cell<Duration>,
    partitions: Vec<Partition>,
    to_verify: Option<u16>,
    must_end: bool,
    is_standby: bool,
    trusts_indexes: bool,
    is_distant: bool,
    in_flight_capacity: u32,
}

#[derive(Clone, Copy, Default)]
struct Partition {
    deliverable: u64,
    is_unavailable: bool,
    is_leaderless: bool,
    is_dormant: bool,
}

fn id(index: u16) -> PartitionId {
    let queue = QueueId(1);
    PartitionId { queue, index }
}

fn received(index: u16, count: u32) -> Outcome {
    let partition = id(index);
    Outcome::Received { partition, count }
}

fn down() -> Outcome {
    Outcome::Failed(unavailable("down"))
}

impl Observations for Node {
    fn now(&self) -> Instant {
        self.start + self.elapsed.get()
    }
    fn request_deadline(&self) -> Instant {
        self.now() + Duration::from_secs(5)
    }
    fn must_end(&self) -> bool {
        self.must_end
    }
    fn is_standby(&self) -> bool {
        self.is_standby
    }
    fn trusts_indexes(&self) -> bool {
        self.trusts_indexes
    }
    fn is_distant(&self) -> bool {
        self.is_distant
    }
    fn in_flight_capacity(&self) -> u32 {
        self.in_flight_capacity
    }
    fn partitions(&self) -> impl Iterator<Item = PartitionId> {
        (0..self.partitions.len() as u16).map(id)
    }
    fn deliverable(&self, partition: PartitionId) -> u64 {
        self.partitions[usize::from(partition.index)].deliverable
    }
    fn is_available(&self, partition: PartitionId) -> bool {
        !self.partitions[usize::from(partition.index)].is_unavailable
    }
    fn has_leader(&self, partition: PartitionId) -> bool {
        !self.partitions[usize::from(partition.index)].is_leaderless
    }
    fn is_led_locally(&self, _: PartitionId) -> bool {
        false
    }
    fn is_dormant(&self, partition: PartitionId) -> bool {
        self.partitions[usize::from(partition.index)].is_dormant
    }
}

impl Node {
    fn new(partitions: usize) -> Node {
        Node {
            start: Instant::now(),
            elapsed: Cell::default(),
            partitions: vec![Partition::default(); partitions],
            to_verify: None,
            must_end: false,
            is_standby: false,
            trusts_indexes: true,
            is_distant: false,
            in_flight_capacity: u32::MAX,
        }
    }

    fn goal(&self, wait: Duration) -> Goal {
        Goal {
            messages_max: 10,
            is_fifo: false,
            has_attempt_id: false,
            wait_until: (!wait.is_zero()).then_some(self.start + wait),
        }
    }

    /// Returns the outcome of a step on an empty queue.
    fn find_nothing(&self, step: &Step) -> Outcome {
        match step {
            Step::TakeTurn => Outcome::Ordered(PollOrder {
                partitions: self.partitions().collect(),
                to_verify: self.to_verify.map(id),
            }),
            Step::Count(count) => Outcome::Counted(count.clone()),
            Step::Wait { count, .. } if !count.is_empty() => Outcome::Counted(count.clone()),
            Step::Wait { until, .. } | Step::Sleep(until) => {
                self.elapsed.set(self.now().max(*until) - self.start);
                Outcome::Nothing
            }
            _ => Outcome::Nothing,
        }
    }

    /// Describes the steps of a receive. `script` has the outcomes of some steps, by position.
    fn trace(&self, goal: Goal, script: &[(usize, Outcome)]) -> String {
        self.elapsed.take();
        let (mut planner, mut outcome) = (Planner::new(goal), Outcome::Nothing);
        let ms = |at: &Instant| (*at - self.start).as_millis();
        let mut steps = Vec::new();
        loop {
            let step = planner.next(outcome, self);
            let scripted = script.iter().find(|(position, _)| *position == steps.len());
            outcome = scripted.map_or_else(|| self.find_nothing(&step), |(_, it)| it.clone());
            steps.push(match &step {
                Step::Replay => "replay".to_owned(),
                Step::TakeTurn => "turn".to_owned(),
                Step::Ask(ask) => format!("{:?} {}", ask.purpose, ask.partition.index),
                Step::Count(_) => "count".to_owned(),
                Step::Wait { count, .. } if !count.is_empty() => "wait and count".to_owned(),
                Step::Wait { until, .. } => format!("wait {}", ms(until)),
                Step::Sleep(until) => format!("sleep {}", ms(until)),
                Step::Fill(shares) => format!("fill {} from {}", shares[0].1, shares[0].0.index),
                Step::Return(Ok(())) => return steps.join(", "),
                Step::Return(Err(error)) => return format!("{}: {error:?}", steps.join(", ")),
            });
        }
    }

    fn short_poll(&self, script: &[(usize, Outcome)]) -> String {
        self.trace(self.goal(Duration::ZERO), script)
    }

    fn long_poll(&self, script: &[(usize, Outcome)]) -> String {
        self.trace(self.goal(WAIT), script)
    }
}

#[test]
fn a_long_poll_asks_the_leaders_after_the_first_wait_and_at_the_end() {
    let mut node = Node::new(1);
    let expected = "turn, wait 100, CheckIndexes 0, wait 20000, Confirm 0";
    assert_eq!(node.long_poll(&[]), expected);
    node.trusts_indexes = false;
    assert_eq!(node.long_poll(&[]), "turn, Poll 0, wait 20000, Confirm 0");
    node.must_end = true;
    assert_eq!(node.long_poll(&[]), "turn, Poll 0");
}

#[test]
fn a_long_poll_begins_with_the_partitions_that_show_messages() {
    let mut node = Node::new(3);
    node.partitions[2].deliverable = 1;
    assert_eq!(node.long_poll(&[(1, received(2, 1))]), "turn, Poll 2");
}

#[test]
fn a_poll_that_is_woken_in_vain_backs_off() {
    let woken = [1, 4, 8].map(|position| (position, Outcome::Woken(id(0))));
    let trace = Node::new(1).long_poll(&woken);
    let expected = "turn, wait 100, Woken 0, Woken 0, wait 100, Woken 0, sleep 10, Woken 0, \
                    wait 100, Woken 0, sleep 30, Woken 0, wait 100, CheckIndexes 0";
    assert!(trace.starts_with(expected), "{trace}");
}

#[test]
fn distant_leaders_are_counted_instead_of_being_asked_in_turn() {
    let mut node = Node::new(2);
    (node.is_distant, node.to_verify) = (true, Some(1));
    assert_eq!(node.short_poll(&[]), "turn, count");
    let one_is_empty = [(1, Outcome::Counted(vec![id(0)]))];
    assert_eq!(node.short_poll(&one_is_empty), "turn, count, Confirm 1");
    let expected = "turn, Verify 1, wait 100, wait and count, wait 20000, count";
    assert_eq!(node.long_poll(&[]), expected);
}

#[test]
fn dormant_partitions_are_asked_only_at_the_end_unless_a_shard_has_no_leader() {
    let mut node = Node::new(2);
    (node.trusts_indexes, node.partitions[1].is_dormant) = (false, true);
    let expected = "turn, Poll 0, wait 20000, Confirm 0, Confirm 1";
    assert_eq!(node.long_poll(&[]), expected);
    node.partitions[0].is_leaderless = true;
    let expected = "turn, Poll 1, wait 20000, Confirm 1, Confirm 0";
    assert_eq!(node.long_poll(&[]), expected);
}

#[test]
fn a_node_in_standby_asks_the_leaders_periodically() {
    let mut node = Node::new(1);
    node.is_standby = true;
    let expected = "turn, Confirm 0, sleep 200, Confirm 0, sleep 300, Confirm 0";
    assert_eq!(
        node.trace(node.goal(Duration::from_millis(300)), &[]),
        expected
    );
    assert_eq!(node.short_poll(&[]), "turn, Confirm 0");
}

#[test]
fn a_poll_fails_only_if_no_partition_has_answered() {
    let mut node = Node::new(2);
    let asked = "turn, Confirm 0, Confirm 1";
    assert_eq!(node.short_poll(&[(1, down())]), asked);
    let failed = node.short_poll(&[(1, down()), (2, down())]);
    assert!(failed.starts_with(&format!("{asked}: Unavailable")));
    node.to_verify = Some(1);
    let expected = "turn, Verify 1, Confirm 0, Confirm 1";
    assert_eq!(node.short_poll(&[(1, down())]), expected);
    node.partitions
        .iter_mut()
        .for_each(|it| it.is_unavailable = true);
    assert!(node.short_poll(&[]).starts_with("turn: Unavailable"));
}

#[test]
fn only_a_short_poll_on_a_standard_queue_reports_the_in_flight_limit() {
    let mut node = Node::new(1);
    let over_limit = |position| [(position, Outcome::Failed(ServiceError::OverLimit))];
    assert_eq!(
        node.short_poll(&over_limit(1)),
        "turn, Confirm 0: OverLimit"
    );
    assert_eq!(node.long_poll(&over_limit(2)), node.long_poll(&[]));
    node.in_flight_capacity = 0;
    assert_eq!(node.short_poll(&[]), "turn: OverLimit");
    assert_eq!(node.long_poll(&[]), "turn, wait 100, wait 20000");
    let mut fifo = node.goal(Duration::ZERO);
    fifo.is_fifo = true;
    assert_eq!(node.trace(fifo, &[]), "turn");
}

#[test]
fn a_fifo_receive_is_filled_from_the_other_partitions_unless_it_is_replayed() {
    let mut node = Node::new(2);
    node.partitions.iter_mut().for_each(|it| it.deliverable = 1);
    let mut goal = node.goal(Duration::ZERO);
    (goal.is_fifo, goal.has_attempt_id) = (true, true);
    assert_eq!(node.trace(goal, &[(0, received(0, 3))]), "replay");
    let expected = "replay, turn, Confirm 0, fill 7 from 1";
    assert_eq!(node.trace(goal, &[(2, received(0, 3))]), expected);
    assert_eq!(node.short_poll(&[(1, received(0, 3))]), "turn, Confirm 0");
}

#[test]
fn unreadable_messages_are_skipped_for_a_limited_time() {
    let node = Node::new(1);
    let skipped = node.short_poll(&[(1, Outcome::Unreadable)]);
    assert_eq!(skipped, "turn, Confirm 0, turn, Confirm 0");
    let mut planner = Planner::new(node.goal(Duration::ZERO));
    assert_eq!(planner.next(Outcome::Unreadable, &node), Step::TakeTurn);
    node.elapsed.set(SKIP_TIME);
    let step = planner.next(Outcome::Unreadable, &node);
    assert_eq!(step, Step::Return(Ok(())));
}

/// Whatever the partitions answer, a receive ends in time and respects its limits. It is empty only
/// after its wait time, and if nothing has failed, only after every leader has said so.
#[test]
fn random_receives_keep_the_rules() {
    for seed in 0..5_000 {
        let mut random = Random::new(seed);
        let mut one_in = |count| random.below(count) == 0;
        let mut node = Node::new(if one_in(3) { 1 } else { 4 });
        for partition in &mut node.partitions {
            *partition = Partition {
                deliverable: one_in(4).into(),
                is_unavailable: one_in(8),
                is_leaderless: one_in(8),
                is_dormant: one_in(4),
            };
        }
        (node.is_standby, node.is_distant) = (one_in(8), one_in(2));
        (node.trusts_indexes, node.to_verify) = (!one_in(4), one_in(4).then_some(0));
        node.in_flight_capacity = if one_in(4) { 3 } else { u32::MAX };
        let wait = if one_in(3) { Duration::ZERO } else { WAIT };
        check_random_receive(&node, wait, &mut random, seed);
    }
}

fn check_random_receive(node: &Node, wait: Duration, random: &mut Random, seed: u64) {
    let (mut planner, mut outcome) = (Planner::new(node.goal(wait)), Outcome::Nothing);
    let (mut confirmed, mut has_failed) = (Vec::new(), false);
    for _ in 0..10_000 {
        let step = planner.next(outcome, node);
        outcome = match (&step, random.below(4)) {
            (Step::Ask(_), 0) => down(),
            (Step::Wait { .. }, 0 | 1) => Outcome::Woken(id(0)),
            _ => node.find_nothing(&step),
        };
        has_failed |= outcome == down();
        match step {
            Step::Ask(ask) => {
                assert!(node.is_available(ask.partition), "seed {seed}");
                assert!(
                    ask.messages_max <= node.in_flight_capacity.min(10),
                    "seed {seed}"
                );
                confirmed.push(ask.partition);
            }
            Step::Count(counted) => confirmed.extend(counted),
            Step::Wait { .. } | Step::Sleep(_) => {
                assert!(!wait.is_zero(), "seed {seed}");
                (confirmed, has_failed) = (Vec::new(), false);
            }
            Step::Return(Err(_)) => return,
            Step::Return(Ok(())) => {
                assert_eq!(node.elapsed.get(), wait, "seed {seed}");
                let mut available = node.partitions().filter(|it| node.is_available(*it));
                assert!(
                    has_failed || available.all(|it| confirmed.contains(&it)),
                    "seed {seed}"
                );
                return;
            }
            _ => {}
        }
    }
    panic!("seed {seed}: the receive did not end");
}
