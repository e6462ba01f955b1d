//! Measures how busy a shard is, and which partitions receive its messages.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::cluster::ShardLoad;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Entry, FanOutBatch, Partition, Publish};
use squorum_types::{PartitionId, ShardId};

/// Maximum number of partitions in a sample. A busy partition is almost certain to be among the
/// first that receive a message.
const PARTITIONS_MAX: usize = 256;

/// The load meter of one replica. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct LoadMeter(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    sample: Mutex<LoadSample>,
    report: Mutex<Option<ShardLoad>>,
}

/// The work of a shard's leader since the previous sample.
#[derive(Debug, Default)]
pub struct LoadSample {
    /// Time in which commands were waiting to be proposed, or were in flight but not on the wire.
    pub busy: Duration,
    pub entries: u64,
    pub commands: u64,
    pub messages: u64,
    pub partitions: BTreeMap<PartitionId, Inflow>,
}

/// The messages that were added to a partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct Inflow {
    pub messages: u64,
    pub bytes: u64,
}

impl LoadMeter {
    pub(crate) fn add_busy(&self, time: Duration) {
        self.0.sample.lock().busy += time;
    }

    /// Records an entry that this node proposed to `shard`.
    pub(crate) fn record(&self, shard: ShardId, entry: &Entry) {
        let sample = &mut *self.0.sample.lock();
        sample.entries += 1;
        for command in entry.batches.iter().flat_map(|batch| &batch.commands) {
            sample.commands += 1;
            sample.add_operation(shard, command.operation.as_ref());
        }
    }

    /// Returns the measurements since the previous call.
    pub fn take_sample(&self) -> LoadSample {
        std::mem::take(&mut self.0.sample.lock())
    }

    /// Returns the latest report for gossip, if there is one.
    pub fn report(&self) -> Option<ShardLoad> {
        self.0.report.lock().clone()
    }

    pub fn set_report(&self, report: ShardLoad) {
        *self.0.report.lock() = Some(report);
    }
}

impl LoadSample {
    fn add_operation(&mut self, shard: ShardId, operation: Option<&Operation>) {
        match operation {
            Some(Operation::Send(send)) => {
                let bytes = send.messages.iter().map(|it| it.envelope.len()).sum();
                self.add(send.partition.as_ref(), send.messages.len(), bytes);
            }
            Some(Operation::Publish(publish)) => self.add_publish(shard, publish),
            Some(Operation::ReplaceNamed(replace)) => {
                (replace.publish.iter()).for_each(|publish| self.add_publish(shard, publish));
            }
            Some(Operation::AcceptTransfers(accept)) => {
                for transfer in &accept.transfers {
                    if let Some(message) = &transfer.message {
                        self.add(transfer.target.as_ref(), 1, message.envelope.len());
                    }
                    if let Some(batch) = &transfer.fan_out_batch {
                        self.add_fan_out(shard, batch);
                    }
                }
            }
            _ => {}
        }
    }

    fn add_publish(&mut self, shard: ShardId, publish: &Publish) {
        let publications = publish.publications.iter();
        for batch in publications.flat_map(|it| &it.fan_out_batches) {
            self.add_fan_out(shard, batch);
        }
    }

    fn add_fan_out(&mut self, shard: ShardId, batch: &FanOutBatch) {
        let recipients = batch.recipients.iter();
        for recipient in recipients.filter(|it| it.shard == u32::from(shard.0)) {
            self.add(recipient.partition.as_ref(), 1, batch.envelope.len());
        }
    }

    fn add(&mut self, partition: Option<&Partition>, messages: usize, bytes: usize) {
        let Some(Ok(partition)) = partition.map(PartitionId::try_from) else {
            return;
        };
        self.messages += messages as u64;
        if self.partitions.len() < PARTITIONS_MAX || self.partitions.contains_key(&partition) {
            let inflow = self.partitions.entry(partition).or_default();
            inflow.messages += messages as u64;
            inflow.bytes += bytes as u64;
        }
    }
}
