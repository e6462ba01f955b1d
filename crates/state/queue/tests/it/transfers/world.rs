//! A simulated set of shards and queues that tracks where each message ends up.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::{StoredMessage, read_outbox, read_outbox_targets};
use squorum_types::{PartitionId, QueueId, Random, ShardId};

use crate::model::Rules;
use crate::replica::{Caches, Replica, limits};

const SHARDS: u16 = 3;
const PARTITIONS: u16 = 2;
const FIRST_STAMP_MS: u64 = 1_700_000_000_000;
const SESSION: u64 = 1;
/// The IDs of the two source queues. The first is a standard queue and the second is FIFO.
const SOURCES: [u64; 2] = [1, 2];

/// A shard with a single session, along with the next command number to use in that session.
struct Machine {
    replica: Replica,
    next_number: u64,
}

/// A request sent by an outbox relay. The request or its response may be lost.
#[derive(Clone)]
struct Sent {
    source: u16,
    target: u16,
    accept: proto::AcceptTransfers,
}

pub(super) struct World {
    machines: Vec<Machine>,
    now_ms: u64,
    receives_max: u64,
    /// For each source queue, the ID of its dead-letter queue and the version of the source queue's
    /// settings.
    targets: BTreeMap<u64, (u64, u64)>,
    next_queue: u64,
    dropped: BTreeSet<u64>,
    messages_sent: u64,
    /// For each message, the queues from which it was received and deleted.
    consumed_from: BTreeMap<u64, Vec<u64>>,
    late: Vec<Sent>,
    /// Delayed responses, each paired with the source shard that it is addressed to.
    responses: Vec<(u16, proto::TruncateOutbox)>,
    returned: usize,
}

impl World {
    pub(super) fn new(random: &mut Random) -> World {
        let rules = Rules {
            session_window: 100,
            sessions_max: 4,
            session_ttl_ms: u64::MAX / 2,
            session_idle_ms: u64::MAX / 2,
            in_flight_max: 1000,
            noisy_in_flight_min: 3,
            outbox_max: 1 + random.below(30),
        };
        let caches = [Caches::TINY, Caches::SMALL, Caches::LARGE];
        let machines = (0..SHARDS).map(|shard| Machine {
            replica: Replica::for_shard(
                ShardId(shard),
                limits(rules, caches[usize::from(shard)], 64),
            ),
            next_number: 1,
        });
        let mut world = World {
            machines: machines.collect(),
            now_ms: FIRST_STAMP_MS,
            receives_max: 1 + random.below(3),
            targets: BTreeMap::new(),
            next_queue: 10,
            dropped: BTreeSet::new(),
            messages_sent: 0,
            consumed_from: BTreeMap::new(),
            late: Vec::new(),
            responses: Vec::new(),
            returned: 0,
        };
        for shard in 0..SHARDS {
            world.command(shard, Operation::OpenSession(proto::OpenSession {}));
        }
        for source in SOURCES {
            world.new_target(source);
        }
        world
    }

    fn run(&mut self, shard: u16, operation: Operation) -> (proto::Outcome, Vec<StoredMessage>) {
        let machine = &mut self.machines[usize::from(shard)];
        let number = machine.next_number;
        machine.next_number += 1;
        let command = proto::Command {
            number,
            operation: Some(operation),
            restore_number: 0,
        };
        let batch = proto::SessionBatch {
            session: SESSION,
            acknowledged_below: number,
            commands: vec![command],
            ..Default::default()
        };
        let entry = proto::Entry {
            now_ms: self.now_ms,
            first_stamp: true,
            wall_ahead_ms: 0,
            batches: vec![batch],
            clock_restore: 0,
            move_bytes_max: None,
        };
        let (mut applied, _) = machine.replica.apply([(&entry, true)]).pop().unwrap();
        let outcome = applied.outcomes.pop().unwrap();
        (outcome.outcome, outcome.messages)
    }

    fn command(&mut self, shard: u16, operation: Operation) -> proto::Outcome {
        self.run(shard, operation).0
    }

    fn is_fifo(&self, source: u64) -> bool {
        source == SOURCES[1]
    }

    /// Creates a new dead-letter queue and assigns it to a source queue.
    fn new_target(&mut self, source: u64) {
        let target = self.next_queue;
        self.next_queue += 1;
        self.configure(target, 1, self.is_fifo(source), None);
        let version = self
            .targets
            .get(&source)
            .map_or(1, |(_, version)| version + 1);
        self.targets.insert(source, (target, version));
        let dead_letters = proto::DeadLetters {
            receives_max: self.receives_max,
            target: Some(proto::TransferTarget {
                queue: target,
                partition_count: PARTITIONS.into(),
                shard_count: SHARDS.into(),
                shards: Vec::new(),
            }),
            source_arn: format!("arn-of-{source}"),
        };
        self.configure(source, version, self.is_fifo(source), Some(dead_letters));
    }

