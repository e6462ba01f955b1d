//! Per-topic metrics. To bound the number of series, the node tracks a limited number of topics
//! individually and aggregates the rest.

use std::fmt;

use squorum_aws::{TopicCounters, TopicCounts};
use squorum_management::{DeliveryCounts, PushObservation};

use super::by_queue::OTHERS;
use super::encoder::MetricsEncoder;

type Counter = (&'static str, &'static str, fn(&TopicCounts) -> u64);

const COUNTERS: [Counter; 6] = [
    (
        "squorum_topic_messages_published",
        "Number of messages published to the topic through this node, excluding duplicates",
        |counts| counts.published,
    ),
    (
        "squorum_topic_published_bytes",
        "Total size of the messages published to the topic through this node, including \
         bodies and attributes",
        |counts| counts.published_bytes,
    ),
    (
        "squorum_topic_notifications_delivered",
        "Number of notifications delivered to the topic's subscribed queues, or added to the \
         backlog of a subscribed URL or function",
        |counts| counts.delivered,
    ),
    (
        "squorum_topic_notifications_filtered_out",
        "Number of notifications that were not delivered because they did not match a \
         filter policy",
        |counts| counts.filtered_out,
    ),
    (
        "squorum_topic_dead_letters",
        "Number of notifications sent to a subscription's dead-letter queue",
        |counts| counts.dead_letters,
    ),
    (
        "squorum_topic_notifications_dropped",
        "Number of notifications dropped because neither the subscriber nor a \
         dead-letter queue accepted them",
        |counts| counts.dropped,
    ),
];

pub(super) fn write(
    encoder: &mut MetricsEncoder<'_>,
    topics: &TopicCounters,
    push: Option<&PushObservation>,
) -> fmt::Result {
    let mut topics = topics.clone();
    if let Some(push) = push {
        for (arn, counts) in &push.topics {
            add_failures(topics.named.entry(arn.clone()).or_default(), counts);
        }
        add_failures(&mut topics.rest, &push.other_topics);
    }
    let labels =
        |account, region, topic| [("account", account), ("region", region), ("topic", topic)];
    for (name, help, count) in COUNTERS {
        let named = topics.named.iter().map(|(arn, counts)| {
            (
                labels(arn.account.as_str(), arn.region.as_str(), arn.name()),
                count(counts),
            )
        });
        encoder.counters(
            name,
            help,
            named.chain([(labels("", "", OTHERS), count(&topics.rest))]),
        )?;
    }
    Ok(())
}

/// Adds the notifications that this node could not deliver to a URL or a function.
fn add_failures(topic: &mut TopicCounts, push: &DeliveryCounts) {
    topic.dead_letters += push.dead_letters;
    topic.dropped += push.dropped;
}
