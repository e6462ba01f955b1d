//! Generates random log entries from a seed.
//!
//! The entries simulate several gateways using several queues, with retries, stale receipt handles,
//! lost responses and clock jumps. Replica restarts and snapshot copies are interleaved with the
//! entries.
//!
//! The generator runs the reference model as it goes, so that it can pick handles, acknowledgements
//! and timestamps that have an effect. Its output is a plain list of [`Step`]s. Any subset of the
//! list can be replayed, which allows a failure to be shrunk.

mod gateway;
mod plan;
mod profile;
mod selected;
mod transfers;

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Random;

use self::gateway::Gateway;
use self::plan::QueuePlan;
pub(crate) use self::profile::Profile;
use crate::model::{Expected, Model};

const GATEWAYS: u64 = 3;
const HANDLES_MAX: usize = 200;
/// An arbitrary start time in 2023.
const FIRST_STAMP_MS: u64 = 1_700_000_000_000;

#[derive(Clone, Debug)]
pub(crate) enum Step {
    Apply {
        entry: proto::Entry,
        wants_bodies: bool,
    },
    /// Reopens a replica from its store.
    Restart { replica: usize },
    /// Copies a replica's rows to a new store, as a snapshot would, and continues with the copy.
    Copy { replica: usize },
}

/// A receipt handle that was returned to a gateway. The handle may be stale.
#[derive(Clone, Copy, Debug)]
struct Handle {
    partition: proto::Partition,
    reference: proto::DeliveryReference,
}

pub(crate) struct Generator {
    random: Random,
    profile: Profile,
    model: Model,
    gateways: Vec<Gateway>,
    next_session: u64,
    queues: Vec<QueuePlan>,
    next_queue: u64,
    handles: Vec<Handle>,
    last_attempt: Option<proto::Receive>,
    messages_made: u64,
    purges_made: u64,
    tasks_made: u64,
}

/// Generates the steps for one run with approximately `commands` commands.
pub(crate) fn generate(seed: u64, profile: &Profile, commands: usize) -> Vec<Step> {
    let mut generator = Generator::new(seed, profile.clone());
    let mut steps = Vec::new();
    let mut made = 0;
    while made < commands {
        let step = generator.step();
        if let Step::Apply { entry, .. } = &step {
            made += entry
                .batches
                .iter()
                .map(|batch| batch.commands.len())
                .sum::<usize>();
        }
        steps.push(step);
    }
    steps
}

impl Generator {
    fn new(seed: u64, profile: Profile) -> Generator {
        let mut generator = Generator {
            random: Random::new(seed),
            model: Model::new(profile.rules),
            profile,
            gateways: Vec::new(),
            next_session: 1,
            queues: Vec::new(),
            next_queue: 1,
            handles: Vec::new(),
            last_attempt: None,
            messages_made: 0,
            purges_made: 0,
            tasks_made: 0,
        };
        for _ in 0..GATEWAYS {
            generator.add_gateway();
        }
        for _ in 0..generator.profile.queues {
            generator.add_queue();
        }
        generator
    }

    fn add_gateway(&mut self) {
        self.gateways.push(Gateway::new(self.next_session));
        self.next_session += 1;
    }

    fn add_queue(&mut self) {
        let queue = QueuePlan::random(self.next_queue, self.profile.transfers, &mut self.random);
        self.next_queue += 1;
        self.queues.push(queue);
    }

    fn step(&mut self) -> Step {
        if self.random.once_in(self.profile.steps_between_restarts) {
            let replica = self.random.below(3) as usize;
            return match self.random.once_in(3) {
                true => Step::Copy { replica },
                false => Step::Restart { replica },
            };
        }
        let entry = self.entry();
        let expected = self.model.apply(&entry);
        self.observe(&entry, &expected);
        Step::Apply {
            entry,
            wants_bodies: !self.random.once_in(4),
        }
    }

    fn entry(&mut self) -> proto::Entry {
        let (now_ms, first_stamp) = self.stamp();
        let mut entry = proto::Entry {
            now_ms,
            first_stamp,
            wall_ahead_ms: 0,
            batches: Vec::new(),
            clock_restore: 0,
            move_bytes_max: None,
        };
        for _ in 0..1 + self.random.below(3) {
            let batch = self.batch();
            entry.batches.push(batch);
        }
        entry
    }

