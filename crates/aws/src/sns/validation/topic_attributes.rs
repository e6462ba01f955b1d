//! Attributes of topics.

use std::ops::RangeInclusive;

use squorum_topics::TopicArn;
use squorum_types::limits::MAXIMUM_MESSAGE_BYTES;

use super::{boolean, check_length, delivery_policy, policy};
use crate::sns::error::{SnsError, invalid};

/// Of every value but the topic's policy.
const VALUE_BYTES_MAX: usize = 2_048;
const FEEDBACK_PROTOCOLS: [&str; 5] = ["Application", "Firehose", "HTTP", "Lambda", "SQS"];

/// The value as it is stored and shown; empty if the attribute is not set then.
pub(in crate::sns) fn checked(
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
    let is_valid = match (name, feedback) {
        ("DeliveryPolicy", _) => return delivery_policy::checked(value),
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
        ("ArchivePolicy", _) => return Err(invalid("ArchivePolicy: Squorum keeps no archives")),
        ("DisplayName" | "KmsMasterKeyId", _) => true,
        ("FifoThroughputScope", _) => topic.is_fifo() && matches!(value, "Topic" | "MessageGroup"),
        ("MaximumMessageSize", _) => is_within(MAXIMUM_MESSAGE_BYTES),
        ("SignatureVersion", _) => matches!(value, "1" | "2"),
        ("TracingConfig", _) => matches!(value, "PassThrough" | "Active"),
        (_, Some("SuccessFeedbackRoleArn" | "FailureFeedbackRoleArn")) => true,
        (_, Some("SuccessFeedbackSampleRate")) => is_within(0..=100),
        _ => return Err(invalid("AttributeName")),
    };
    match is_valid || value.is_empty() {
        true => Ok(value.to_owned()),
        false => Err(invalid(format_args!("{name}: Invalid value [{value}]"))),
    }
}

/// `FifoTopic`, which only CreateTopic takes.
pub(in crate::sns) fn is_fifo(value: Option<&str>) -> Result<bool, SnsError> {
    value.map_or(Ok(false), |value| boolean("FifoTopic", value))
}
