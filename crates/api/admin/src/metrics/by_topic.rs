//! Topics by name: as many as a node names, the rest in a sum.

use std::fmt;

use squorum_aws::{TopicCounters, TopicCounts};

use super::by_queue::OTHERS;
use super::sheet::MetricsEncoder;

type Counter = (&'static str, &'static str, fn(&TopicCounts) -> u64);

const COUNTERS: [Counter; 6] = [
    (
        "squorum_topic_messages_published",
        "Messages that clients published through this node, without duplicates",
        |counts| counts.published,
    ),
    (
        "squorum_topic_published_bytes",
        "Bodies and attributes of these messages",
        |counts| counts.published_bytes,
    ),
    (
        "squorum_topic_notifications_delivered",
        "Copies of them for subscribed queues",
        |counts| counts.delivered,
    ),
    (
        "squorum_topic_notifications_filtered_out",
        "Copies that filter policies held back",
        |counts| counts.filtered_out,
    ),
    (
        "squorum_topic_dead_letters",
        "Copies that went to a subscription's dead-letter queue instead",
        |counts| counts.dead_letters,
    ),
    (
        "squorum_topic_notifications_dropped",
        "Copies that neither the queue nor a dead-letter queue took",
        |counts| counts.dropped,
    ),
];

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, topics: &TopicCounters) -> fmt::Result {
    let labels =
        |account, region, topic| [("account", account), ("region", region), ("topic", topic)];
    for (name, help, count) in COUNTERS {
        let named = topics.named.iter().map(|(arn, counts)| {
            (
                labels(arn.account.as_str(), arn.region.as_str(), arn.name()),
                count(counts),
            )
        });
        sheet.counters(
            name,
            help,
            named.chain([(labels("", "", OTHERS), count(&topics.rest))]),
        )?;
    }
    Ok(())
}
