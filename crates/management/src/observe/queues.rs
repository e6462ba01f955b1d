//! Selects the queues that are reported individually in metrics.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::QueueKey;
use squorum_types::QueueId;
use squorum_types::service::Page;

use super::Observer;
use super::observation::{NamedQueue, QueuesByName};
use crate::monitor::QueueMessages;

/// Metrics are reported for this many of the largest queues, and for this many of the queues with
/// the oldest messages.
const TOP_QUEUES: usize = 200;

impl Observer {
    pub(super) fn queues_by_name(&self) -> QueuesByName {
        let counters = self.node.traffic.counters();
        let led = self
            .monitor
            .local_backlogs(|it| self.counts_messages_of(it));
        let mut named = BTreeMap::new();
        // Rank the queues using all of their partitions, not just the ones that this node leads.
        // That way every member selects the same queues, and their metrics can be summed across
        // nodes.
        let visible = |queue| {
            let info = self.node.meta.live_queue(queue).ok().flatten();
            info.filter(|it| !it.name.is_internal())
        };
        for queue in top_queues(&self.monitor.known_backlogs(), |it| visible(it).is_some()) {
            if let Some(info) = visible(queue) {
                named.insert(QueueKey::from_info(&info), queue);
            }
        }
        // Report queues that have their own counters even when they are empty. Otherwise their time
        // series would have gaps.
        for (key, _) in &counters.named {
            if let Ok(Some(info)) = self.node.meta.find_locally(key) {
                named.insert(key.clone(), info.id);
            }
        }
        let queues = named.into_iter().map(|(key, queue)| NamedQueue {
            messages: led.get(&queue).copied().unwrap_or_default(),
            is_dead_letter_queue: self.is_dead_letter_queue(&key),
            key,
        });
        QueuesByName {
            queues: queues.collect(),
            counters,
        }
    }

    fn is_dead_letter_queue(&self, queue: &QueueKey) -> bool {
        let first = Page {
            after: None,
            count_max: 1,
        };
        let sources = self.node.meta.list_dead_letter_sources(queue, &first);
        sources.is_ok_and(|sources| !sources.queues.is_empty())
    }
}

/// Only visible queues compete, because schedule groups would always be among the largest and oldest.
fn top_queues(
    queues: &BTreeMap<QueueId, QueueMessages>,
    is_visible: impl Fn(QueueId) -> bool,
) -> BTreeSet<QueueId> {
    let mut largest: Vec<_> = queues.iter().collect();
    let mut oldest = largest.clone();
    largest.sort_by_key(|(_, messages)| Reverse(messages.total()));
    oldest.sort_by_key(|(_, messages)| Reverse(messages.oldest_age));
    let chosen = [largest, oldest];
    let chosen = chosen.iter().flat_map(|queues| {
        queues
            .iter()
            .filter(|it| is_visible(*it.0))
            .take(TOP_QUEUES)
    });
    chosen.map(|(queue, _)| **queue).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn selects_the_largest_and_the_oldest_queues() {
        let queue = |number: u64| {
            let messages = QueueMessages {
                visible: number,
                oldest_age: Some(Duration::from_secs(10_000 - number)),
                ..QueueMessages::default()
            };
            (QueueId(number), messages)
        };
        let chosen = top_queues(&(0..1_000).map(queue).collect(), |it| it.0 != 0);
        let expected = (1..=200).chain(800..1_000).map(QueueId);
        assert_eq!(chosen, expected.collect());
    }
}
