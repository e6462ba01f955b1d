//! Builds an overview of all queues for operators, with message counts, message ages and recent
//! clients.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_meta::{QueueKey, read};
use squorum_store::{Store, StoreError};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{NodeId, QueueId, Timestamp};
use tokio::time::Instant;

use crate::error::{failed_read, internal};
use crate::operations::Gateway;
use crate::proposals::ShardHandle;
use crate::replicas::ReadinessTotals;
use crate::traffic::QueueTraffic;

/// Timeout for fetching another member's traffic statistics. Members that time out are listed in
/// the result.
const TIMEOUT: Duration = Duration::from_millis(200);
/// Number of queues to read from the state store at a time.
const PAGE_ROWS: usize = 1_000;

#[derive(Clone, Debug)]
pub struct QueuesOverview {
    /// All queues except internal ones, ordered by ID.
    pub queues: Vec<QueueOverview>,
    /// The members that did not respond. Requests that these members handled are missing from the
    /// traffic statistics.
    pub unresponsive: Vec<NodeId>,
}

#[derive(Clone, Debug)]
pub struct QueueOverview {
    pub queue: Arc<QueueInfo>,
    pub messages: QueueMessages,
    /// The combined traffic statistics of all members that responded.
    pub traffic: QueueTraffic,
    /// Whether this queue is the dead-letter queue of another queue.
    pub is_dead_letter_queue: bool,
}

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
}

impl<S: Store> Gateway<S> {
    /// Returns an overview of all queues. Message counts come from the local replicas, and traffic
    /// statistics are collected from all members.
    pub async fn queues(&self) -> Result<QueuesOverview, ServiceError> {
        let (infos, (mut traffic, silent)) = tokio::join!(self.all_queues(), self.all_traffic());
        let infos = infos?;
        let mut messages = self.queue_messages(|_| true);
        let policies = infos.iter();
        let policies = policies.filter_map(|queue| queue.attributes.redrive_policy.as_ref());
        let targets: BTreeSet<_> = policies
            .map(|policy| QueueKey::from(&policy.target))
            .collect();
        let listed = infos.into_iter().filter(|queue| !queue.name.is_internal());
        let queues = listed.map(|queue| QueueOverview {
            messages: messages.remove(&queue.id).unwrap_or_default(),
            traffic: traffic.remove(&queue.id).unwrap_or_default(),
            is_dead_letter_queue: targets.contains(&QueueKey::from_info(&queue)),
            queue,
        });
        Ok(QueuesOverview {
            queues: queues.collect(),
            unresponsive: silent,
        })
    }
}

impl<S: Store> Gateway<S> {
    async fn all_queues(&self) -> Result<Vec<Arc<QueueInfo>>, ServiceError> {
        let store = self.groups.store.clone();
        let read = tokio::task::spawn_blocking(move || read_queues(&store)).await;
        read.map_err(|error| internal(&error.to_string()))?
            .map_err(failed_read)
    }

    /// Collects and combines the traffic statistics of all members. Also returns the IDs of any
    /// members that did not respond.
    async fn all_traffic(&self) -> (BTreeMap<QueueId, QueueTraffic>, Vec<NodeId>) {
        let own = self.cluster.view.node();
        let deadline = Instant::now() + TIMEOUT;
        let members: Vec<NodeId> = self.cluster.membership.get().active().collect();
        let others = members.into_iter().filter(|node| *node != own);
        let (alive, mut silent): (Vec<_>, Vec<_>) =
            others.partition(|node| self.cluster.view.is_alive(*node));
        let requests = alive
            .into_iter()
            .map(async |node| (node, self.cluster.leaders.traffic(node, deadline).await));
        let mut traffic: BTreeMap<_, _> = self.activity.traffic.read().into_iter().collect();
        for (node, response) in join_all(requests).await {
            match response {
                Ok(response) => {
                    for (queue, response) in response {
                        traffic.entry(queue).or_default().add(response);
                    }
                }
                Err(_) => silent.push(node),
            }
        }
        (traffic, silent)
    }

    /// Returns the message counts of each queue, summed over the shards for which `include` returns
    /// `true`.
    pub(crate) fn queue_messages(
        &self,
        include: impl Fn(&ShardHandle) -> bool,
    ) -> BTreeMap<QueueId, QueueMessages> {
        let mut queues: BTreeMap<QueueId, QueueMessages> = BTreeMap::new();
        for shard in self.groups.shards.iter().filter(|shard| include(shard)) {
            let now = shard.log_clock.now();
            for (queue, totals) in shard.readiness.queues() {
                queues.entry(queue).or_default().add(&totals, now);
            }
        }
        queues
    }
}

impl QueueMessages {
    fn add(&mut self, totals: &ReadinessTotals, now: Timestamp) {
        self.visible += totals.visible;
        self.in_flight += totals.in_flight;
        self.delayed += totals.delayed;
        let age = totals.oldest_sent_at.map(|at| now.ms_since(at));
        self.oldest_age = self.oldest_age.max(age.map(Duration::from_millis));
    }
}

fn read_queues<S: Store>(store: &S) -> Result<Vec<Arc<QueueInfo>>, StoreError> {
    let mut queues: Vec<Arc<QueueInfo>> = Vec::new();
    loop {
        let after = queues.last().map(|queue| queue.id);
        let records = read::queues(store, after, PAGE_ROWS)?;
        let is_last = records.len() < PAGE_ROWS;
        queues.extend(records.into_iter().map(|record| Arc::new(record.info)));
        if is_last {
            return Ok(queues);
        }
    }
}