    fn configure(
        &mut self,
        queue: u64,
        version: u64,
        fifo: bool,
        dead_letters: Option<proto::DeadLetters>,
    ) {
        for shard in 0..SHARDS {
            let settings = proto::QueueSettings {
                fifo,
                delay_ms: 0,
                retention_ms: u64::MAX / 4,
                dead_letters: dead_letters.clone(),
                controls: None,
                layout: None,
            };
            let configure = proto::Configure {
                queue,
                version,
                settings: Some(settings),
            };
            self.command(shard, Operation::Configure(configure));
        }
    }

    pub(super) fn retarget(&mut self, random: &mut Random) {
        let source = SOURCES[random.below(2) as usize];
        let (target, _) = self.targets[&source];
        if self.dropped.contains(&target) || random.once_in(5) {
            self.new_target(source);
        }
    }

    /// Drains a dead-letter queue, then drops it one shard at a time.
    pub(super) fn drop_target(&mut self, random: &mut Random) {
        let (target, _) = self.targets[&SOURCES[random.below(2) as usize]];
        if self.dropped.insert(target) {
            self.receive_all(target);
            for shard in 0..SHARDS {
                self.command(shard, Operation::Drop(proto::Drop { queue: target }));
            }
        }
    }

    pub(super) fn send(&mut self, random: &mut Random) {
        let source = SOURCES[random.below(2) as usize];
        let fifo = self.is_fifo(source);
        let group = format!("group-{}", random.below(3));
        let (queue, index) = (QueueId(source), random.below(PARTITIONS.into()) as u16);
        let partition = match fifo {
            true => PartitionId::for_message_group(queue, PARTITIONS, &group),
            false => PartitionId { queue, index },
        };
        self.messages_sent += 1;
        let envelope = proto::MessageEnvelope {
            body: self.messages_sent.to_string().into(),
            ..Default::default()
        };
        let id = u128::from(self.messages_sent).to_be_bytes();
        let message = proto::NewMessage {
            envelope: envelope.encode_to_vec().into(),
            id: id.to_vec().into(),
            delay_ms: 0,
            deliver_at_ms: 0,
            group_id: if fifo { group } else { String::new() },
            deduplication_hash: if fifo {
                id.to_vec().into()
            } else {
                Default::default()
            },
            tenant: self.messages_sent as u32 % 3,
        };
        let send = proto::Send {
            partition: Some(partition.into()),
            version: self.targets[&source].1,
            messages: vec![message],
        };
        let outcome = self.command(partition.shard(SHARDS).0, Operation::Send(send));
        assert!(matches!(outcome.kind, Some(Kind::Sent(_))), "{outcome:?}");
    }

    /// Receives from a source queue. Most messages are not deleted, so they become visible again.
    pub(super) fn receive(&mut self, random: &mut Random) {
        let source = SOURCES[random.below(2) as usize];
        let index = random.below(PARTITIONS.into()) as u16;
        let version = self.targets[&source].1;
        let partition = PartitionId {
            queue: QueueId(source),
            index,
        };
        let timeout_ms = random.below(3) * 10;
        let (received, messages) = self.receive_from(partition, version, timeout_ms);
        for (delivered, message) in received.iter().zip(&messages) {
            if random.once_in(6) && timeout_ms > 0 {
                self.delete(partition, version, delivered);
                self.record_consumed(message, source);
            }
        }
    }

    fn receive_from(
        &mut self,
        partition: PartitionId,
        version: u64,
        visibility_timeout_ms: u64,
    ) -> (Vec<proto::DeliveredMessage>, Vec<StoredMessage>) {
        let receive = proto::Receive {
            partition: Some(partition.into()),
            version,
            messages_max: 10,
            visibility_timeout_ms,
            ..Default::default()
        };
        let shard = partition.shard(SHARDS).0;
        let (outcome, messages) = self.run(shard, Operation::Receive(receive));
        let Some(Kind::Received(received)) = outcome.kind else {
            panic!("{outcome:?}");
        };
        assert_eq!(received.messages.len(), messages.len());
        (received.messages, messages)
    }

    fn delete(
        &mut self,
        partition: PartitionId,
        version: u64,
        delivered: &proto::DeliveredMessage,
    ) {
        let delete = proto::Delete {
            partition: Some(partition.into()),
            version,
            deliveries: vec![proto::DeliveryReference {
                seq: delivered.seq,
                delivery_number: delivered.delivery_number,
            }],
        };
        self.command(partition.shard(SHARDS).0, Operation::Delete(delete));
    }

    fn record_consumed(&mut self, message: &StoredMessage, queue: u64) {
        let envelope = proto::MessageEnvelope::decode(message.envelope.clone()).unwrap();
        let number = String::from_utf8(envelope.body.to_vec()).unwrap();
        self.consumed_from
            .entry(number.parse().unwrap())
            .or_default()
            .push(queue);
        let source = &envelope.dead_letter_source;
        let is_source = SOURCES.contains(&queue);
        assert_eq!(
            source.is_empty(),
            is_source,
            "queue {queue} has a message with dead-letter source {source:?}"
        );
    }

    pub(super) fn pass_time(&mut self, random: &mut Random) {
        self.now_ms += random.below(40);
    }

