//! A metadata group and two shards on one in-memory store, driven directly with log entries.

use bytes::Bytes;
use squorum_backup::chunk::{self, Piece};
use squorum_backup::{FormatError, Group, Outline, Verifier};
use squorum_meta::command::{Bootstrap, CreateQueue, RequestId};
use squorum_meta::{ClusterId, Command, FeatureLevel, Meta, Outcome, QueueKey};
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto};
use squorum_queue::backup::Summary;
use squorum_queue::{CommandOutcome, Limits, Shard};
use squorum_store::Overlay;
use squorum_store::memory::MemoryStore;
use squorum_types::{
    AccountId, GroupId, NodeId, QueueAttributes, QueueName, ReceiptHandleKey, Region, ShardId,
    Timestamp,
};

/// The level that introduced restores. The expected digests depend on it, so it must not follow the
/// newest level.
const FEATURE_LEVEL: u32 = 8;
pub(crate) const START_MS: u64 = 1_700_000_000_000;
pub(crate) const DAY_MS: u64 = 24 * 3_600_000;
pub(crate) const RETENTION_MS: u64 = 4 * DAY_MS;
pub(crate) const VISIBILITY_MS: u64 = 30_000;

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) store: MemoryStore,
    pub(crate) wall_ms: u64,
    /// The restore number that commands carry.
    pub(crate) restore_number: u32,
    number: u64,
}