    fn batch(&mut self) -> proto::SessionBatch {
        if self.random.once_in(60) {
            return self.unknown_session_batch();
        }
        let at = self.random.below(self.gateways.len() as u64) as usize;
        // Move the gateway out temporarily, because generating commands borrows the generator
        // mutably.
        let mut gateway = std::mem::replace(&mut self.gateways[at], Gateway::new(0));
        let mut batch = gateway.batch(&mut self.random, self.profile.acknowledge_percent);
        let commands = self.random.below(5);
        for _ in 0..commands {
            let command = match gateway.retry(&mut self.random) {
                Some(command) => command,
                None => {
                    let number = gateway.number(&mut self.random);
                    let operation = self.operation(&gateway);
                    proto::Command {
                        number,
                        operation: Some(operation),
                        restore_number: 0,
                    }
                }
            };
            let opens = matches!(command.operation, Some(Operation::OpenSession(_)));
            if opens && batch.commands.is_empty() {
                // Don't start a batch with `OpenSession`. If the session has expired, that would
                // reopen it under the same ID and reset its command numbers. A real gateway never
                // does this, because it never reuses a session ID.
                continue;
            }
            gateway.sent(&command);
            batch.commands.push(command);
        }
        self.gateways[at] = gateway;
        batch
    }

    /// Generates a batch with a session ID that is either zero or unknown.
    fn unknown_session_batch(&mut self) -> proto::SessionBatch {
        let session = if self.random.once_in(2) { 0 } else { 1 << 40 };
        let operation = self.operation(&Gateway::new(session));
        let command = proto::Command {
            number: 1,
            operation: Some(operation),
            restore_number: 0,
        };
        proto::SessionBatch {
            session,
            commands: vec![command],
            ..Default::default()
        }
    }

    /// Returns the timestamp and the `first_stamp` flag for the next entry.
    fn stamp(&mut self) -> (u64, bool) {
        let random = &mut self.random;
        let clock_ms = match self.model.clock_ms() {
            0 => return (FIRST_STAMP_MS, random.once_in(2)),
            clock_ms => clock_ms,
        };
        let due_ms = self.model.dues_ms();
        let exactly =
            |due_ms: u64, random: &mut Random| (due_ms + random.below(3)).saturating_sub(1);
        match random.below(1000) {
            0..400 => (clock_ms, false),
            400..700 => (clock_ms + random.below(self.profile.step_ms), false),
            700..720 => (clock_ms - random.below(100_000), random.once_in(2)),
            720..960 if !due_ms.is_empty() => {
                // Prefer to advance the clock to a timeout that expires soon. The random clock
                // jumps already reach the later timeouts often enough.
                let soon = due_ms
                    .len()
                    .min(1 + random.below(due_ms.len() as u64) as usize)
                    as u64;
                let due_ms = due_ms[random.below(soon) as usize];
                let far = due_ms > clock_ms + self.profile.jump_ms_max;
                if far {
                    (clock_ms + 1, false)
                } else {
                    (exactly(due_ms, random), true)
                }
            }
            960..998 => (
                clock_ms + random.below(self.profile.jump_ms_max),
                random.once_in(2),
            ),
            998 => (clock_ms + random.below(3) * 3_600_000, true),
            _ => (clock_ms, true),
        }
    }

    /// Passes the outcomes of an entry to the simulated gateways, and collects any receipt handles
    /// that were returned.
    fn observe(&mut self, entry: &proto::Entry, expected: &[Expected]) {
        let commands = entry.batches.iter().flat_map(|batch| {
            batch
                .commands
                .iter()
                .map(|command| (batch.session, command))
        });
        for ((session, command), expected) in commands.zip(expected) {
            let gateway = self
                .gateways
                .iter_mut()
                .find(|gateway| gateway.session == session);
            if let Some(gateway) = gateway {
                gateway.completed(command, &expected.outcome);
            }
            let Some(Operation::Receive(receive)) = &command.operation else {
                continue;
            };
            let Some(Kind::Received(received)) = &expected.outcome.kind else {
                continue;
            };
            let Some(partition) = receive.partition else {
                continue;
            };
            self.handles
                .extend(received.messages.iter().map(|delivered| Handle {
                    partition,
                    reference: proto::DeliveryReference {
                        seq: delivered.seq,
                        delivery_number: delivered.delivery_number,
                    },
                }));
        }
        let surplus = self.handles.len().saturating_sub(HANDLES_MAX);
        self.handles.drain(..surplus);
        for at in 0..self.gateways.len() {
            let restarts = self.profile.gateways_restart && self.random.once_in(100);
            if restarts || self.gateways[at].is_lost() {
                self.gateways[at] = Gateway::new(self.next_session);
                self.next_session += 1;
            }
        }
    }
}
