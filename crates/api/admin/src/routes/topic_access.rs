//! Finds the topic policies and subscriptions that need attention before authentication is enabled.

use std::error::Error;

use squorum_admin_api::access::{DeniedSubscription, TopicStatement};
use squorum_aws::may_deliver;
use squorum_policy::Policy;
use squorum_topics::{TopicArn, Topics, records};
use squorum_types::QueueArn;
use squorum_types::service::ServiceError;

use crate::running::Running;

/// Maximum length of each list in a report.
const FINDINGS_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(super) struct TopicFindings {
    pub(super) public_policies: Vec<TopicStatement>,
    pub(super) denied_subscriptions: Vec<DeniedSubscription>,
}

pub(super) async fn examine(
    running: &Running,
    revision: u64,
) -> Result<TopicFindings, Box<dyn Error + Send + Sync>> {
    let gateway = &**running.node.gateway();
    gateway.catch_up().await?;
    let mut findings = TopicFindings::default();
    for topic in records::all_topics(gateway) {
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
        let subscriptions = records::subscriptions_of(gateway, &arn)?;
        for subscription in subscriptions.iter().filter(|it| !records::is_pending(it)) {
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
