//! Validation of subscription attributes.

use squorum_aws_protocol::echo;
use squorum_proto::topic::{Protocol, Subscription};
use squorum_topics::{FilterPolicy, TopicArn, records};
use squorum_types::{QueueArn, QueueName};

use super::{boolean, check_length, delivery_policy, json};
use crate::sns::error::{SnsError, invalid};

/// Maximum size of a filter policy, excluding whitespace. The policy and all other fields must fit
/// in a 256 KiB subscription record.
const FILTER_POLICY_BYTES_MAX: usize = 250_000;
const REDRIVE_POLICY_BYTES_MAX: usize = 2_048;
const DELIVERY_POLICY_BYTES_MAX: usize = 2_048;

/// Validates the attributes and returns the subscription with them applied.
pub(in crate::sns) fn with_attributes<'a>(
    mut subscription: Subscription,
    topic: &TopicArn,
    attributes: impl IntoIterator<Item = (&'a String, &'a String)>,
) -> Result<Subscription, SnsError> {
    for (name, value) in attributes {
        match (name.as_str(), value.as_str()) {
            ("RawMessageDelivery", _) => subscription.is_raw = boolean(name, value)?,
            ("FilterPolicy", _) => {
                let policy = FilterPolicy::parse(value).map_err(invalid)?;
                let text = policy.as_ref().map(|_| FilterPolicy::compact(value));
                let text = text.unwrap_or_default();
                if let Some(policy) = policy.filter(|_| text != subscription.filter_policy) {
                    policy.check_new().map_err(invalid)?;
                }
                subscription.filter_policy = text;
                check_length(name, &subscription.filter_policy, FILTER_POLICY_BYTES_MAX)?;
            }
            ("FilterPolicyScope", "MessageAttributes") => subscription.filters_body = false,
            ("FilterPolicyScope", "MessageBody") => subscription.filters_body = true,
            ("FilterPolicyScope", _) => {
                return Err(invalid(format_args!(
                    "FilterPolicyScope: Invalid value [{value}]. Please use either MessageBody or \
                     MessageAttributes"
                )));
            }
            ("RedrivePolicy", _) => {
                subscription.dead_letter_queue = dead_letter_queue(&subscription, topic, value)?;
                subscription.redrive_policy.clone_from(value);
            }
            ("DeliveryPolicy", _) => {
                check_length(name, value, DELIVERY_POLICY_BYTES_MAX)?;
                subscription.delivery_policy = delivery_policy::validate_for_subscription(value)?;
            }
            ("ReplayPolicy" | "SubscriptionRoleArn", "" | "{}") => {}
            ("ReplayPolicy", _) => {
                return Err(invalid(
                    "ReplayPolicy: Squorum does not support message replay",
                ));
            }
            ("SubscriptionRoleArn", _) => {
                return Err(invalid(
                    "SubscriptionRoleArn: Squorum does not support Firehose subscriptions",
                ));
            }
            _ => return Err(SnsError::UnknownAttribute(echo(name))),
        }
    }
    check_protocol(&subscription)?;
    let policy = FilterPolicy::parse_stored(&subscription.filter_policy).map_err(invalid)?;
    if !subscription.filters_body && policy.is_some_and(|policy| policy.is_nested()) {
        return Err(invalid(
            "Filter policy scope MessageAttributes does not support nested filter policy",
        ));
    }
    Ok(subscription)
}

/// Checks the attributes whose valid values depend on the protocol.
fn check_protocol(subscription: &Subscription) -> Result<(), SnsError> {
    if subscription.is_raw && subscription.protocol() == Protocol::Lambda {
        return Err(invalid(
            "Delivery protocol [lambda] does not support raw message delivery.",
        ));
    }
    match records::is_http(subscription) {
        true => {
            delivery_policy::check_content_type(&subscription.delivery_policy, subscription.is_raw)
        }
        false => Ok(()),
    }
}

/// Validates a redrive policy and returns the ARN of its dead-letter queue. Returns an empty string
/// if the policy is empty.
fn dead_letter_queue(
    subscription: &Subscription,
    topic: &TopicArn,
    policy: &str,
) -> Result<String, SnsError> {
    if policy.is_empty() {
        return Ok(String::new());
    }
    check_length("RedrivePolicy", policy, REDRIVE_POLICY_BYTES_MAX)?;
    let policy = json("RedrivePolicy", policy)?;
    let target = policy["deadLetterTargetArn"].as_str().unwrap_or_default();
    let parts: Vec<_> = target.splitn(6, ':').collect();
    let reason = match QueueArn::parse(target) {
        None if matches!(parts[..], ["arn", _, service, _, _, _] if service != "sqs") => {
            "deadLetterTargetArn must be a SQS queue"
        }
        None => "deadLetterTargetArn is an invalid arn",
        Some(it) if it.region != topic.region => {
            "deadLetterTargetArn must be in the same region as the subscription"
        }
        Some(it) if it.account.as_str() != subscription.owner => {
            "deadLetterTargetArn must belong to the same account as the subscription"
        }
        Some(it)
            if !it.name.is_fifo() && subscription.endpoint.ends_with(QueueName::FIFO_SUFFIX) =>
        {
            "must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic."
        }
        Some(it) if it.name.is_fifo() && !topic.is_fifo() => {
            "must use a standard queue as DLQ for a standard topic."
        }
        Some(it) => return Ok(it.to_string()),
    };
    Err(invalid(format_args!("RedrivePolicy: {reason}")))
}