impl Cluster {
    pub(crate) fn new(id: u8, wall_ms: u64) -> Cluster {
        let mut cluster = Cluster {
            store: MemoryStore::new(),
            wall_ms,
            restore_number: 0,
            number: 0,
        };
        cluster.meta(Command::Bootstrap(Bootstrap {
            cluster_id: ClusterId([id; 16]),
            shard_count: 2,
            receipt_handle_key: ReceiptHandleKey([id; 32]),
            node: NodeId(1),
            settings: Default::default(),
            feature_level: FeatureLevel::at(FEATURE_LEVEL),
            members: Vec::new(),
            records: None,
            replication_factor: None,
        }));
        for shard in 0..2 {
            let level = FEATURE_LEVEL;
            cluster.run(
                shard,
                Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { level }),
            );
        }
        cluster
    }

    /// Returns an independent copy of the cluster.
    pub(crate) fn fork(&self) -> Cluster {
        squorum_store::Store::flush(&self.store).unwrap();
        Cluster {
            store: self.store.fork(0),
            ..*self
        }
    }

    pub(crate) fn meta(&mut self, command: Command) -> Outcome {
        let entry = squorum_proto::meta::Entry {
            now_ms: self.wall_ms,
            first_stamp: true,
            wall_ahead_ms: 0,
            commands: vec![squorum_proto::meta::Command {
                restore_number: self.restore_number,
                ..(&command).into()
            }],
        };
        let mut txn = Overlay::new(&self.store);
        let mut applied = Meta::open(&txn).unwrap().apply(&mut txn, &entry).unwrap();
        txn.commit().unwrap();
        applied.outcomes.remove(0)
    }

    pub(crate) fn create_queue(&mut self, name: &str) -> Outcome {
        self.number += 1;
        self.meta(Command::CreateQueue(Box::new(CreateQueue {
            key: QueueKey {
                account: AccountId::default(),
                region: Region::default(),
                name: QueueName::parse(name).unwrap(),
            },
            attributes: QueueAttributes::standard(),
            given: Default::default(),
            partition_count: 1,
            request_id: RequestId(u128::from(self.number).to_be_bytes()),
            tags: Default::default(),
            allows_recent_deletion: false,
            deduplication_key: 0,
            shards: Vec::new(),
            controls: None,
        })))
    }

    pub(crate) fn shard(&self, shard: u16) -> Shard {
        Shard::open(&self.store, ShardId(shard), Limits::default()).unwrap()
    }

    pub(crate) fn summary(&self, shard: u16) -> Summary {
        Summary::read(&self.store, ShardId(shard)).unwrap()
    }

    pub(crate) fn outline(&self) -> Outline {
        Outline::read(&self.store, |shard| Summary::read(&self.store, shard)).unwrap()
    }

    /// Returns an entry that a leader with the shard's current clock would build.
    pub(crate) fn entry(&mut self, shard: u16, operation: Operation) -> proto::Entry {
        let state = self.shard(shard);
        let commands =
            [Operation::OpenSession(proto::OpenSession {}), operation].map(|operation| {
                self.number += 1;
                proto::Command {
                    number: self.number,
                    restore_number: self.restore_number,
                    operation: Some(operation),
                }
            });
        proto::Entry {
            now_ms: self.wall_ms.saturating_add_signed(-state.wall_ahead_ms()),
            first_stamp: true,
            wall_ahead_ms: state.wall_ahead_ms(),
            clock_restore: state.clock_restore(),
            move_bytes_max: None,
            batches: vec![proto::SessionBatch {
                session: 1,
                acknowledged_below: self.number - 1,
                acknowledged: Vec::new(),
                commands: commands.into(),
            }],
        }
    }

    /// Applies an entry to a freshly opened shard, so that every test also covers restarts.
    pub(crate) fn apply(&mut self, shard: u16, entry: &proto::Entry) -> CommandOutcome {
        let mut txn = Overlay::new(&self.store);
        let mut applied = self.shard(shard).apply(&mut txn, entry, true).unwrap();
        txn.commit().unwrap();
        applied.outcomes.pop().unwrap()
    }

    pub(crate) fn run(&mut self, shard: u16, operation: Operation) -> Kind {
        let entry = self.entry(shard, operation);
        self.apply(shard, &entry).outcome.kind.unwrap()
    }

    pub(crate) fn configure(&mut self, shard: u16, queue: u64, settings: proto::QueueSettings) {
        let settings = Some(proto::QueueSettings {
            retention_ms: RETENTION_MS,
            ..settings
        });
        self.run(
            shard,
            Operation::Configure(proto::Configure {
                queue,
                version: 1,
                settings,
            }),
        );
    }

    fn target(&self, shard: u16, queue: u64) -> (Option<proto::Partition>, u64) {
        let version = self.summary(shard).queues[&squorum_types::QueueId(queue)].version;
        (Some(proto::Partition { queue, index: 0 }), version)
    }

    /// Sends one message for each body. A FIFO queue deduplicates them by their first 16 bytes.
    pub(crate) fn send(&mut self, shard: u16, queue: u64, bodies: &[impl AsRef<str>]) -> Kind {
        let settings = self.summary(shard).queues[&squorum_types::QueueId(queue)]
            .settings
            .clone();
        let is_fifo = settings.unwrap().fifo;
        let messages = bodies.iter().map(|body| {
            let id = Bytes::from(format!("{:16.16}", body.as_ref()));
            proto::NewMessage {
                envelope: Bytes::copy_from_slice(body.as_ref().as_bytes()),
                group_id: if is_fifo { "group" } else { "" }.to_owned(),
                deduplication_hash: if is_fifo { id.clone() } else { Bytes::new() },
                id,
                ..Default::default()
            }
        });
        let ((partition, version), messages) = (self.target(shard, queue), messages.collect());
        self.run(
            shard,
            Operation::Send(proto::Send {
                partition,
                version,
                messages,
            }),
        )
    }

    pub(crate) fn receive(&mut self, shard: u16, queue: u64, count: u32) -> Vec<Received> {
        let (partition, version) = self.target(shard, queue);
        let receive = proto::Receive {
            partition,
            version,
            messages_max: count,
            visibility_timeout_ms: VISIBILITY_MS,
            ..Default::default()
        };
        let entry = self.entry(shard, Operation::Receive(receive));
        let CommandOutcome {
            outcome, messages, ..
        } = self.apply(shard, &entry);
        let Some(Kind::Received(received)) = outcome.kind else {
            panic!("{outcome:?}");
        };
        let messages = received.messages.iter().zip(messages);
        let messages = messages.map(|(delivered, stored)| Received {
            body: String::from_utf8_lossy(&stored.envelope).into_owned(),
            sent_at_ms: stored.sent_at.0,
            handle: proto::DeliveryReference {
                seq: delivered.seq,
                delivery_number: delivered.delivery_number,
            },
        });
        messages.collect()
    }

    pub(crate) fn delete(&mut self, shard: u16, queue: u64, messages: &[Received]) {
        let (partition, version) = self.target(shard, queue);
        let deliveries = messages.iter().map(|message| message.handle).collect();
        self.run(
            shard,
            Operation::Delete(proto::Delete {
                partition,
                version,
                deliveries,
            }),
        );
    }

    /// Returns the number of messages that a shard holds in any state.
    pub(crate) fn stored(&self, shard: u16) -> u64 {
        let rows = self.summary(shard).partitions.into_values();
        rows.map(|row| row.visible + row.in_flight + row.delayed)
            .sum()
    }

    pub(crate) fn pieces(&self, group: u32) -> Vec<Piece> {
        let (mut pieces, mut start) = (Vec::new(), Bytes::new());
        while let Some((piece, next)) = chunk::read(&self.store, GroupId(group), &start).unwrap() {
            pieces.push(piece);
            start = next;
        }
        pieces
    }

    /// Verifies a backup of the cluster, from which `is_kept` may remove chunks.
    pub(crate) fn verify(&self, is_kept: impl Fn(&Piece) -> bool) -> Result<Outline, FormatError> {
        let outline = self.outline();
        let groups = vec![Group::default(); outline.shards.len() + 1];
        let manifest = outline.manifest(Timestamp(self.wall_ms), false, groups);
        let mut verifier = Verifier::new(&manifest)?;
        for group in 0..manifest.groups.len() as u32 {
            for piece in self.pieces(group).into_iter().filter(&is_kept) {
                verifier.add(GroupId(group), &piece.reference(), piece.contents)?;
            }
        }
        verifier.finish()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Received {
    pub(crate) body: String,
    pub(crate) sent_at_ms: u64,
    pub(crate) handle: proto::DeliveryReference,
}

pub(crate) fn bodies(messages: &[Received]) -> Vec<&str> {
    messages.iter().map(|message| &*message.body).collect()
}

/// Returns settings that move a message to queue 2, which is on shard 0, after one receive.
pub(crate) fn with_dead_letters() -> proto::QueueSettings {
    proto::QueueSettings {
        dead_letters: Some(proto::DeadLetters {
            receives_max: 1,
            target: Some(proto::TransferTarget {
                queue: 2,
                partition_count: 1,
                shard_count: 2,
                shards: Vec::new(),
            }),
            source_arn: "arn".to_owned(),
        }),
        ..Default::default()
    }
}

/// Moves a new message from queue 1 to the outbox of shard 1.
pub(crate) fn dead_letter(cluster: &mut Cluster, body: &str) {
    cluster.send(1, 1, &[body]);
    cluster.receive(1, 1, 1);
    cluster.wall_ms += VISIBILITY_MS;
    assert!(cluster.receive(1, 1, 1).is_empty());
}
