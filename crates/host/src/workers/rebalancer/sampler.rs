//! Summarizes the backlog and load of this node's replicas for its gossip report.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use squorum_node::replicas::LoadSample;
use squorum_node::shards::Replica;
use squorum_proto::cluster::{PartitionLoad, ShardLoad};
use squorum_queue::messages_range;
use squorum_store::Store;
use tokio::time::{Instant, sleep};

use crate::node::Node;

const INTERVAL: Duration = Duration::from_secs(1);
/// The backlog is measured in every so many samples, because that visits every partition.
const SAMPLES_PER_BACKLOG: u64 = 3;

/// Maximum number of partitions of a shard that are reported, and whose size is measured.
const REPORTED_MAX: usize = 4;
const MEASURED_MAX: usize = 256;

/// The range of sizes that a stored message is assumed to have. The state store's estimate omits
/// recent writes, and includes deleted messages.
const MESSAGE_BYTES_MIN: u64 = 256;
const MESSAGE_BYTES_MAX: u64 = 1 << 20;

pub(in crate::workers) async fn run(node: Arc<Node>) {
    let mut sampled_at = Instant::now();
    for round in 0..=u64::MAX {
        let elapsed = std::mem::replace(&mut sampled_at, Instant::now()).elapsed();
        for replica in node.shards.replicas() {
            let known = replica
                .load
                .report()
                .filter(|_| round % SAMPLES_PER_BACKLOG != 0);
            let report = ShardLoad {
                shard: replica.id.0.into(),
                backlog_bytes: known
                    .map_or_else(|| backlog_bytes(&node, &replica), |it| it.backlog_bytes),
                ..summarize(&replica, replica.load.take_sample(), elapsed)
            };
            replica.load.set_report(report);
        }
        sleep(INTERVAL).await;
    }
}

fn backlog_bytes(node: &Node, replica: &Replica) -> u64 {
    let (mut ranges, mut counts) = (Vec::new(), Vec::new());
    for partition in replica.readiness.largest(MEASURED_MAX) {
        // The disk space of other partitions consists mostly of deleted messages, which are no
        // reason to move a replica.
        if replica.has_backlog(partition) {
            ranges.push(messages_range(replica.id, partition));
            counts.push(replica.readiness.status(partition).messages());
        }
    }
    if ranges.is_empty() {
        return 0;
    }
    let sizes = node.store.disk_bytes(&ranges).into_iter().zip(counts);
    let sizes = sizes
        .map(|(bytes, count)| bytes.clamp(count * MESSAGE_BYTES_MIN, count * MESSAGE_BYTES_MAX));
    sizes.sum()
}

fn summarize(replica: &Replica, sample: LoadSample, elapsed: Duration) -> ShardLoad {
    let mut inflows = Vec::from_iter(sample.partitions);
    inflows.sort_by_key(|(_, inflow)| Reverse(inflow.messages));
    let partitions = inflows
        .iter()
        .take(REPORTED_MAX)
        .map(|(partition, inflow)| {
            let stored = replica.readiness.status(*partition).messages();
            PartitionLoad {
                queue: partition.queue.0,
                share_percent: (inflow.messages * 100 / sample.messages.max(1)) as u32,
                bytes: stored * (inflow.bytes / inflow.messages.max(1)),
            }
        });
    ShardLoad {
        busy_percent: (sample.busy.as_micros() * 100 / elapsed.as_micros().max(1)).min(100) as u32,
        commands_per_entry: (sample.commands / sample.entries.max(1)) as u32,
        partitions: partitions.collect(),
        ..ShardLoad::default()
    }
}
