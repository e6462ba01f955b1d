//! Runs whole move tasks on a dead-letter queue that three queues share.

use std::collections::{BTreeMap, BTreeSet};

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::read_outbox;
use squorum_types::{Feature, Random, ShardId};

use crate::replica::SHARD;
use crate::scenario::{PARTITION, Scenario};
use crate::{seed, size};

/// The source queues. Each is on the shard that has the same number.
const SOURCES: [u64; 3] = [5, 6, 7];

struct Task {
    scenario: Scenario,
    fifo: bool,
    /// The source and the group of each dead letter. Its envelope is its index.
    letters: Vec<(u64, String)>,
    destinations: Vec<proto::MoveDestination>,
}

impl Task {
    fn new(fifo: bool, step_budget: usize, outbox_max: u64) -> Task {
        let settings = proto::QueueSettings {
            fifo,
            ..Default::default()
        };
        let mut scenario = Scenario::with(
            |limits| (limits.step_budget, limits.outbox_max) = (step_budget, outbox_max),
            settings,
        );
        let level = Feature::MoveOvertaking.level();
        scenario.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
            level,
        }));
        let destinations = SOURCES.map(|queue| proto::MoveDestination {
            queue,
            ..Default::default()
        });
        Task {
            scenario,
            fifo,
            letters: Vec::new(),
            destinations: destinations.into(),
        }
    }

    fn add_dead_letter(&mut self, queue: u64, group: u64) {
        let group_id = if self.fifo {
            group.to_string()
        } else {
            String::new()
        };
        let index = self.letters.len();
        self.letters.push((queue, group_id.clone()));
        let message = proto::TransferredMessage {
            envelope: vec![u8::try_from(index).unwrap()].into(),
            sent_at_ms: self.scenario.now_ms,
            group_id,
            receive_count: 1,
            source: Some(proto::Partition { queue, index: 0 }),
            ..Default::default()
        };
        let transfer = proto::Transfer {
            number: index as u64 + 1,
            target: PARTITION,
            message: Some(message),
            fan_out_batch: None,
        };
        self.scenario
            .run(Operation::AcceptTransfers(proto::AcceptTransfers {
                source_shard: 9,
                settled_below: 0,
                transfers: vec![transfer],
            }));
    }

    /// Runs one command, and returns the number of messages that the task has left.
    fn step(&mut self, count: u32, spaces: [u32; 3]) -> u64 {
        let before = SOURCES.map(|queue| self.moved_to(queue).len());
        for (destination, space) in self.destinations.iter_mut().zip(spaces) {
            destination.space = space;
        }
        let route = |queue| proto::MoveRoute {
            origin: queue,
            target: Some(proto::TransferTarget {
                queue,
                partition_count: 1,
                shard_count: 1,
                shards: vec![queue as u32],
            }),
        };
        let outcome = self
            .scenario
            .run(Operation::MoveMessages(proto::MoveMessages {
                task: 1,
                partition: PARTITION,
                count,
                routes: SOURCES.map(route).into(),
                destinations: self.destinations.clone(),
            }));
        let Some(Kind::MoveStep(step)) = outcome.outcome.kind else {
            panic!("{:?}", outcome.outcome);
        };
        self.destinations = step.destinations;
        let after = SOURCES.map(|queue| self.moved_to(queue).len());
        let moved = [0, 1, 2].map(|at| (after[at] - before[at]) as u32);
        assert!((0..3).all(|at| moved[at] <= spaces[at]) && moved.iter().sum::<u32>() <= count);
        let progress = step.progress.unwrap();
        assert_eq!(progress.in_transfer, after.iter().sum::<usize>() as u64);
        progress.left
    }

    /// Returns the indexes of the dead letters that are on their way to a queue, in order.
    fn moved_to(&self, queue: u64) -> Vec<usize> {
        let (store, target) = (&self.scenario.replica.store, ShardId(queue as u16));
        let transfers = read_outbox(store, SHARD, target, 0, usize::MAX, usize::MAX).unwrap();
        let messages = transfers.into_iter().flat_map(|it| it.message);
        messages.map(|it| it.envelope[0].into()).collect()
    }

    fn letters_of(&self, queue: u64) -> BTreeSet<usize> {
        (0..self.letters.len())
            .filter(|it| self.letters[*it].0 == queue)
            .collect()
    }

    /// Checks that exactly `expected` has moved to a queue, and each FIFO group in order.
    fn check(&self, queue: u64, expected: &BTreeSet<usize>) {
        let (mut moved, mut last) = (self.moved_to(queue), BTreeMap::new());
        for &index in moved.iter().filter(|_| self.fifo) {
            assert!(
                last.insert(&self.letters[index].1, index) < Some(index),
                "{moved:?}"
            );
        }
        moved.sort_unstable();
        assert!(
            moved.iter().eq(expected),
            "{moved:?} instead of {expected:?}"
        );
    }
}

