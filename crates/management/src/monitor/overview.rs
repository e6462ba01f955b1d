//! The state of all queues at one moment.

use std::sync::Arc;

use squorum_node::traffic::QueueTraffic;
use squorum_proto::push::{DropReport, JobReport};
use squorum_types::service::QueueInfo;
use squorum_types::{NodeId, ShardId, Timestamp};
use tokio::time::Instant;

use super::{Backlogs, ObservedSymptom, QueueMessages, Subscribers};

#[derive(Debug)]
pub struct QueuesOverview {
    /// All queues except internal ones, ordered by name, account and region.
    pub queues: Vec<QueueOverview>,
    /// The mappings and subscriptions that are idle, or that have messages and keep failing, and
    /// the schedule groups that are waiting or failing.
    /// `failing_since_ms` is set for all of them.
    pub failing_jobs: Vec<JobReport>,
    /// The notifications and runs that were recently lost, sorted by the ARN of their subscription
    /// or schedule group.
    pub drops: Vec<DropReport>,
    /// The members that did not respond. Requests that these members handled are missing from the
    /// traffic statistics.
    pub unresponsive: Vec<NodeId>,
    /// The shards of which no replica responded. Their messages are missing from the counts.
    pub uncounted_shards: Vec<ShardId>,
    pub subscribers: Arc<Subscribers>,
    pub(super) backlogs: Arc<Backlogs>,
    /// The wall-clock time of the overview.
    pub at: Timestamp,
    pub(super) started_at: Instant,
    pub(super) metadata_version: u64,
}

#[derive(Clone, Debug)]
pub struct QueueOverview {
    pub queue: Arc<QueueInfo>,
    pub messages: QueueMessages,
    /// The combined traffic statistics of all members that responded.
    pub traffic: QueueTraffic,
    /// Whether this queue is the dead-letter queue of another queue or of a subscription.
    pub is_dead_letter_queue: bool,
    /// The keys of the tags that look like controls but have no effect.
    pub inactive_tags: Vec<String>,
    /// The queue's problems, most serious first.
    pub problems: Vec<ObservedSymptom>,
}

impl QueuesOverview {
    /// Finds a queue by binary search.
    pub fn find(&self, queue: &QueueInfo) -> Option<&QueueOverview> {
        let order = super::catalog::sort_key;
        let index = self
            .queues
            .binary_search_by(|it| order(&it.queue).cmp(&order(queue)));
        self.queues
            .get(index.ok()?)
            .filter(|it| it.queue.id == queue.id)
    }
}

impl QueueOverview {
    /// Returns the approximate number of messages sent, received and deleted in the last minute.
    pub fn messages_last_minute(&self) -> u64 {
        let QueueTraffic {
            sent,
            received,
            deleted,
            ..
        } = &self.traffic;
        sent.messages_last_minute + received.messages_last_minute + deleted.messages_last_minute
    }
}
