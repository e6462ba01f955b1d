//! Tests of the delivery controls and of the causes of dead letters.

mod causes;
mod limits;
mod retries;

use squorum_proto::encode_controls;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::{CreditNotice, PartitionStatus, read_credit_notices};
use squorum_types::controls::{Control, Controls};
use squorum_types::{Feature, PartitionId, QueueId};

use crate::replica::SHARD;
use crate::scenario::{RETENTION_MS, Scenario};

const PARTITIONS: u16 = 3;
const TIMEOUT_MS: u64 = 30_000;

/// A queue whose partitions are all on one shard. The test carries their notices.
struct Queue {
    shard: Scenario,
    settings: proto::QueueSettings,
    controls: Controls,
    version: u64,
    epoch: u64,
    sent: u128,
}

fn id(index: u16) -> PartitionId {
    PartitionId {
        queue: QueueId(1),
        index,
    }
}

fn target(queue: u64, count: u16) -> Option<proto::TransferTarget> {
    Some(proto::TransferTarget {
        queue,
        partition_count: count.into(),
        shard_count: 4,
        shards: vec![SHARD.0.into(); count.into()],
    })
}

impl Queue {
    fn new(fifo: bool) -> Queue {
        let settings = proto::QueueSettings {
            fifo,
            retention_ms: RETENTION_MS,
            ..Default::default()
        };
        let mut shard = Scenario::with(|_| (), settings.clone());
        shard.run(Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel {
            level: Feature::Controls.level(),
        }));
        Queue {
            shard,
            settings,
            controls: Controls::default(),
            version: 1,
            epoch: 0,
            sent: 0,
        }
    }

    fn set(&mut self, control: Control, text: &str) {
        let old = self.controls.limits;
        self.controls.set(control, text).unwrap();
        self.version += 1;
        if self.controls.limits != old {
            self.epoch = self.version * u64::from(self.controls.limits.is_any());
        }
        self.settings.controls = encode_controls(&self.controls, self.epoch);
        self.settings.layout = target(1, PARTITIONS).filter(|_| self.epoch > 0);
        let configured = self.run(Operation::Configure(proto::Configure {
            queue: 1,
            version: self.version,
            settings: Some(self.settings.clone()),
        }));
        assert!(matches!(configured, Kind::Done(_)), "{configured:?}");
    }

    /// Makes the queue its own dead-letter queue, which keeps the test on one partition.
    fn dead_letter_after(&mut self, receives_max: u64) {
        self.settings.dead_letters = Some(proto::DeadLetters {
            receives_max,
            target: target(1, 1),
            source_arn: "source".to_owned(),
        });
        self.set(Control::Paused, "off");
    }

    fn run(&mut self, operation: Operation) -> Kind {
        self.shard.run(operation).outcome.kind.unwrap()
    }

    /// Sends messages of one group, and returns the number that were accepted.
    fn send(&mut self, index: u16, count: usize) -> usize {
        let messages = (self.sent..).take(count).map(Queue::message).collect();
        self.sent += count as u128;
        self.send_all(index, messages)
    }

    fn message(number: u128) -> proto::NewMessage {
        proto::NewMessage {
            id: number.to_be_bytes().to_vec().into(),
            deduplication_hash: number.to_be_bytes().to_vec().into(),
            group_id: "group".to_owned(),
            ..Default::default()
        }
    }

    fn send_all(&mut self, index: u16, messages: Vec<proto::NewMessage>) -> usize {
        let Kind::Sent(sent) = self.run(Operation::Send(proto::Send {
            partition: Some(id(index).into()),
            version: self.version,
            messages,
        })) else {
            panic!("the send was rejected");
        };
        sent.messages.iter().filter(|it| !it.is_refused).count()
    }

    fn receive(&mut self, index: u16, count: u32) -> Vec<proto::DeliveryReference> {
        let Kind::Received(received) = self.run(Operation::Receive(proto::Receive {
            partition: Some(id(index).into()),
            version: self.version,
            messages_max: count,
            visibility_timeout_ms: TIMEOUT_MS,
            ..Default::default()
        })) else {
            panic!("the receive was rejected");
        };
        let reference = |it: &proto::DeliveredMessage| proto::DeliveryReference {
            seq: it.seq,
            delivery_number: it.delivery_number,
        };
        received.messages.iter().map(reference).collect()
    }

    fn delete(&mut self, index: u16, deliveries: Vec<proto::DeliveryReference>) {
        self.run(Operation::Delete(proto::Delete {
            partition: Some(id(index).into()),
            version: self.version,
            deliveries,
        }));
    }

    fn hide(&mut self, delivery: proto::DeliveryReference, timeout_ms: u64) {
        self.change(proto::VisibilityChange {
            delivery: Some(delivery),
            visibility_timeout_ms: timeout_ms,
            ..Default::default()
        });
    }

    fn change(&mut self, change: proto::VisibilityChange) {
        self.run(Operation::ChangeVisibility(proto::ChangeVisibility {
            partition: Some(id(0).into()),
            version: self.version,
            changes: vec![change],
        }));
    }

    fn act(&mut self, action: proto::MessageAction, seq: u64) {
        self.run(Operation::ActOnMessages(proto::ActOnMessages {
            partition: Some(id(0).into()),
            version: self.version,
            action: action.into(),
            messages: vec![proto::SelectedMessage {
                seq,
                target: target(1, 1),
            }],
            include_in_flight: false,
        }));
    }

    /// Lets time pass, and returns the status that a tick reports for a partition.
    fn after(&mut self, elapsed_ms: u64, index: u16) -> PartitionStatus {
        self.shard.now_ms += elapsed_ms;
        let partitions = vec![id(index).into()];
        self.run(Operation::Tick(proto::Tick { partitions }));
        let mut statuses = self.shard.statuses.iter();
        statuses.find(|it| it.0 == id(index)).unwrap().1.unwrap()
    }

    fn notices(&self, from: u16) -> Vec<Operation> {
        let notices = read_credit_notices(&self.shard.replica.store, SHARD, id(from)).unwrap();
        let operations = notices.into_iter().map(|notice| match notice {
            CreditNotice::Report(credit) => Operation::ReportCredit(proto::ReportCredit {
                from: Some(id(from).into()),
                credit: Some(credit),
            }),
            CreditNotice::Grant { index, epoch, loan } => {
                Operation::GrantCredit(proto::GrantCredit {
                    partition: Some(id(index).into()),
                    epoch,
                    loan: Some(loan),
                })
            }
        });
        operations.collect()
    }

    /// Delivers every report and the loans that follow from it, twice, which completes a recall.
    fn exchange(&mut self) {
        for from in [1, 2, 0, 1, 2, 0] {
            for notice in self.notices(from) {
                self.run(notice);
            }
        }
    }
}
