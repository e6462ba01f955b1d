//! Per-queue metrics. To bound the number of series, the node tracks a limited number of queues
//! individually and aggregates the rest.

use std::fmt;

use squorum_management::QueuesByName;
use squorum_node::{QueueCounts, QueueKey};

use super::encoder::MetricsEncoder;

/// The label value for the series that combines all queues or topics that are not tracked
/// individually. The value is not a valid queue or topic name, so it cannot collide with a real
/// one.
pub(super) const OTHERS: &str = "(others)";

type Counter = (&'static str, &'static str, fn(&QueueCounts) -> u64);

const COUNTERS: [Counter; 5] = [
    (
        "squorum_queue_messages_sent",
        "Number of messages sent to the queue through this node",
        |counts| counts.sent,
    ),
    (
        "squorum_queue_sent_bytes",
        "Total size of the messages sent to the queue through this node, including bodies \
         and attributes",
        |counts| counts.sent_bytes,
    ),
    (
        "squorum_queue_messages_received",
        "Number of messages received from the queue through this node, including redeliveries",
        |counts| counts.received,
    ),
    (
        "squorum_queue_messages_deleted",
        "Number of messages deleted from the queue through this node",
        |counts| counts.deleted,
    ),
    (
        "squorum_queue_dead_letters",
        "Number of messages moved from the queue to its dead-letter queue. Each move is \
         counted by the node that was leading the shard at the time",
        |counts| counts.dead_letters,
    ),
];

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, queues: &QueuesByName) -> fmt::Result {
    let named = &queues.queues;
    let states = named.iter().flat_map(|queue| {
        super::queues::states(&queue.messages).map(|(state, count)| {
            let [account, region, queue] = labels(&queue.key);
            ([account, region, queue, ("state", state)], count)
        })
    });
    encoder.gauges(
        "squorum_queue_messages",
        "Number of messages in the queue, counting only the partitions that this node leads",
        states,
    )?;
    let ages = named.iter().map(|queue| {
        let age = queue.messages.oldest_age.unwrap_or_default();
        (labels(&queue.key), age.as_secs_f64())
    });
    encoder.gauges(
        "squorum_queue_oldest_message_age_seconds",
        "Age of the queue's oldest message, counting only the partitions that this node \
         leads. The value is 0 if those partitions are empty",
        ages,
    )?;
    let dead_letter_queues = named.iter();
    let dead_letter_queues =
        dead_letter_queues.map(|queue| (labels(&queue.key), u64::from(queue.is_dead_letter_queue)));
    encoder.gauges(
        "squorum_queue_takes_dead_letters",
        "1 if another queue uses this queue as its dead-letter queue, otherwise 0",
        dead_letter_queues,
    )?;
    for (name, help, count) in COUNTERS {
        let counters = &queues.counters;
        let named = counters.named.iter();
        let named = named.map(|(key, counts)| (labels(key), count(counts)));
        let others = [("account", ""), ("region", ""), ("queue", OTHERS)];
        let others = (others, count(&counters.rest));
        encoder.counters(name, help, named.chain([others]))?;
    }
    Ok(())
}

fn labels(key: &QueueKey) -> [(&str, &str); 3] {
    [
        ("account", key.account.as_str()),
        ("region", key.region.as_str()),
        ("queue", key.name.as_str()),
    ]
}
