use std::collections::BTreeMap;

use serde::Deserialize;
use squorum_functions::{mask_password, mask_query, mask_secrets, stored_url};
use squorum_proto::push::{EndpointSecret, PushSubscription};
use squorum_proto::topic::Subscription;
use squorum_records::Change;
use squorum_records::TypedRecords;
use squorum_topics::notification::ConfirmationKind;
use squorum_topics::{SubscriptionArn, delivery_queue, records};
use squorum_types::service::Authorized;

use super::destinations::authorize_redrive;
use super::endpoint::Endpoint;
use super::subscriptions::check_filter_count;
use super::topics::DELETE_BATCH_SIZE;
use super::{ActionResult, confirmation};
use crate::sns::Context;
use crate::sns::error::{SnsError, internal, invalid};
use crate::sns::topic::Topic;
use crate::sns::validation::CHECK_ENDPOINT_FIRST;
use crate::sns::validation::subscription_attributes;
use crate::sns::xml::text;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    protocol: String,
    endpoint: String,
    attributes: BTreeMap<String, String>,
    return_subscription_arn: bool,
}

pub(super) async fn run(context: &Context<'_>, request: Request) -> ActionResult {
    // `squorum apply` tests a URL by subscribing it to a topic that does not exist.
    if !request.attributes.contains_key(CHECK_ENDPOINT_FIRST) {
        context.topic()?;
    }
    let endpoint = Endpoint::parse(context.topic_arn()?, &request.protocol, &request.endpoint)?;
    Box::pin(endpoint.check(context)).await?;
    Box::pin(authorize_redrive(context, &request.attributes)).await?;
    let planned = context
        .service
        .update(|| plan(context, &request, &endpoint));
    let (topic, arn, token) = planned.await?;
    let queue = match &endpoint {
        Endpoint::Queue(_) if token.is_none() => None,
        Endpoint::Queue(queue) => confirmation::recipient(context, &topic.arn, queue).await?,
        Endpoint::Url(_) | Endpoint::Function(_) => {
            let arn =
                SubscriptionArn::parse(&arn).ok_or_else(|| internal("invalid subscription ARN"))?;
            Some(Authorized::new(
                Box::pin(delivery_queue::create(context.service, &arn)).await?,
            ))
        }
    };
    let is_arn_returned = token.is_none() || request.return_subscription_arn;
    if let Some((queue, token)) = queue.zip(token) {
        confirmation::send_token(context, &topic, queue, ConfirmationKind::Subscribe, token)
            .await?;
    }
    let arn = if is_arn_returned {
        &arn
    } else {
        "pending confirmation"
    };
    Ok(vec![text("SubscriptionArn", arn)])
}

/// The topic, the subscription's ARN, and the confirmation token if one must be sent.
type Subscribed = (Topic, String, Option<String>);

fn plan(
    context: &Context<'_>,
    request: &Request,
    endpoint: &Endpoint,
) -> Result<(Change, Subscribed), SnsError> {
    let topic = context.topic()?;
    if matches!(endpoint, Endpoint::Url(_)) && topic.has_large_messages() {
        return Err(invalid(
            "Protocol: a topic whose MaximumMessageSize exceeds 262144 cannot have HTTP subscriptions",
        ));
    }
    let (mut change, others) = without_expired(context, &topic)?;
    // The stored form depends on the feature level at which the subscription was written.
    let masked = [mask_password, mask_query, mask_secrets].map(|mask| mask(&request.endpoint));
    let mut existing = None;
    for other in others
        .iter()
        .filter(|it| masked.contains(&it.endpoint) && !it.is_deactivated)
    {
        if records::endpoint_of(context.service, other)? == request.endpoint {
            existing = Some(other);
        }
    }
    let mut subscription = requested_subscription(context, &topic, request, endpoint, existing)?;
    if existing.is_some_and(|existing| !records::is_pending(existing)) {
        return Ok((Change::default(), (topic, subscription.arn, None)));
    }
    if existing.is_none() && others.len() >= topic.subscriptions_max() {
        return Err(SnsError::TooManySubscriptions);
    }
    check_filter_count(&subscription, &others)?;
    let (is_own, function_arn) = match endpoint {
        Endpoint::Queue(queue) => (queue.account == context.caller.account, None),
        Endpoint::Url(_) => (false, Some(String::new())),
        Endpoint::Function(function) => (true, Some(function.to_string())),
    };
    // No confirmation is needed if the endpoint belongs to the caller's account.
    (subscription.pending_until_ms, subscription.is_authenticated) = (0, is_own);
    let token = (!is_own).then(|| confirmation::new_token(context, &mut subscription));
    change = records::put_subscription(change, &topic.arn, &subscription);
    let arn = subscription.arn;
    if let Some(function_arn) = function_arn.filter(|_| existing.is_none()) {
        let marker = PushSubscription {
            arn: arn.clone(),
            function_arn,
        };
        change = change.overwrite(&records::push_subscription(&arn), &marker);
        if subscription.endpoint != request.endpoint {
            let url = request.endpoint.clone();
            change = change.overwrite(&records::endpoint_secret(&arn), &EndpointSecret { url });
        }
    }
    Ok((change, (topic, arn, token)))
}

/// Cleans up subscriptions that expired before they were confirmed.
///
/// Returns a change that deletes up to [`DELETE_BATCH_SIZE`] expired subscriptions, along with a
/// list of the topic's unexpired subscriptions.
fn without_expired(
    context: &Context<'_>,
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
    context: &Context<'_>,
    topic: &Topic,
    request: &Request,
    endpoint: &Endpoint,
    existing: Option<&Subscription>,
) -> Result<Subscription, SnsError> {
    let before = existing.cloned().unwrap_or_else(|| Subscription {
        arn: format!("{}:{}", topic.arn, context.new_id()),
        protocol: endpoint.protocol().into(),
        endpoint: stored_url(&request.endpoint, context.service.feature_level()),
        owner: context.caller.account.to_string(),
        principal: context.caller.principal.clone(),
        ..Subscription::default()
    });
    let requested =
        subscription_attributes::with_attributes(before, &topic.arn, &request.attributes);
    match requested.map_err(SnsError::in_attributes_parameter)? {
        requested if existing.is_none_or(|existing| *existing == requested) => Ok(requested),
        _ => Err(invalid(
            "Attributes Reason: Subscription already exists with different attributes",
        )),
    }
}
