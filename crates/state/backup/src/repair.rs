//! Plans the repairs that make salvaged groups fit together.
//!
//! A survivor's replicas stopped at slightly different moments, so one group may reflect an event
//! that another has missed. The plan never removes a message, unless a purge or a queue deletion that
//! one group has recorded would have removed it too.

use std::collections::BTreeSet;

use squorum_meta::QueueKey;
use squorum_meta::backup::Repair as MetaRepair;
use squorum_proto::queue::{QueueRow, QueueSettings};
use squorum_queue::backup::Repair as ShardRepair;
use squorum_types::{
    AccountId, DeduplicationScope, FifoAttributes, FifoThroughputLimit, QueueArn, QueueAttributes,
    QueueId, QueueName, Region, ShardId,
};

use crate::Outline;

/// Number of queue IDs to leave unused. An outbox or a redrive policy may refer to a queue that no
/// surviving group knows, and its ID must not be given to a new queue.
const QUEUE_ID_MARGIN: u64 = 1 << 16;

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
}

pub fn plan(outline: &Outline) -> Plan {
    let mut plan = Plan::default();
    plan_transfers(outline, &mut plan);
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

fn plan_transfers(outline: &Outline, plan: &mut Plan) {
    for (source, sender) in outline.shards() {
        for (target, receiver) in outline.shards() {
            let (pending, expected) = (sender.outbox(target), receiver.expected_from(source));
            if expected < pending.start {
                // The target would wait forever for transfers that the source no longer has.
                plan.effects.lost_transfers += pending.start - expected;
                let below = pending.start;
                let repair = ShardRepair::SkipIncoming { source, below };
                plan.shards.push((target, repair));
            } else if expected > pending.end {
                // The source would reuse numbers, and the target would discard them as repeats.
                plan.effects.duplicated_transfers += expected - pending.end;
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
        (Some(record), _) => (record.info.version, record.purge_id),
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

/// Gives a name to a queue that was created after the metadata replica stopped.
fn adopt(outline: &Outline, queue: QueueId, settings: &QueueSettings, plan: &mut Plan) {
    let partitions = outline.shards.iter().flat_map(|it| it.partitions_of(queue));
    let partition_count = partitions.map(|(id, _)| id.index + 1).max().unwrap_or(1);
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
    });
}
