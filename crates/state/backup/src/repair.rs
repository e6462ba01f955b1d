//! Plans the repairs that make salvaged groups fit together.
//!
//! A survivor's replicas stopped at slightly different moments, so one group may reflect an event
//! that another has missed. The plan never removes a message, unless a purge or a queue deletion that
//! one group has recorded would have removed it too.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::QueueKey;
use squorum_meta::backup::Repair as MetaRepair;
use squorum_proto::queue::{QueueRow, QueueSettings};
use squorum_queue::backup::Repair as ShardRepair;
use squorum_types::service::QueueInfo;
use squorum_types::{
    AccountId, DeduplicationScope, FifoAttributes, FifoThroughputLimit, PartitionId, QueueArn,
    QueueAttributes, QueueId, QueueName, Region, ShardId,
};

use crate::Outline;

/// Number of queue IDs to leave unused. An outbox or a redrive policy may refer to a queue that no
/// surviving group knows, and its ID must not be given to a new queue.
const QUEUE_ID_MARGIN: u64 = 1 << 16;

/// A recovery raises a shard's transfer numbers by 65,536 for every millisecond that has passed, so
/// it leaves a gap of at least this size.
const SKIPPED_NUMBERS_MIN: u64 = 1 << 24;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Plan {
    pub meta: Vec<MetaRepair>,
    pub shards: Vec<(ShardId, ShardRepair)>,
    pub effects: Effects,
}

/// The consequences of a [`Plan`] that an operator must know about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// Number of dead-lettered, redriven or published messages that had left one shard but are
    /// missing from their destination.
    pub lost_transfers: u64,
    /// Number of such messages that reached their destination but may also be in their source.
    pub duplicated_transfers: u64,
    /// The queues whose definition was lost, under the names that they were given.
    pub adopted_queues: Vec<QueueArn>,
    /// The queues that have a partition in a missing shard.
    pub incomplete_queues: Vec<QueueArn>,
}

/// Plans the repairs. `missing` lists the shards that no survivor has. They are empty in `outline`.
pub fn plan(outline: &Outline, missing: &BTreeSet<ShardId>) -> Plan {
    let mut plan = Plan::default();
    plan_transfers(outline, missing, &mut plan);
    for record in outline.queues.values() {
        let mut partitions = record.info.partitions(outline.cluster.shard_count);
        if partitions.any(|partition| missing.contains(&partition.shard)) {
            plan.effects.incomplete_queues.push(record.info.arn());
        }
    }
    let known = outline.shards.iter().flat_map(|shard| shard.queues.keys());
    let queues = BTreeSet::from_iter(known.copied());
    for queue in &queues {
        plan_queue(outline, *queue, &mut plan);
    }
    let next_id = queues.last().map_or(0, |last| last.0 + 1);
    let next_id = next_id.max(outline.next_queue_id) + QUEUE_ID_MARGIN;
    plan.meta.push(MetaRepair::SkipQueueIds(next_id));
    plan
}

fn plan_transfers(outline: &Outline, missing: &BTreeSet<ShardId>, plan: &mut Plan) {
    for (source, sender) in outline.shards() {
        for (target, receiver) in outline.shards() {
            let (pending, expected) = (sender.outbox(target), receiver.expected_from(source));
            // A missing shard has forgotten every transfer, including those of long ago.
            let is_counted = !missing.contains(&source) && !missing.contains(&target);
            let count = |transfers| if is_counted { transfers } else { 0 };
            if expected < pending.start {
                // The target would wait forever for transfers that the source no longer has.
                let gap = pending.start - expected;
                if !sender.is_recovered || gap < SKIPPED_NUMBERS_MIN {
                    plan.effects.lost_transfers += count(gap);
                }
                let below = pending.start;
                let repair = ShardRepair::SkipIncoming { source, below };
                plan.shards.push((target, repair));
            } else if expected > pending.end {
                // The source would reuse numbers, and the target would discard them as repeats.
                plan.effects.duplicated_transfers += count(expected - pending.end);
                let inbox = receiver.inboxes.get(&source);
                let repair = ShardRepair::SkipOutgoing {
                    target,
                    below: expected,
                    gone: inbox.map(|inbox| inbox.gone.clone()).unwrap_or_default(),
                };
                plan.shards.push((source, repair));
            }
        }
    }
}

