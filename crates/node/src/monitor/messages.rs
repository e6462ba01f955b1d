//! The message counts of queues, according to the local replicas.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_store::Store;
use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, Timestamp};

use crate::operations::Gateway;
use crate::replicas::ReadinessTotals;
use crate::routing;
use crate::shards::Replica;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueMessages {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Age of the oldest message that has not been deleted, or `None` if the queue is empty.
    pub oldest_age: Option<Duration>,
}

impl QueueMessages {
    pub fn total(&self) -> u64 {
        self.visible + self.in_flight + self.delayed
    }

    fn add(&mut self, totals: &ReadinessTotals, now: Timestamp) {
        self.visible += totals.visible;
        self.in_flight += totals.in_flight;
        self.delayed += totals.delayed;
        let age = totals.oldest_sent_at.map(|at| now.ms_since(at));
        self.oldest_age = self.oldest_age.max(age.map(Duration::from_millis));
    }
}

impl<S: Store> Gateway<S> {
    /// Returns the current message counts of one queue.
    pub fn messages_of(&self, queue: &QueueInfo) -> QueueMessages {
        let mut messages = QueueMessages::default();
        for partition in routing::partitions(queue) {
            if let Some(shard) = self
                .shard_of(queue, partition)
                .ok()
                .and_then(|it| it.replica())
            {
                let mut totals = ReadinessTotals::default();
                totals.add(&shard.readiness.status(partition));
                messages.add(&totals, shard.log_clock.now());
            }
        }
        messages
    }

    /// Returns the message counts of each queue, summed over the shards for which `include` returns
    /// `true`.
    pub(crate) fn queue_messages(
        &self,
        include: impl Fn(&Replica) -> bool,
    ) -> BTreeMap<QueueId, QueueMessages> {
        let mut queues: BTreeMap<QueueId, QueueMessages> = BTreeMap::new();
        for shard in self
            .groups
            .shards
            .replicas()
            .into_iter()
            .filter(|shard| include(shard))
        {
            let now = shard.log_clock.now();
            for (queue, totals) in shard.readiness.queues() {
                queues.entry(queue).or_default().add(&totals, now);
            }
        }
        queues
    }
}