    pub(super) fn restart(&mut self, random: &mut Random) {
        let machine = &mut self.machines[random.below(SHARDS.into()) as usize];
        if random.once_in(2) {
            machine.replica.restart();
        } else {
            machine.replica.copy();
        }
    }

    /// Runs one round of an outbox relay. Its requests and responses may be lost or delivered again
    /// later.
    pub(super) fn run_relay(&mut self, random: &mut Random) {
        let source = random.below(SHARDS.into()) as u16;
        let store = &self.machines[usize::from(source)].replica.store;
        let count = 1 + random.below(8) as usize;
        let targets = read_outbox_targets(store, ShardId(source))
            .unwrap()
            .into_keys();
        let waiting: Vec<_> = targets
            .map(|target| {
                let transfers = read_outbox(store, ShardId(source), target, 0, count, 10_000);
                (target, transfers.unwrap())
            })
            .collect();
        for (target, transfers) in waiting {
            let settled_below = transfers[0].number;
            let accept = proto::AcceptTransfers {
                source_shard: source.into(),
                settled_below,
                transfers,
            };
            let target = target.0;
            let sent = Sent {
                source,
                target,
                accept,
            };
            self.late.push(sent.clone());
            if !random.once_in(4) {
                self.deliver(&sent, random);
            }
        }
    }

    /// Delivers a delayed or duplicate request from an earlier relay round, and possibly a delayed
    /// response.
    pub(super) fn deliver_delayed(&mut self, random: &mut Random) {
        if !self.late.is_empty() {
            let at = random.below(self.late.len() as u64) as usize;
            let sent = match random.once_in(3) {
                true => self.late.swap_remove(at),
                false => self.late[at].clone(),
            };
            self.deliver(&sent, random);
        }
        if !self.responses.is_empty() && random.once_in(2) {
            let at = random.below(self.responses.len() as u64) as usize;
            let (source, truncate) = self.responses.swap_remove(at);
            self.command(source, Operation::TruncateOutbox(truncate));
        }
    }

    fn deliver(&mut self, sent: &Sent, random: &mut Random) {
        let accept = Operation::AcceptTransfers(sent.accept.clone());
        let outcome = self.command(sent.target, accept);
        let Some(Kind::Transferred(transferred)) = outcome.kind else {
            panic!("{outcome:?}");
        };
        self.returned += transferred.gone.len();
        let truncate = proto::TruncateOutbox {
            target_shard: sent.target.into(),
            below: transferred.below,
            gone: transferred.gone,
        };
        match random.below(4) {
            // Drop the response.
            0 => {}
            1 => self.responses.push((sent.source, truncate)),
            _ => {
                self.command(sent.source, Operation::TruncateOutbox(truncate));
            }
        }
    }

    /// Runs the relays until all outboxes are empty, then receives and deletes all messages in
    /// every queue.
    pub(super) fn drain(&mut self) {
        let mut random = Random::new(1);
        for _ in 0..1_000 {
            if !self.has_pending_transfers() {
                break;
            }
            self.run_relay(&mut random);
        }
        for queue in SOURCES.into_iter().chain(10..self.next_queue) {
            if !self.dropped.contains(&queue) {
                self.receive_all(queue);
            }
        }
        assert!(!self.has_pending_transfers(), "the outboxes did not drain");
    }

    fn has_pending_transfers(&self) -> bool {
        let mut machines = self.machines.iter();
        machines.any(|machine| machine.replica.shard.pending_transfers() > 0)
    }

    /// Receives and deletes all messages in a queue, with dead-lettering disabled.
    fn receive_all(&mut self, queue: u64) {
        let mut version = 1;
        if let Some((_, of_source)) = self.targets.get(&queue).copied() {
            version = of_source + 1;
            let (target, _) = self.targets[&queue];
            self.targets.insert(queue, (target, version));
            self.configure(queue, version, self.is_fifo(queue), None);
        }
        // Advance the clock past every visibility timeout.
        self.now_ms += 1_000;
        for index in 0..PARTITIONS {
            let partition = PartitionId {
                queue: QueueId(queue),
                index,
            };
            loop {
                let (received, messages) = self.receive_from(partition, version, 1_000);
                if received.is_empty() {
                    break;
                }
                for (delivered, message) in received.iter().zip(&messages) {
                    let expected = if version == 1 { self.receives_max } else { 0 };
                    assert!(
                        delivered.receive_count > expected,
                        "the receive count was not preserved"
                    );
                    self.delete(partition, version, delivered);
                    self.record_consumed(message, queue);
                }
            }
        }
    }

    pub(super) fn check(&self, seed: u64) {
        for number in 1..=self.messages_sent {
            let queues = self.consumed_from.get(&number).cloned().unwrap_or_default();
            assert_eq!(
                queues.len(),
                1,
                "SQUORUM_SEED={seed}: message {number} was consumed from queues {queues:?}"
            );
        }
    }

    /// Returns the number of messages that were consumed from a dead-letter queue.
    pub(super) fn moved(&self) -> usize {
        let queues = self.consumed_from.values().flatten();
        queues.filter(|queue| !SOURCES.contains(queue)).count()
    }

    pub(super) fn returned(&self) -> usize {
        self.returned
    }
}
