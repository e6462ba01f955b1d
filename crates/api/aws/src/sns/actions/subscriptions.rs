//! Actions on existing subscriptions.

use serde::Deserialize;
use squorum_proto::topic::Subscription;
use squorum_records::Change;
use squorum_records::TypedRecords;
use squorum_topics::notification::ConfirmationKind;
use squorum_topics::{DeliveryPolicy, delivery_queue, records};
use squorum_types::service::Authorized;

use super::destinations::authorize_redrive;
use super::{ActionResult, confirmation};
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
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

/// Returns the request's subscription, unless it has been deleted or cancelled.
fn find_active(context: &Context<'_>) -> Result<(Topic, Subscription), SnsError> {
    let found = context.find_subscription()?;
    found.filter(|(_, it)| !it.is_deactivated).ok_or(NOT_FOUND)
}

pub(super) fn get(context: &Context<'_>) -> ActionResult {
    let (topic, it) = find_active(context)?;
    let scope = match it.filters_body {
        _ if it.filter_policy.is_empty() => "",
        true => "MessageBody",
        false => "MessageAttributes",
    };
    let effective_policy = records::is_http(&it).then(|| {
        DeliveryPolicy::effective(topic.attribute("DeliveryPolicy"), &it.delivery_policy).to_json()
    });
    let (protocol, endpoint) = (it.protocol(), records::endpoint_of(context.service, &it)?);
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
        ("Protocol", records::protocol_name(protocol).to_owned()),
        ("Endpoint", endpoint),
        ("FilterPolicy", it.filter_policy),
        ("FilterPolicyScope", scope.to_owned()),
        ("RedrivePolicy", it.redrive_policy),
        ("DeliveryPolicy", it.delivery_policy),
        (
            "EffectiveDeliveryPolicy",
            effective_policy.unwrap_or_default(),
        ),
    ];
    Ok(vec![map(
        "Attributes",
        attributes
            .into_iter()
            .filter(|(_, value)| !value.is_empty()),
    )])
}

pub(super) async fn set(context: &Context<'_>, request: Request) -> ActionResult {
    let attribute = (&request.attribute_name, &request.attribute_value);
    Box::pin(authorize_redrive(context, [attribute])).await?;
    let plan = || {
        let (topic, old) = find_active(context)?;
        let had_filter = !old.filter_policy.is_empty();
        let new = subscription_attributes::with_attributes(old, &topic.arn, [attribute])?;
        if !had_filter && !new.filter_policy.is_empty() {
            let known = records::subscriptions_of(context.service, &topic.arn)?;
            check_filter_count(&new, &known)?;
        }
        Ok((
            records::put_subscription(topic.change(), &topic.arn, &new),
            Vec::new(),
        ))
    };
    context.service.update(plan).await
}

pub(super) async fn unsubscribe(context: &Context<'_>) -> ActionResult {
    let is_link = !context.caller.is_signed();
    let is_anonymous = context.call.requester().is_enforced() && is_link;
    let plan = || {
        let change = match context.find_subscription()? {
            None => Change::default(),
            Some((_, old))
                if old.is_authenticated
                    && (is_anonymous || (is_link && records::is_http(&old))) =>
            {
                return Err(SnsError::Forbidden(
                    "This subscription may only be deleted by an authorized user.",
                ));
            }
            Some((_, old)) if old.is_deactivated && is_link => Change::default(),
            Some((_, old)) if records::is_pending(&old) && !old.is_deactivated => {
                return Err(invalid(
                    "SubscriptionArn Reason: Cannot unsubscribe a subscription that is pending \
                     confirmation",
                ));
            }
            // Anyone who has seen a notification can follow its link, so let the endpoint undo this.
            Some((topic, mut old)) if is_link && records::is_http(&old) => {
                old.tokens.clear();
                old.is_deactivated = true;
                let token = confirmation::new_token(context, &mut old);
                let change = records::put_subscription(topic.change(), &topic.arn, &old);
                return Ok((change, Some((topic, token))));
            }
            Some((topic, old)) => records::remove_subscription(topic.change(), &topic.arn, &old),
        };
        Ok((change, None))
    };
    let deactivated = context.service.update(plan).await?;
    if let Some(((topic, token), arn)) = deactivated.zip(context.target.subscription_arn.as_ref()) {
        let queue = Authorized::new(Box::pin(delivery_queue::create(context.service, arn)).await?);
        // If the purge fails, the runner discards each notification when it comes up for delivery.
        let caller = delivery_queue::caller(&arn.topic);
        let _ = Box::pin(context.service.purge_queue(&caller, &queue)).await;
        let kind = ConfirmationKind::Unsubscribe(arn.id);
        confirmation::send_token(context, &topic, queue, kind, token).await?;
    }
    Ok(Vec::new())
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
