//! A shard with several gateways, which acknowledge a command only when a test tells them to.

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;

use crate::scenario::{PARTITION, RETENTION_MS, Scenario};

/// A receive that has been applied.
#[derive(Clone, Debug)]
pub(super) struct Open {
    session: u64,
    number: u64,
    pub(super) received: proto::Received,
}

impl Open {
    /// Returns the sequence number and the receive count of each message.
    pub(super) fn counts(&self) -> Vec<(u64, u64)> {
        Vec::from_iter(
            self.received
                .messages
                .iter()
                .map(|it| (it.seq, it.receive_count)),
        )
    }
}

pub(super) struct Gateways {
    pub(super) shard: Scenario,
    settings: proto::QueueSettings,
    version: u64,
    number: u64,
}

impl Gateways {
    /// Creates a queue with one message for each of `groups`.
    pub(super) fn new(fifo: bool, level: u32, groups: &[&str]) -> Gateways {
        let settings = proto::QueueSettings {
            fifo,
            retention_ms: RETENTION_MS,
            ..Default::default()
        };
        let mut shard = Scenario::with(|_| (), settings.clone());
        shard.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
            level,
        }));
        for group in groups {
            shard.send_to_group(u32::from(*group == "tenant"), group, 1);
        }
        Gateways {
            shard,
            settings,
            version: 1,
            number: 0,
        }
    }

    pub(super) fn dead_letter_after(&mut self, receives_max: Option<u64>) {
        let target = proto::TransferTarget {
            queue: 2,
            partition_count: 1,
            shard_count: 4,
            shards: Vec::new(),
        };
        self.configure(|it| {
            it.dead_letters = receives_max.map(|receives_max| proto::DeadLetters {
                receives_max,
                target: Some(target),
                source_arn: "source".to_owned(),
            });
        });
    }

    pub(super) fn configure(&mut self, change: impl FnOnce(&mut proto::QueueSettings)) {
        change(&mut self.settings);
        self.version += 1;
        let configure = proto::Configure {
            queue: 1,
            version: self.version,
            settings: Some(self.settings.clone()),
        };
        let done = self.run(99, Operation::Configure(configure), None);
        assert!(matches!(done, Kind::Done(_)), "{done:?}");
    }

    pub(super) fn dead_letters(&self) -> u64 {
        self.shard.replica.shard.pending_transfers()
    }

    /// Receives through a session. Its number is also that of its node.
    pub(super) fn receive(&mut self, session: u64, count: u32, timeout_ms: u64) -> Open {
        self.attempt(session, count, timeout_ms, &[]).unwrap()
    }

    /// Returns `None` if the shard rejects the attempt.
    pub(super) fn attempt(
        &mut self,
        session: u64,
        count: u32,
        timeout_ms: u64,
        hash: &[u8],
    ) -> Option<Open> {
        let receive = proto::Receive {
            partition: PARTITION,
            version: self.version,
            messages_max: count,
            visibility_timeout_ms: timeout_ms,
            attempt_hash: hash.to_vec().into(),
            replay_only: false,
            node: session,
        };
        let Kind::Received(received) = self.run(session, Operation::Receive(receive), None) else {
            return None;
        };
        Some(Open {
            session,
            number: self.number,
            received,
        })
    }

    pub(super) fn confirm(&mut self, open: &Open) {
        self.run(
            open.session,
            Operation::Tick(proto::Tick::default()),
            Some(open.number),
        );
    }

    pub(super) fn undo(&mut self, open: &Open) {
        let receive_number = open.number;
        self.run(
            open.session,
            Operation::Release(proto::Release { receive_number }),
            None,
        );
        self.confirm(open);
    }

    pub(super) fn defer(&mut self, open: &Open, position: usize) {
        let defer = proto::Defer {
            partition: PARTITION,
            version: self.version,
            deliveries: vec![reference(open, position)],
            delay_ms: 50,
            attempt_hash: open.received.attempt_hash.clone(),
        };
        self.run(open.session, Operation::Defer(defer), None);
    }

    /// Returns the first message of a receive to the queue, through another gateway.
    pub(super) fn hand_back(&mut self, open: &Open) {
        let change = proto::ChangeVisibility {
            partition: PARTITION,
            version: self.version,
            changes: vec![proto::VisibilityChange {
                delivery: Some(reference(open, 0)),
                ..Default::default()
            }],
        };
        self.run(99, Operation::ChangeVisibility(change), None);
    }

    pub(super) fn restart(&mut self, node: u64) {
        self.run(
            100 + node,
            Operation::EndEarlierSessions(proto::EndEarlierSessions { node }),
            None,
        );
    }

    fn run(&mut self, session: u64, operation: Operation, acknowledged: Option<u64>) -> Kind {
        let operations = [Operation::OpenSession(proto::OpenSession {}), operation];
        let commands = operations.map(|operation| {
            self.number += 1;
            proto::Command {
                number: self.number,
                operation: Some(operation),
                restore_number: 0,
            }
        });
        let acknowledged = acknowledged.map(|it| proto::NumberRange {
            first: it,
            last: it,
        });
        let entry = proto::Entry {
            now_ms: self.shard.now_ms,
            first_stamp: true,
            move_bytes_max: self.shard.move_bytes_max,
            batches: vec![proto::SessionBatch {
                session,
                acknowledged_below: 0,
                acknowledged: Vec::from_iter(acknowledged),
                commands: commands.into(),
            }],
            ..Default::default()
        };
        let (mut applied, _) = self.shard.replica.apply([(&entry, true)]).pop().unwrap();
        applied.outcomes.pop().unwrap().outcome.kind.unwrap()
    }
}

fn reference(open: &Open, position: usize) -> proto::DeliveryReference {
    let delivered = open.received.messages[position];
    proto::DeliveryReference {
        seq: delivered.seq,
        delivery_number: delivered.delivery_number,
    }
}
