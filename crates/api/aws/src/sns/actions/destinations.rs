//! Checks that a caller does not use a subscription to reach a queue that it is denied.
//!
//! As on AWS, the queue's policy decides whether the topic may send, and the caller needs no `Allow`.
//! Only an explicit `Deny` of `sqs:SendMessage` rejects the request.

use serde_json::Value;
use squorum_pipeline::{AccessRequest, Requirement, Resource};
use squorum_types::QueueArn;
use squorum_types::service::ServiceError;

use crate::sns::Context;
use crate::sns::error::SnsError;

/// The keys that identify a delivering topic. A queue's policy often denies every sender except one
/// topic, which must not keep a user from subscribing the queue to that topic.
const DELIVERY_KEYS: &[&str] = &[
    "aws:principalisawsservice",
    "aws:principalservicename",
    "aws:sourceaccount",
    "aws:sourcearn",
    "aws:sourceowner",
];

/// Authorizes the dead-letter queue that the attributes name, if they name one. The attributes are
/// validated later.
pub(super) async fn authorize_redrive<'a>(
    context: &Context<'_>,
    attributes: impl IntoIterator<Item = (&'a String, &'a String)>,
) -> Result<(), SnsError> {
    let policy = attributes.into_iter().find(|it| it.0 == "RedrivePolicy");
    let policy = policy.and_then(|(_, text)| serde_json::from_str::<Value>(text).ok());
    match policy.and_then(|it| QueueArn::parse(it["deadLetterTargetArn"].as_str()?)) {
        Some(queue) => authorize_queue(context, &queue).await,
        None => Ok(()),
    }
}

/// Authorizes a queue, which does not have to exist.
pub(super) async fn authorize_queue(context: &Context<'_>, arn: &QueueArn) -> Result<(), SnsError> {
    let call = context.call;
    if !call.requester().has_policies() {
        return Ok(());
    }
    let queue = match context.service.recipient(arn).await {
        Err(ServiceError::QueueDoesNotExist) => None,
        found => Some(found?),
    };
    let mut access = AccessRequest::from(match &queue {
        Some(queue) => call.queue(queue)?,
        None => Resource::queue_name(&arn.account, &arn.region, arn.name.as_str()),
    });
    access.requirement = Requirement::NotDenied;
    access.keys.add_unknown(DELIVERY_KEYS);
    Ok(call.authorize("sqs:SendMessage", &access)?)
}
