//! Drains all queues at the end of a run and checks that no data is left behind.

use squorum_proto::queue as proto;
use squorum_proto::queue::RejectionReason;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::PartitionStatus;

use crate::model::PartitionKey;
use crate::run::{Run, same};

/// An idle period longer than any visibility timeout, delay or session lifetime.
const IDLE_MS: u64 = 13 * 3_600_000;
const DRAINING_SESSION: u64 = 1 << 50;

/// Applies an empty entry with a timestamp far in the future, so that the existing sessions expire.
fn idle(run: &mut Run) -> Result<(), String> {
    let entry = proto::Entry {
        now_ms: run.clock_ms() + IDLE_MS,
        first_stamp: true,
        ..Default::default()
    };
    run.apply(&entry, false).map(drop)
}

struct Drainer<'a> {
    run: &'a mut Run,
    session: u64,
    number: u64,
    ticks_to_sweep: usize,
}

/// Receives and deletes all messages. Checks that no message was lost and that the store contains
/// only the expected permanent rows.
pub(crate) fn drain(run: &mut Run, ticks_to_sweep: usize) -> Result<(), String> {
    // The shard might be at its session limit, in which case we could not open our own session.
    idle(run)?;
    let mut drainer = Drainer {
        run,
        session: DRAINING_SESSION,
        number: 0,
        ticks_to_sweep,
    };
    drainer.command(Operation::OpenSession(proto::OpenSession {}))?;
    for (key, version) in drainer.run.history.partitions() {
        drainer.drain_partition(key, version)?;
    }
    drainer.run.history.nothing_lost()?;
    drainer.sweep()?;
    drainer.run.settle()
}

impl Drainer<'_> {
    /// Runs one command and acknowledges all earlier commands.
    fn command(&mut self, operation: Operation) -> Result<proto::Outcome, String> {
        self.number += 1;
        let command = proto::Command {
            number: self.number,
            operation: Some(operation),
            restore_number: 0,
        };
        let batch = proto::SessionBatch {
            session: self.session,
            acknowledged_below: self.number,
            commands: vec![command],
            ..Default::default()
        };
        let now_ms = self.run.clock_ms() + 1;
        let entry = proto::Entry {
            now_ms,
            first_stamp: false,
            wall_ahead_ms: 0,
            batches: vec![batch],
            clock_restore: 0,
            move_bytes_max: None,
        };
        let mut outcomes = self.run.apply(&entry, true)?;
        outcomes
            .pop()
            .ok_or_else(|| "the entry produced no outcome".to_owned())
    }

    fn drain_partition(&mut self, key: PartitionKey, version: u64) -> Result<(), String> {
        let partition = Some(proto::Partition {
            queue: key.0,
            index: key.1,
        });
        // Each iteration either receives a message or makes progress on unfinished work, so this is
        // far more iterations than we should need.
        for _ in 0..100_000 {
            let receive = proto::Receive {
                partition,
                version,
                messages_max: 10,
                visibility_timeout_ms: 30_000,
                ..Default::default()
            };
            let outcome = self.command(Operation::Receive(receive))?;
            let received = match outcome.kind {
                Some(Kind::Received(received)) => received,
                Some(Kind::Rejected(rejected))
                    if rejected.rejection() == RejectionReason::OverLimit =>
                {
                    proto::Received::default()
                }
                _ => {
                    return Err(format!(
                        "unexpected receive outcome while draining {key:?}: {outcome:?}"
                    ));
                }
            };
            if received.messages.is_empty() {
                if self.run.has_unfinished_work(key) {
                    let partitions = partition.into_iter().collect();
                    self.command(Operation::Tick(proto::Tick { partitions }))?;
                    continue;
                }
                let status = self.run.status(key);
                if status.deliverable > 0 {
                    // The receive returned nothing because it used up its budget skipping removed
                    // messages. Try again.
                    continue;
                }
                let empty = PartitionStatus::default();
                return same(
                    &format!("status of {key:?} after draining"),
                    &empty,
                    &status,
                );
            }
            let deliveries = received
                .messages
                .iter()
                .map(|delivered| proto::DeliveryReference {
                    seq: delivered.seq,
                    delivery_number: delivered.delivery_number,
                });
            let deliveries = deliveries.collect();
            self.command(Operation::Delete(proto::Delete {
                partition,
                version,
                deliveries,
            }))?;
        }
        Err(format!("could not drain partition {key:?}"))
    }

    /// Waits for records to expire and for garbage collection to finish, then checks the number of
    /// remaining rows.
    fn sweep(&mut self) -> Result<(), String> {
        idle(self.run)?;
        (self.session, self.number) = (DRAINING_SESSION + 1, 0);
        self.command(Operation::OpenSession(proto::OpenSession {}))?;
        let partitions = self.run.history.partitions();
        let named = partitions.iter().map(|(key, _)| proto::Partition {
            queue: key.0,
            index: key.1,
        });
        let tick = proto::Tick {
            partitions: named.collect(),
        };
        // Each partition and each queue keeps one row permanently. Only three other rows should
        // remain: the shard's row, our session's row, and the row with the last tick's outcome.
        let kept = 3 + partitions.len() + self.run.history.queues_count();
        for _ in 0..self.ticks_to_sweep {
            self.command(Operation::Tick(tick.clone()))?;
            if self.run.replica().rows_count() == kept {
                break;
            }
        }
        same(
            "rows after draining",
            &kept,
            &self.run.replica().rows_count(),
        )?;
        same(
            "background work after draining",
            &false,
            &self.run.background_work(),
        )
    }
}
