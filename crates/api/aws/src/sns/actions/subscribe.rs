use std::collections::BTreeMap;

use serde::Deserialize;
use squorum_proto::topic::Subscription;
use squorum_records::Change;
use squorum_topics::{TopicArn, records};
use squorum_types::QueueArn;

use super::subscriptions::check_filter_count;
use super::topics::DELETE_BATCH_SIZE;
use super::{ActionResult, confirmation};
use crate::backend::Backend;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::validation::subscription_attributes;
use crate::sns::xml::text;

/// The protocols other than `sqs` that Amazon SNS supports.
const OTHER_PROTOCOLS: [&str; 8] = [
    "application",
    "email",
    "email-json",
    "firehose",
    "http",
    "https",
    "lambda",
    "sms",
];

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    protocol: String,
    endpoint: String,
    attributes: BTreeMap<String, String>,
    return_subscription_arn: bool,
}

pub(super) async fn run(context: &Context<'_, impl Backend>, request: Request) -> ActionResult {
    if let Some(queue) = QueueArn::parse(&request.endpoint)
        && queue.account != context.caller.account
    {
        // Check that the queue's KMS key is usable before creating the subscription. Otherwise, we
        // could end up with a subscription whose confirmation message cannot be encrypted.
        confirmation::recipient(context, context.topic_arn()?, &queue).await?;
    }
    let plan = || {
        let topic = context.topic()?;
        let queue = endpoint(&topic.arn, &request)?;
        let (mut change, others) = without_expired(context, &topic)?;
        let existing = others.iter().find(|it| it.endpoint == request.endpoint);
        let mut subscription = requested_subscription(context, &topic, &request, existing)?;
        if existing.is_some_and(|existing| !records::is_pending(existing)) {
            return Ok((Change::default(), (subscription.arn, None)));
        }
        if existing.is_none() && others.len() >= topic.subscriptions_max() {
            return Err(SnsError::TooManySubscriptions);
        }
        check_filter_count(&subscription, &others)?;
        // No confirmation is needed if the queue belongs to the caller's account.
        let is_own = queue.account == context.caller.account;
        (subscription.pending_until_ms, subscription.is_authenticated) = (0, is_own);
        let token = (!is_own).then(|| confirmation::new_token(context, &mut subscription));
        change = records::put_subscription(change, &topic.arn, &subscription);
        Ok((
            change,
            (subscription.arn, token.map(|token| (topic, queue, token))),
        ))
    };
    let (mut arn, confirmation_to_send) = context.service.update(plan).await?;
    if let Some((topic, queue, token)) = confirmation_to_send {
        confirmation::send_token(context, &topic, &queue, token).await?;
        if !request.return_subscription_arn {
            arn = "pending confirmation".to_owned();
        }
    }
    Ok(vec![text("SubscriptionArn", arn)])
}

fn endpoint(topic: &TopicArn, request: &Request) -> Result<QueueArn, SnsError> {
    match (
        request.protocol.as_str(),
        QueueArn::parse(&request.endpoint),
    ) {
        ("sqs", None) => Err(invalid("SQS endpoint ARN")),
        ("sqs", Some(queue)) if queue.name.is_fifo() && !topic.is_fifo() => Err(invalid(
            "Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to standard \
             SNS topics",
        )),
        ("sqs", Some(queue)) => Ok(queue),
        (other, _) if topic.is_fifo() => {
            Err(invalid(format_args!("Invalid protocol type: {other}")))
        }
        (other, _) if OTHER_PROTOCOLS.contains(&other) => Err(invalid(format_args!(
            "Squorum does not support the protocol {other}; only sqs is supported"
        ))),
        (other, _) => Err(invalid(format_args!(
            "Amazon SNS does not support this protocol string: {other}"
        ))),
    }
}

/// Cleans up subscriptions that expired before they were confirmed.
///
/// Returns a change that deletes up to [`DELETE_BATCH_SIZE`] expired subscriptions, along with a
/// list of the topic's unexpired subscriptions.
fn without_expired(
    context: &Context<'_, impl Backend>,
    topic: &Topic,
) -> Result<(Change, Vec<Subscription>), SnsError> {
    let all = records::subscriptions_of(context.service, &topic.arn)?.into_iter();
    let (expired, others): (Vec<_>, _) =
        all.partition(|it| records::has_expired(it, context.service.now()));
    let remove = |change, old| records::remove_subscription(change, &topic.arn, old);
    Ok((
        expired
            .iter()
            .take(DELETE_BATCH_SIZE)
            .fold(topic.change(), remove),
        others,
    ))
}

/// Builds the subscription that the request describes.
///
/// If the subscription already exists with the requested attributes, it is returned unchanged. If
/// it exists with different attributes, this fails.
fn requested_subscription(
    context: &Context<'_, impl Backend>,
    topic: &Topic,
    request: &Request,
    existing: Option<&Subscription>,
) -> Result<Subscription, SnsError> {
    let before = existing.cloned().unwrap_or_else(|| Subscription {
        arn: format!("{}:{}", topic.arn, context.new_id()),
        endpoint: request.endpoint.clone(),
        owner: context.caller.account.to_string(),
        principal: context.caller.principal.clone(),
        ..Subscription::default()
    });
    let level = context.service.feature_level();
    let requested =
        subscription_attributes::with_attributes(before, &topic.arn, level, &request.attributes);
    match requested.map_err(SnsError::in_attributes_parameter)? {
        requested if existing.is_none_or(|existing| *existing == requested) => Ok(requested),
        _ => Err(invalid(
            "Attributes Reason: Subscription already exists with different attributes",
        )),
    }
}