#[test]
fn a_full_destination_holds_up_only_its_own_messages() {
    let seeds = seed().map_or(1..1 + size(40, 2_000) as u64, |seed| seed..seed + 1);
    for seed in seeds {
        println!("SQUORUM_SEED={seed}");
        let random = &mut Random::new(seed);
        let mut task = Task::new(seed % 2 == 0, [3, 70, 1_024][seed as usize % 3], 1_000);
        let groups = 1 + random.below(4);
        for _ in 0..20 + random.below(120) {
            task.add_dead_letter(SOURCES[random.below(3) as usize], random.below(groups));
        }
        let expected = SOURCES.map(|queue| task.letters_of(queue));
        task.step(0, [0; 3]);
        // The task must not take later arrivals instead of the messages that have to wait. With a
        // consumer it may, because a group that was received moves behind them.
        let has_consumer = task.fifo && random.below(3) > 0;
        for queue in SOURCES.into_iter().filter(|_| !has_consumer) {
            task.add_dead_letter(queue, 0);
        }
        // A consumer holds some messages for a while, and the mover forgets its searches.
        for _ in 0..random.below(30) {
            match random.below(8) {
                0 if has_consumer => drop(task.scenario.receive(1 + random.below(10) as u32, 100)),
                1 => task.scenario.now_ms += 100,
                2 => task
                    .destinations
                    .iter_mut()
                    .for_each(|it| (it.next_seq, it.has_skipped) = (0, false)),
                3 => task.scenario.replica.restart(),
                _ => drop(task.step(random.below(4) as u32, [0, 1, 2])),
            }
        }
        // A task ends early if it finds all groups locked.
        if has_consumer && task.step(0, [0; 3]) == 0 {
            for queue in SOURCES {
                task.check(queue, &task.moved_to(queue).into_iter().collect());
            }
            continue;
        }
        task.scenario.now_ms += 100;
        let waiting = expected[0].len() as u64;
        let is_done = (0..2_000).any(|_| task.step(5, [0, random.below(2) as u32, 5]) <= waiting);
        task.check(SOURCES[1], &expected[1]);
        task.check(SOURCES[2], &expected[2]);
        assert!(is_done && task.step(5, [0, 5, 5]) == waiting);
        while task.step(5, [5; 3]) > 0 {}
        for (queue, expected) in SOURCES.into_iter().zip(&expected) {
            task.check(queue, expected);
        }
    }
}

#[test]
fn a_full_outbox_holds_up_only_the_messages_for_its_shard() {
    for fifo in [false, true] {
        let mut task = Task::new(fifo, 1_024, 3);
        for queue in [5, 5, 5, 5, 5, 6, 6] {
            task.add_dead_letter(queue, 0);
        }
        assert_eq!(task.step(10, [10; 3]), 2);
        assert_eq!(
            (task.moved_to(5), task.moved_to(6)),
            (vec![0, 1, 2], vec![5, 6])
        );
    }
}
