//! Looks for stuck messages in the queues that may have some.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use squorum_host::Node;
use squorum_node::operations::replica_reads::Queries;
use squorum_proto::gateway::{ReplicaTopic, UnfinishedMessage};
use squorum_types::QueueId;
use squorum_types::names::PROCESSING_TIME_TAG;
use squorum_types::service::ServiceError;

use super::diagnosis::WAIT_MAX;
use super::shard_totals::ShardTotals;

/// Maximum number of pairs of a queue and a shard to inspect for one overview. If more are
/// suspicious, they take turns.
const INSPECTIONS_MAX: usize = 500;

/// The result of inspecting one queue.
#[derive(Debug)]
pub(super) struct Inspection {
    pub(super) unfinished: Vec<UnfinishedMessage>,
    pub(super) processing_time: Duration,
}

/// The most recent inspection of each suspicious queue.
#[derive(Debug, Default)]
pub(super) struct Inspections {
    results: BTreeMap<QueueId, Inspection>,
    /// The ID of the queue whose turn is next.
    next: u64,
}

impl Inspections {
    pub(super) fn get(&self, queue: QueueId) -> Option<&Inspection> {
        self.results.get(&queue)
    }

    /// Inspects the queues that have redelivered messages, or old messages and some in flight.
    pub(super) async fn update(
        &mut self,
        node: &Node,
        totals: &ShardTotals,
    ) -> Result<(), ServiceError> {
        let (mut queries, mut results) = (Queries::new(), BTreeMap::new());
        for queue in self.choose(totals) {
            for shard in totals.shards_of(queue) {
                queries.entry(shard).or_default().push(queue);
            }
            let tags = node.meta.tags(queue)?.unwrap_or_default();
            // A value that is below the default or is not a whole number is ignored.
            let tag = tags.get(PROCESSING_TIME_TAG);
            let seconds = tag.and_then(|it| it.trim().parse().ok());
            let inspection = Inspection {
                unfinished: Vec::new(),
                processing_time: seconds.map_or(WAIT_MAX, Duration::from_secs).max(WAIT_MAX),
            };
            results.insert(queue, inspection);
        }
        let reports = node
            .gateway()
            .read_shards(ReplicaTopic::Unfinished, queries)
            .await;
        for message in reports.into_values().flat_map(|report| report.unfinished) {
            if let Some(inspection) = results.get_mut(&QueueId(message.queue)) {
                inspection.unfinished.push(message);
            }
        }
        self.results.extend(results);
        Ok(())
    }

    /// Returns the suspicious queues whose turn it is, and forgets those that are no longer
    /// suspicious.
    fn choose(&mut self, totals: &ShardTotals) -> Vec<QueueId> {
        let slow = totals.messages.iter().filter(|(queue, messages)| {
            // A message in its retry delay counts as delayed, and can block visible ones.
            let was_received = messages.in_flight > 0
                || (messages.delayed > 0 && messages.visible > 0)
                || self
                    .get(**queue)
                    .is_some_and(|it| !it.unfinished.is_empty());
            was_received && messages.oldest_age >= Some(WAIT_MAX)
        });
        let mut suspicious = BTreeSet::from_iter(slow.map(|(queue, _)| *queue));
        suspicious.extend(&totals.suspects);
        self.results.retain(|queue, _| suspicious.contains(queue));

        let (next, mut budget, mut chosen) = (QueueId(self.next), INSPECTIONS_MAX, Vec::new());
        for &queue in suspicious.range(next..).chain(suspicious.range(..next)) {
            if budget == 0 {
                self.next = queue.0;
                break;
            }
            chosen.push(queue);
            budget = budget.saturating_sub(totals.shards_of(queue).count().max(1));
        }
        chosen
    }
}
