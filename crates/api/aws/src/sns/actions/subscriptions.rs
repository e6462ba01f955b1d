//! Actions on existing subscriptions.

use serde::Deserialize;
use squorum_proto::topic::Subscription;
use squorum_records::Change;
use squorum_topics::records;

use super::ActionResult;
use crate::backend::Backend;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::validation::subscription_attributes;
use crate::sns::xml::map;

/// Maximum number of filter policies per topic.
const FILTER_POLICIES_MAX: usize = 200;
const NOT_FOUND: SnsError = SnsError::NotFound("Subscription");

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    attribute_name: String,
    attribute_value: String,
}

pub(super) fn get(context: &Context<'_, impl Backend>) -> ActionResult {
    let (topic, it) = context.find_subscription()?.ok_or(NOT_FOUND)?;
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

pub(super) async fn set(context: &Context<'_, impl Backend>, request: Request) -> ActionResult {
    let plan = || {
        let (topic, old) = context.find_subscription()?.ok_or(NOT_FOUND)?;
        let attribute = (&request.attribute_name, &request.attribute_value);
        let level = context.service.feature_level();
        let new = subscription_attributes::with_attributes(old, &topic.arn, level, [attribute])?;
        check_filter_count(
            &new,
            &records::subscriptions_of(context.service, &topic.arn)?,
        )?;
        Ok((
            records::put_subscription(topic.change(), &topic.arn, &new),
            Vec::new(),
        ))
    };
    context.service.update(plan).await
}

pub(super) async fn unsubscribe(context: &Context<'_, impl Backend>) -> ActionResult {
    let is_anonymous = context.call.requester().is_enforced() && !context.caller.is_signed();
    let plan = || {
        let change = match context.find_subscription()? {
            None => Change::default(),
            Some((_, old)) if old.is_authenticated && is_anonymous => {
                return Err(SnsError::Forbidden(
                    "This subscription may only be deleted by an authorized user.",
                ));
            }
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
    context.service.update(plan).await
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
