//! Combines the runners' reports with the message counts, to describe the progress of mappings
//! and of subscriptions whose endpoint is a URL or a function.

use std::collections::BTreeMap;

use squorum_admin_api::functions::{Delivery, DeliveryState};
use squorum_functions::has_problem;
use squorum_management::{ManagedNode, QueueMessages};
use squorum_proto::push::JobReport;
use squorum_topics::{SubscriptionArn, Topics, delivery_queue};
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueArn, QueueId, ShardId, Timestamp};

#[derive(Debug, Default)]
pub(super) struct Deliveries {
    /// Each job and its runner, keyed by the job's ID.
    jobs: BTreeMap<String, (NodeId, JobReport)>,
    messages: BTreeMap<QueueId, QueueMessages>,
    /// The shards that are missing from `messages`.
    uncounted: Vec<ShardId>,
    initial_shard_count: u16,
    now: Timestamp,
}

impl Deliveries {
    /// Asks every member for its jobs whose IDs start with `prefix`.
    pub(super) async fn collect(node: &ManagedNode, prefix: &str) -> Deliveries {
        let jobs = node.inspector.jobs(prefix).await.into_iter();
        let (messages, uncounted) = node.monitor.backlogs().await;
        Deliveries {
            jobs: jobs.map(|job| (job.1.id.clone(), job)).collect(),
            messages,
            uncounted,
            initial_shard_count: node.shard_count,
            now: node.meta.wall(),
        }
    }

    pub(super) async fn of_subscription(
        &self,
        topics: &dyn Topics,
        arn: &str,
    ) -> Result<Delivery, ServiceError> {
        let queue = SubscriptionArn::parse(arn).map(|arn| delivery_queue::arn(&arn));
        self.of_job(topics, arn, queue).await
    }

    /// Describes the job with the given ID, which receives from `queue`. The backlog is reported
    /// even if no node runs the job.
    pub(super) async fn of_job(
        &self,
        topics: &dyn Topics,
        id: &str,
        queue: Option<QueueArn>,
    ) -> Result<Delivery, ServiceError> {
        let queue = match queue {
            Some(arn) => topics.recipient(&arn).await,
            None => Err(ServiceError::QueueDoesNotExist),
        };
        let queue = match queue {
            Err(ServiceError::QueueDoesNotExist) => None,
            found => Some(found?),
        };
        let is_uncounted = queue.as_ref().is_some_and(|queue| {
            let mut partitions = queue.partitions(self.initial_shard_count);
            partitions.any(|it| self.uncounted.contains(&it.shard))
        });
        if is_uncounted {
            return Err(ServiceError::Unavailable {
                reason: "the waiting messages cannot be counted, because no replica of their shard responded",
            });
        }
        let messages = queue
            .as_ref()
            .and_then(|it| self.messages.get(&it.id).copied());
        Ok(Delivery {
            is_queue_paused: queue.is_some_and(|it| it.controls.is_paused_at(self.now)),
            ..describe(self.jobs.get(id), messages.unwrap_or_default())
        })
    }
}

fn describe(job: Option<&(NodeId, JobReport)>, messages: QueueMessages) -> Delivery {
    let runner = job.map(|(node, _)| node.to_string());
    let job = job.map(|(_, job)| job.clone()).unwrap_or_default();
    let state = match runner {
        None => DeliveryState::Unassigned,
        Some(_) if job.is_paused => DeliveryState::Unassigned,
        Some(_) if !job.idle_reason.is_empty() => DeliveryState::Idle,
        Some(_) if has_problem(&job) => DeliveryState::Failing,
        Some(_) => DeliveryState::Running,
    };
    Delivery {
        state,
        is_queue_paused: false,
        runner,
        backlog: messages.total(),
        oldest_age_seconds: messages.oldest_age.map(|age| age.as_secs()),
        calls: job.calls,
        errors: job.errors,
        throttles: job.throttles,
        counted_since_ms: (job.counted_since_ms > 0).then_some(job.counted_since_ms),
        failing_since_ms: (job.consecutive_failures > 0).then_some(job.failing_since_ms),
        last_error_at_ms: (!job.last_error.is_empty()).then_some(job.last_error_at_ms),
        last_error: Some(job.last_error).filter(|text| !text.is_empty()),
        idle_reason: Some(job.idle_reason).filter(|text| !text.is_empty()),
    }
}
