//! What was published through this node, and what became of it.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use squorum_topics::TopicArn;

/// Topics with counters of their own: the first ones that are published to.
const NAMED_MAX: usize = 500;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TopicCounts {
    /// Messages, without duplicates.
    pub published: u64,
    pub published_bytes: u64,
    /// Each message counts for each subscription as one of these four.
    pub delivered: u64,
    pub filtered_out: u64,
    pub dead_letters: u64,
    /// Neither the queue nor a dead-letter queue has taken it.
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

    /// Adds one message's counts, and answers the sums.
    pub(super) fn add(&self, topic: &TopicArn, counts: &TopicCounts) -> TopicCounts {
        let TopicCounters { named, rest } = &mut *self.0.lock();
        if named.len() < NAMED_MAX && !named.contains_key(topic) {
            named.insert(topic.clone(), TopicCounts::default());
        }
        let sums = named.get_mut(topic).unwrap_or(rest);
        sums.published += counts.published;
        sums.published_bytes += counts.published_bytes;
        sums.delivered += counts.delivered;
        sums.filtered_out += counts.filtered_out;
        sums.dead_letters += counts.dead_letters;
        sums.dropped += counts.dropped;
        *sums
    }
}
