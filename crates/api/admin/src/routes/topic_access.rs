//! Finds the topic policies and subscriptions that need attention before authentication is enabled.

use std::error::Error;

use squorum_admin_api::access::{DeniedSubscription, TopicStatement};
use squorum_aws::may_deliver;
use squorum_policy::Policy;
use squorum_proto::topic::Topic;
use squorum_records::TypedRecords;
use squorum_records::{RecordError, Records};
use squorum_topics::{TopicArn, Topics, records};
use squorum_types::QueueArn;
use squorum_types::service::ServiceError;

use crate::state::Running;

const PAGE_LENGTH: usize = 100;
/// Maximum length of each list in a report.
const FINDINGS_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(super) struct TopicFindings {
    pub(super) public_policies: Vec<TopicStatement>,
    pub(super) denied_subscriptions: Vec<DeniedSubscription>,
}

/// Returns all topics, reading one page at a time.
pub(crate) fn all_topics(store: &dyn Records) -> impl Iterator<Item = Result<Topic, RecordError>> {
    let (mut page, mut after, mut is_last) = (Vec::new().into_iter(), None, false);
    std::iter::from_fn(move || {
        if page.len() == 0 && !is_last {
            let read = store.list::<Topic>(&records::topic(""), after.as_ref(), PAGE_LENGTH);
            is_last = read.as_ref().map_or(0, Vec::len) < PAGE_LENGTH;
            match read {
                Ok(read) => page = read.into_iter(),
                Err(error) => return Some(Err(error)),
            }
        }
        let topic = page.next()?.value;
        after = Some(records::topic(&topic.arn));
        Some(Ok(topic))
    })
}

pub(super) async fn examine(
    running: &Running,
    revision: u64,
) -> Result<TopicFindings, Box<dyn Error + Send + Sync>> {
    let gateway = &**running.node.gateway();
    gateway.catch_up().await?;
    let mut findings = TopicFindings::default();
    for topic in all_topics(gateway) {
        let topic = topic?;
        let arn = TopicArn::parse(&topic.arn).ok_or("a stored topic has an invalid ARN")?;
        let policy = topic
            .attributes
            .get("Policy")
            .map(|text| Policy::parse_stored(text));
        for statement in policy.iter().flat_map(Policy::public_statements) {
            let topic = topic.arn.clone();
            findings
                .public_policies
                .push(TopicStatement { topic, statement });
        }
        for subscription in records::subscriptions_of(gateway, &arn)? {
            let queues = [
                (&subscription.endpoint, false),
                (&subscription.dead_letter_queue, true),
            ];
            for (queue, is_dead_letter_queue) in queues {
                let Some(queue) = QueueArn::parse(queue) else {
                    continue;
                };
                let info = match gateway.recipient(&queue).await {
                    Err(ServiceError::QueueDoesNotExist) => continue,
                    found => found?,
                };
                if !may_deliver(&running.pipeline, gateway, revision, &arn, &info)? {
                    findings.denied_subscriptions.push(DeniedSubscription {
                        subscription: subscription.arn.clone(),
                        topic: topic.arn.clone(),
                        queue: queue.to_string(),
                        is_dead_letter_queue,
                    });
                }
            }
        }
        findings.public_policies.truncate(FINDINGS_MAX);
        findings.denied_subscriptions.truncate(FINDINGS_MAX);
        tokio::task::yield_now().await;
    }
    Ok(findings)
}
