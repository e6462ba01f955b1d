//! Validation of topic attributes.

use std::ops::RangeInclusive;

use squorum_aws_protocol::echo;
use squorum_topics::TopicArn;
use squorum_types::limits::MAXIMUM_MESSAGE_BYTES;

use super::{boolean, check_length, delivery_policy, policy};
use crate::resource_policy;
use crate::sns::error::{SnsError, invalid};

/// Maximum size of an attribute value, for all attributes except `Policy`.
const VALUE_BYTES_MAX: usize = 2_048;
const DISPLAY_NAME_CHARACTERS_MAX: usize = 100;
const FEEDBACK_PROTOCOLS: [&str; 5] = ["Application", "Firehose", "HTTP", "Lambda", "SQS"];

/// Validates an attribute and returns the value to store. An empty result means that the attribute
/// should be removed.
pub(in crate::sns) fn validate(
    topic: &TopicArn,
    name: &str,
    value: &str,
) -> Result<String, SnsError> {
    if name == "Policy" {
        return policy::check(value).map(|()| value.to_owned());
    }
    check_length(name, value, VALUE_BYTES_MAX)?;
    let is_within = |range: RangeInclusive<i64>| value.parse().is_ok_and(|it| range.contains(&it));
    let feedback = FEEDBACK_PROTOCOLS
        .iter()
        .find_map(|protocol| name.strip_prefix(protocol));
    let (is_valid, reason) = match (name, feedback) {
        ("DeliveryPolicy", _) => return delivery_policy::validate(value),
        ("ContentBasedDeduplication", _) => match boolean(name, value)? {
            is_on if topic.is_fifo() => return Ok(is_on.to_string()),
            false => return Ok(String::new()),
            true => {
                return Err(invalid(
                    "Content-based deduplication can only be set for FIFO topics",
                ));
            }
        },
        ("ArchivePolicy", _) if matches!(value, "" | "{}") => return Ok(String::new()),
        ("ArchivePolicy", _) => {
            return Err(invalid(
                "ArchivePolicy: Squorum does not support message archives",
            ));
        }
        ("KmsMasterKeyId", _) => return Ok(value.to_owned()),
        (_, Some("SuccessFeedbackRoleArn" | "FailureFeedbackRoleArn")) => (
            value.starts_with("arn:"),
            format!("{name}: {value} is not a valid role to allow SNS to write to Cloudwatch Logs"),
        ),
        ("DisplayName", _) => (
            value.chars().count() <= DISPLAY_NAME_CHARACTERS_MAX,
            name.to_owned(),
        ),
        ("FifoThroughputScope", _) if !topic.is_fifo() => (false, "AttributeName".to_owned()),
        ("FifoThroughputScope", _) => (
            matches!(value, "Topic" | "MessageGroup"),
            format!("Invalid FifoThroughputScope: {value}"),
        ),
        ("MaximumMessageSize", _) => (
            is_within(MAXIMUM_MESSAGE_BYTES),
            format!("{name}: {value} is not an integer between 1024 and 1048576 bytes"),
        ),
        ("SignatureVersion", _) => (
            matches!(value, "1" | "2"),
            format!("{name}: Invalid value '[{value}]'. Must be 1 or 2."),
        ),
        ("TracingConfig", _) => (
            matches!(value, "PassThrough" | "Active"),
            format!("Invalid tracing config value: {value}"),
        ),
        (_, Some("SuccessFeedbackSampleRate")) => (
            is_within(0..=100),
            format!("{name}: {value} value provided is not an integer between 0-100"),
        ),
        _ => return Err(SnsError::UnknownAttribute(echo(name))),
    };
    match is_valid || value.is_empty() {
        true => Ok(value.to_owned()),
        false => Err(invalid(reason)),
    }
}

/// Checks that an attribute may be changed from `old` to `new`. Some changes are not allowed even
/// though both values are valid.
pub(in crate::sns) fn check_transition(name: &str, old: &str, new: &str) -> Result<(), SnsError> {
    if name == "FifoThroughputScope" && old == "MessageGroup" && new != old {
        return Err(invalid(
            "Modifying FifoThroughputScope from MessageGroup to Topic is not supported",
        ));
    }
    Ok(())
}

/// Returns `true` if a requested attribute value is equivalent to the stored one. This is used when
/// `CreateTopic` is called for a topic that already exists. `requested` must have been returned by
/// [`validate`].
pub(in crate::sns) fn is_same(topic: &TopicArn, name: &str, stored: &str, requested: &str) -> bool {
    match name {
        _ if stored == requested => true,
        "Policy" => resource_policy::are_equivalent(stored, requested, &topic.region),
        // Normalize the stored policy before comparing it. A policy stored by an earlier version of
        // Squorum may contain null fields, which normalization removes.
        "DeliveryPolicy" => delivery_policy::validate(stored).is_ok_and(|it| it == requested),
        _ => false,
    }
}

/// Parses the `FifoTopic` attribute, which only `CreateTopic` accepts.
pub(in crate::sns) fn is_fifo(value: Option<&str>) -> Result<bool, SnsError> {
    value.map_or(Ok(false), |value| boolean("FifoTopic", value))
}