fn plan_queue(outline: &Outline, queue: QueueId, plan: &mut Plan) {
    let shards = outline.shards();
    let rows = shards.filter_map(|(id, shard)| Some((id, shard.queues.get(&queue)?)));
    let rows: Vec<(ShardId, &QueueRow)> = rows.collect();
    let record = outline.queues.get(&queue);
    let was_deleted = rows.iter().any(|(_, row)| row.dropped)
        || (record.is_none() && queue.0 < outline.next_queue_id);
    if was_deleted {
        let live = rows.iter().filter(|(_, row)| !row.dropped);
        plan.shards
            .extend(live.map(|(id, _)| (*id, ShardRepair::Drop(queue))));
        plan.meta.extend(record.map(|_| MetaRepair::Delete(queue)));
        return;
    }
    let newest = rows
        .iter()
        .map(|(_, row)| *row)
        .max_by_key(|row| row.version);
    let Some(newest) = newest else { return };
    let (version, purge_id) = match (record, &newest.settings) {
        (Some(record), _) => {
            widen(outline, &record.info, plan);
            (record.info.version, record.purge_id)
        }
        (None, Some(settings)) => {
            adopt(outline, queue, settings, plan);
            (0, 0)
        }
        (None, None) => return,
    };
    let newest_purge = rows.iter().map(|(_, row)| row.purge_id).max().unwrap_or(0);
    if rows.iter().any(|(_, row)| row.version != version) || newest_purge > purge_id {
        plan.meta.push(MetaRepair::Reconfigure {
            queue,
            // The metadata's settings must win over the shards' settings of the same version.
            version: newest.version + 1,
            purge_id: newest_purge,
        });
    }
    let unpurged = rows.iter().filter(|(_, row)| row.purge_id < purge_id);
    let purge = ShardRepair::Purge { queue, purge_id };
    plan.shards
        .extend(unpurged.map(|(id, _)| (*id, purge.clone())));

    let latest_task = outline.move_tasks.get(&queue).copied().unwrap_or(0);
    for (shard, summary) in outline.shards() {
        for (id, row) in summary.partitions_of(queue) {
            if row.move_progress.is_some_and(|it| it.task > latest_task) {
                plan.shards.push((shard, ShardRepair::ForgetMove(*id)));
            }
        }
    }
}

/// Returns the shard of each partition of `queue` that the shards know.
fn stored_partitions(outline: &Outline, queue: QueueId) -> BTreeMap<u16, ShardId> {
    let partitions = outline.shards().flat_map(|(shard, summary)| {
        let stored = summary.partitions_of(queue);
        stored.map(move |(id, _)| (id.index, shard))
    });
    partitions.collect()
}

/// Returns a list of shards that contains the `known` partitions. A partition in between has never
/// been used, so it gets any shard that the queue does not use yet.
fn list_shards(outline: &Outline, known: &BTreeMap<u16, ShardId>) -> Vec<ShardId> {
    let all = outline.shards().map(|(id, _)| id);
    let mut unused = all.filter(|id| !known.values().any(|used| used == id));
    let count = known.last_key_value().map_or(0, |(index, _)| index + 1);
    let shards = (0..count).map(|index| known.get(&index).copied().or_else(|| unused.next()));
    shards.map(|shard| shard.unwrap_or(ShardId(0))).collect()
}

/// Adds the partitions that a queue received after the metadata replica stopped.
fn widen(outline: &Outline, queue: &QueueInfo, plan: &mut Plan) {
    let mut known = stored_partitions(outline, queue.id);
    if known.keys().any(|index| *index >= queue.partition_count) {
        let listed = queue.partitions(outline.cluster.shard_count);
        known.extend(listed.map(|partition| (partition.id.index, partition.shard)));
        plan.meta.push(MetaRepair::SetShards {
            queue: queue.id,
            shards: list_shards(outline, &known),
        });
    }
}

/// Gives a name to a queue that was created after the metadata replica stopped.
fn adopt(outline: &Outline, queue: QueueId, settings: &QueueSettings, plan: &mut Plan) {
    let known = stored_partitions(outline, queue);
    let partition_count = known.last_key_value().map_or(1, |(index, _)| index + 1);
    let follows_formula = known.iter().all(|(&index, shard)| {
        PartitionId { queue, index }.shard(outline.cluster.shard_count) == *shard
    });
    let fifo = FifoAttributes {
        deduplication_scope: match partition_count {
            1 => DeduplicationScope::Queue,
            _ => DeduplicationScope::MessageGroup,
        },
        content_based_deduplication: false,
        fifo_throughput_limit: FifoThroughputLimit::PerQueue,
    };
    let attributes = QueueAttributes {
        delay_seconds: (settings.delay_ms / 1000) as u32,
        message_retention_seconds: (settings.retention_ms / 1000) as u32,
        fifo: settings.fifo.then_some(fifo),
        ..QueueAttributes::standard()
    };
    let suffix = if settings.fifo { ".fifo" } else { "" };
    let name = QueueName::parse(&format!("salvaged-queue-{}{suffix}", queue.0));
    let key = QueueKey {
        account: AccountId::default(),
        region: Region::default(),
        name: name.expect("the generated name should be valid"),
    };
    plan.effects.adopted_queues.push(QueueArn::from(&key));
    plan.meta.push(MetaRepair::Adopt {
        queue,
        key,
        attributes: Box::new(attributes),
        partition_count,
        shards: match follows_formula {
            true => Vec::new(),
            false => list_shards(outline, &known),
        },
    });
}
