//! Queues by name: as many as a node names, the rest in a sum.

use std::fmt;

use squorum_node::{QueueCounts, QueueKey, QueuesByName};

use super::sheet::MetricsEncoder;

/// No queue or topic can have this name.
pub(super) const OTHERS: &str = "(others)";

type Counter = (&'static str, &'static str, fn(&QueueCounts) -> u64);

const COUNTERS: [Counter; 5] = [
    (
        "squorum_queue_messages_sent",
        "Messages that clients sent through this node",
        |counts| counts.sent,
    ),
    (
        "squorum_queue_sent_bytes",
        "Bodies and attributes of these messages",
        |counts| counts.sent_bytes,
    ),
    (
        "squorum_queue_messages_received",
        "Messages that clients received through this node, those received again included",
        |counts| counts.received,
    ),
    (
        "squorum_queue_messages_deleted",
        "Messages that clients deleted through this node",
        |counts| counts.deleted,
    ),
    (
        "squorum_queue_dead_letters",
        "Messages that left the queue for its dead-letter queue, from shards that this node led",
        |counts| counts.dead_letters,
    ),
];

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, queues: &QueuesByName) -> fmt::Result {
    let named = &queues.queues;
    let states = named.iter().flat_map(|queue| {
        let messages = &queue.messages;
        let states = [
            ("visible", messages.visible),
            ("in_flight", messages.in_flight),
            ("delayed", messages.delayed),
        ];
        states.map(|(state, count)| {
            let [account, region, queue] = labels(&queue.key);
            ([account, region, queue, ("state", state)], count)
        })
    });
    sheet.gauges(
        "squorum_queue_messages",
        "Messages of a queue in the partitions that this node leads",
        states,
    )?;
    let ages = named.iter().map(|queue| {
        let age = queue.messages.oldest_age.unwrap_or_default();
        (labels(&queue.key), age.as_secs_f64())
    });
    sheet.gauges(
        "squorum_queue_oldest_message_age_seconds",
        "Age of the oldest message in the queue's partitions that this node leads, 0 without messages",
        ages,
    )?;
    let takers = named.iter();
    let takers = takers.map(|queue| (labels(&queue.key), u64::from(queue.takes_dead_letters)));
    sheet.gauges(
        "squorum_queue_takes_dead_letters",
        "1 if other queues send their dead letters there",
        takers,
    )?;
    for (name, help, count) in COUNTERS {
        let counters = &queues.counters;
        let named = counters.named.iter();
        let named = named.map(|(key, counts)| (labels(key), count(counts)));
        let others = [("account", ""), ("region", ""), ("queue", OTHERS)];
        let others = (others, count(&counters.rest));
        sheet.counters(name, help, named.chain([others]))?;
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
