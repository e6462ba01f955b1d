//! Lists the mappings, subscriptions and schedule groups for which this node is the runner.

use std::collections::BTreeMap;
use std::sync::Arc;

use prost::Message;
use squorum_functions::{Assignment, FunctionArn, PushHost};
use squorum_proto::push::{Mapping, PushSubscription};
use squorum_proto::schedule::Group;
use squorum_records::TypedRecords;
use squorum_records::{Record, RecordKey};
use squorum_schedules::{GroupArn, groups};
use squorum_topics::{SubscriptionArn, delivery_queue};
use squorum_types::QueueArn;
use squorum_types::service::{QueueInfo, ServiceError};

use super::source::service_error;

const PAGE_LENGTH: usize = 256;

/// Everything on which a running job depends. The job is restarted if any of it changes.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Job {
    pub(super) kind: JobKind,
    /// The key and the revision of the record that defines the job.
    pub(super) record: (RecordKey, u64),
    pub(super) function: Option<FunctionArn>,
    /// The queue to receive from, or `None` if it does not exist.
    pub(super) queue: Option<Arc<QueueInfo>>,
    /// The reason that the policies do not let a mapping run.
    pub(super) denial: Option<String>,
    /// The term in which this node is the function's runner, or 0 if the job has no function.
    pub(super) term: u64,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum JobKind {
    Mapping(Box<Mapping>),
    Subscription(SubscriptionArn),
    Schedules(GroupArn),
}

/// Returns this node's jobs, keyed by the UUID of the mapping or the ARN of the subscription or group.
/// A paused mapping remains a job, so that it keeps its counts.
pub(super) async fn assigned(
    host: &dyn PushHost,
    assignment: &Assignment,
    denial_of: impl Fn(&Mapping, &QueueInfo) -> Option<String>,
) -> Result<BTreeMap<String, Job>, ServiceError> {
    let mut jobs = BTreeMap::new();
    if assignment.shard_terms.iter().all(Option::is_none) {
        return Ok(jobs);
    }
    let mut mappings = mapping_pages();
    while let Some(page) = mappings.next(host).await? {
        for Record { revision, value } in page {
            if let Some(function) = FunctionArn::parse(&value.function_arn)
                && let Some(term) = assignment.runner_term(function.name())
                && let Some(queue) = QueueArn::parse(&value.queue_arn)
            {
                let (id, queue) = (value.uuid.clone(), find_queue(host, &queue).await?);
                let consumed = queue.as_ref().filter(|_| value.is_enabled);
                let job = Job {
                    record: (mapping_key(&value), revision),
                    function: Some(function),
                    denial: consumed.and_then(|queue| denial_of(&value, queue)),
                    term,
                    queue,
                    kind: JobKind::Mapping(Box::new(value)),
                };
                jobs.insert(id, job);
            }
        }
    }
    let mut subscriptions = subscription_pages();
    while let Some(page) = subscriptions.next(host).await? {
        for Record { revision, value } in page {
            let function = FunctionArn::parse(&value.function_arn);
            let key = function
                .as_ref()
                .map_or(value.arn.as_str(), FunctionArn::name);
            if let Some(term) = assignment.runner_term(key)
                && let Some(arn) = SubscriptionArn::parse(&value.arn)
            {
                let job = Job {
                    record: (subscription_key(&value), revision),
                    term: if function.is_some() { term } else { 0 },
                    function,
                    queue: find_queue(host, &delivery_queue::arn(&arn)).await?,
                    denial: None,
                    kind: JobKind::Subscription(arn),
                };
                // A delivery queue is missing only briefly, while it is being created or deleted.
                jobs.extend(job.queue.is_some().then_some((value.arn, job)));
            }
        }
    }
    add_groups(host, assignment, &mut jobs).await?;
    Ok(jobs)
}

async fn add_groups(
    host: &dyn PushHost,
    assignment: &Assignment,
    jobs: &mut BTreeMap<String, Job>,
) -> Result<(), ServiceError> {
    let mut pages = group_pages();
    while let Some(page) = pages.next(host).await? {
        for Record { value: group, .. } in page {
            let Some((arn, queue)) = GroupArn::parse(&group.arn).zip(groups::queue_arn(&group))
            else {
                continue;
            };
            let queue = find_queue(host, &queue).await?;
            let shard = queue.as_ref().and_then(|queue| host.shard_of_group(queue));
            if let Some(Some(_)) =
                shard.and_then(|it| assignment.shard_terms.get(usize::from(it.0)))
            {
                let job = Job {
                    // The job depends only on the queue, so new tags need not restart it.
                    record: (groups::key(&group.arn), 0),
                    function: None,
                    term: 0,
                    queue,
                    denial: None,
                    kind: JobKind::Schedules(arn),
                };
                jobs.insert(group.arn, job);
            }
        }
    }
    Ok(())
}

/// Looks up a queue in the local replica.
pub(super) async fn find_queue(
    host: &dyn PushHost,
    arn: &QueueArn,
) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
    match host.recipient(arn).await {
        Err(ServiceError::QueueDoesNotExist) => Ok(None),
        found => found.map(Some),
    }
}

pub(super) fn mapping_pages() -> Pages<Mapping> {
    Pages::new(squorum_functions::records::all_mappings(), mapping_key)
}

pub(super) fn subscription_pages() -> Pages<PushSubscription> {
    Pages::new(
        squorum_topics::records::push_subscription(""),
        subscription_key,
    )
}

pub(super) fn group_pages() -> Pages<Group> {
    Pages::new(groups::key(""), |group| groups::key(&group.arn))
}

fn subscription_key(subscription: &PushSubscription) -> RecordKey {
    squorum_topics::records::push_subscription(&subscription.arn)
}

pub(super) fn mapping_key(mapping: &Mapping) -> RecordKey {
    use squorum_functions::records;
    let arn = records::arn_of(mapping);
    records::mapping(&arn.expect("a mapping is validated before it is stored"))
}

/// Reads all records with a key prefix, one page at a time.
pub(super) struct Pages<T> {
    prefix: RecordKey,
    key_of: fn(&T) -> RecordKey,
    after: Option<RecordKey>,
}

impl<T: Message + Default> Pages<T> {
    fn new(prefix: RecordKey, key_of: fn(&T) -> RecordKey) -> Pages<T> {
        Pages {
            prefix,
            key_of,
            after: None,
        }
    }

    pub(super) async fn next(
        &mut self,
        host: &dyn PushHost,
    ) -> Result<Option<Vec<Record<T>>>, ServiceError> {
        if self.after.is_some() {
            tokio::task::yield_now().await;
        }
        let page = host.list::<T>(&self.prefix, self.after.as_ref(), PAGE_LENGTH);
        let page = page.map_err(service_error)?;
        self.after = page.last().map(|last| (self.key_of)(&last.value));
        Ok(self.after.is_some().then_some(page))
    }
}
