//! Subscriptions that there are.

use serde::Deserialize;
use squorum_identities::Change;
use squorum_proto::topic::Subscription;
use squorum_topics::{SubscriptionArn, records};
use squorum_types::QueueArn;

use super::Answer;
use crate::backend::Backend;
use crate::sns::call::{Wish, check_arn};
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::validation::subscription_attributes;
use crate::sns::xml::map;
use crate::sns::{Action, Call};

/// Of one topic.
const FILTER_POLICIES_MAX: usize = 200;
const NOT_FOUND: SnsError = SnsError::NotFound("Subscription");

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    subscription_arn: String,
    attribute_name: String,
    attribute_value: String,
}

pub(super) fn get(call: &Call<'_, impl Backend>, request: &Request) -> Answer {
    let (topic, it) = find(call, request, Action::GetSubscriptionAttributes)?.ok_or(NOT_FOUND)?;
    let scope = match it.filters_body {
        _ if it.filter_policy.is_empty() => "",
        true => "MessageBody",
        false => "MessageAttributes",
    };
    let attributes = [
        ("PendingConfirmation", records::is_pending(&it).to_string()),
        (
            "ConfirmationWasAuthenticated",
            it.is_authenticated.to_string(),
        ),
        ("RawMessageDelivery", it.is_raw.to_string()),
        ("SubscriptionArn", it.arn),
        ("TopicArn", topic.record.value.arn),
        ("Owner", it.owner),
        ("SubscriptionPrincipal", it.principal),
        ("Protocol", "sqs".to_owned()),
        ("Endpoint", it.endpoint),
        ("FilterPolicy", it.filter_policy),
        ("FilterPolicyScope", scope.to_owned()),
        ("RedrivePolicy", it.redrive_policy),
        ("DeliveryPolicy", it.delivery_policy),
    ];
    Ok(vec![map(
        "Attributes",
        attributes
            .into_iter()
            .filter(|(_, value)| !value.is_empty()),
    )])
}

pub(super) async fn set(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let plan = || {
        let (topic, old) =
            find(call, &request, Action::SetSubscriptionAttributes)?.ok_or(NOT_FOUND)?;
        let attribute = (&request.attribute_name, &request.attribute_value);
        let level = call.service.feature_level();
        let new = subscription_attributes::with(old, &topic.arn, level, [attribute])?;
        check_filter_count(&new, &records::subscriptions_of(call.service, &topic.arn)?)?;
        Ok((
            records::put_subscription(topic.change(), &topic.arn, &new),
            Vec::new(),
        ))
    };
    call.change(plan).await
}

pub(super) async fn unsubscribe(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let plan = || {
        let change = match find(call, &request, Action::Unsubscribe)? {
            None => Change::default(),
            Some((_, old)) if records::is_pending(&old) => {
                return Err(invalid(
                    "SubscriptionArn Reason: Cannot unsubscribe a subscription that is pending \
                     confirmation",
                ));
            }
            Some((topic, old)) => records::remove_subscription(topic.change(), &topic.arn, &old),
        };
        Ok((change, Vec::new()))
    };
    call.change(plan).await
}

pub(super) fn check_filter_count(
    new: &Subscription,
    known: &[Subscription],
) -> Result<(), SnsError> {
    let all = known
        .iter()
        .filter(|other| other.arn != new.arn)
        .chain([new]);
    match all.filter(|it| !it.filter_policy.is_empty()).count() {
        ..=FILTER_POLICIES_MAX => Ok(()),
        _ => Err(SnsError::TooManyFilterPolicies),
    }
}

/// The topic is read first: its revision then covers the subscription.
pub(super) fn read(
    call: &Call<'_, impl Backend>,
    arn: &SubscriptionArn,
) -> Result<Option<(Topic, Subscription)>, SnsError> {
    let topic = Topic::read(call.service, &arn.topic)?;
    let record = call.service.get(&records::subscription(&arn.to_string()))?;
    let subscription = record.map(|record| record.value);
    Ok(topic.zip(subscription.filter(|it| !records::has_expired(it, call.service.now()))))
}

/// The subscription that a request names, if the caller may do this with it. It is the business of the
/// accounts of its topic, of its queue, and of who made it.
fn find(
    call: &Call<'_, impl Backend>,
    request: &Request,
    action: Action,
) -> Result<Option<(Topic, Subscription)>, SnsError> {
    check_arn("SubscriptionArn", &request.subscription_arn)?;
    let arn = SubscriptionArn::parse(&request.subscription_arn)
        .ok_or_else(|| invalid("SubscriptionId"))?;
    let found = read(call, &arn)?;
    let (topic, subscription) = found.as_ref().map(|(topic, it)| (topic, it)).unzip();
    if action == Action::Unsubscribe && !call.is_signed() {
        return match call.requester.is_judged()
            && subscription.is_some_and(|it| it.is_authenticated)
        {
            true => Err(SnsError::Forbidden(
                "This subscription may only be deleted by an authorized user.",
            )),
            false => Ok(found),
        };
    }
    let own = &call.caller.account;
    let is_own = subscription.is_none_or(|it| {
        it.owner == own.as_str()
            || QueueArn::parse(&it.endpoint).is_some_and(|queue| queue.account == *own)
    });
    call.authorize(
        &arn.topic,
        topic,
        Wish {
            account: is_own.then_some(own),
            ..action.into()
        },
    )?;
    Ok(found)
}
