//! The message counts of queues.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_proto::gateway::{Backlog, ReplicaTopic};
use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, ShardId};

use super::replica_reports::all_backlogs;
use super::survey::Survey;
use crate::operations::Gateway;
use crate::replica_reads::Queries;
use crate::shards::Replica;

/// The message counts of the non-empty queues, including internal ones.
pub type Backlogs = BTreeMap<QueueId, QueueMessages>;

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

    pub(crate) fn add(&mut self, backlog: &Backlog) {
        self.visible += backlog.visible;
        self.in_flight += backlog.in_flight;
        self.delayed += backlog.delayed;
        let age = backlog.oldest_age_ms.map(Duration::from_millis);
        self.oldest_age = self.oldest_age.max(age);
    }
}

impl Gateway {
    /// Returns the current message counts of one queue, and its shards that did not respond.
    pub async fn messages_of(&self, queue: &QueueInfo) -> (QueueMessages, Vec<ShardId>) {
        let partitions = queue.partitions(self.cluster.shard_count);
        let queries = Queries::from_iter(partitions.map(|it| (it.shard, vec![queue.id])));
        let mut uncounted = Vec::from_iter(queries.keys().copied());
        let reports = self.read_shards(ReplicaTopic::Backlogs, queries).await;
        let mut messages = QueueMessages::default();
        for backlog in reports.values().flat_map(|report| &report.backlogs) {
            messages.add(backlog);
        }
        uncounted.retain(|shard| !reports.contains_key(shard));
        (messages, uncounted)
    }

    /// Returns the message counts of all queues.
    pub async fn backlogs(&self) -> Backlogs {
        let reports = self.read_all_shards(ReplicaTopic::Overview).await;
        Survey::new(&reports, Vec::new()).messages
    }

    /// Returns the message counts of all queues without waiting. If this node lacks some shards,
    /// they come from its latest overview.
    pub(crate) fn known_backlogs(&self) -> Arc<Backlogs> {
        let latest = self.monitor.latest.lock().clone();
        match latest.filter(|_| !self.stores_everything()) {
            Some(overview) => Arc::clone(&overview.backlogs),
            None => Arc::new(self.local_backlogs(|_| true)),
        }
    }

    /// Returns the message counts of each queue, summed over the local replicas for which `include`
    /// returns `true`.
    pub(crate) fn local_backlogs(&self, include: impl Fn(&Replica) -> bool) -> Backlogs {
        let (mut queues, replicas) = (Backlogs::new(), self.groups.shards.replicas());
        let included = replicas.iter().filter(|replica| include(replica));
        for backlog in included.flat_map(|replica| all_backlogs(replica)) {
            queues
                .entry(QueueId(backlog.queue))
                .or_default()
                .add(&backlog);
        }
        queues
    }
}
