//! Publish and delivery counters for the messages published through this node.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use squorum_topics::TopicArn;

/// Maximum number of topics that have their own counters. A topic is assigned counters when it
/// receives its first message. Once this limit is reached, any further topics share a single set of
/// counters.
const TRACKED_TOPICS_MAX: usize = 500;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TopicCounts {
    /// The number of messages published, excluding duplicates.
    pub published: u64,
    pub published_bytes: u64,
    /// The number of deliveries to subscribed queues.
    ///
    /// A message is counted once for each subscription, in exactly one of `delivered`,
    /// `filtered_out`, `dead_letters` and `dropped`.
    pub delivered: u64,
    /// The part of `delivered` that was only added to the backlog of a URL or a function.
    pub queued: u64,
    pub filtered_out: u64,
    pub dead_letters: u64,
    /// The number of deliveries that neither the subscribed queue nor a dead-letter queue accepted.
    pub dropped: u64,
}

#[derive(Clone, Debug, Default)]
pub struct TopicCounters {
    pub named: BTreeMap<TopicArn, TopicCounts>,
    pub rest: TopicCounts,
}

#[derive(Debug, Default)]
pub(crate) struct TopicMetrics(Mutex<TopicCounters>);

impl TopicMetrics {
    pub(crate) fn read(&self) -> TopicCounters {
        self.0.lock().clone()
    }

    /// Adds the counts for one message.
    pub(super) fn add(&self, topic: &TopicArn, counts: &TopicCounts) {
        let TopicCounters { named, rest } = &mut *self.0.lock();
        if named.len() < TRACKED_TOPICS_MAX && !named.contains_key(topic) {
            named.insert(topic.clone(), TopicCounts::default());
        }
        let sums = named.get_mut(topic).unwrap_or(rest);
        sums.published += counts.published;
        sums.published_bytes += counts.published_bytes;
        sums.delivered += counts.delivered;
        sums.queued += counts.queued;
        sums.filtered_out += counts.filtered_out;
        sums.dead_letters += counts.dead_letters;
        sums.dropped += counts.dropped;
    }
}
