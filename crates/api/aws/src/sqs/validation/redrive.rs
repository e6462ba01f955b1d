//! Validation of redrive policies and redrive allow policies. Both are passed as strings that
//! contain JSON.

use serde_json::{Map, Value};
use squorum_types::limits::{POLICY_BYTES_MAX, RECEIVES_BEFORE_DEAD_LETTER, REDRIVE_SOURCES_MAX};
use squorum_types::{QueueArn, RedriveAllowPolicy, RedrivePermission, RedrivePolicy, Region};

use crate::sqs::error::ApiError;

const REDRIVE: &str = "RedrivePolicy";
const ALLOW: &str = "RedriveAllowPolicy";

/// Parses a redrive policy. Returns `None` for an empty string, which removes the policy.
pub(super) fn parse_redrive(text: &str) -> Result<Option<RedrivePolicy>, ApiError> {
    if text.is_empty() {
        return Ok(None);
    }
    let rejected = |reason: String| ApiError::invalid(text, REDRIVE, reason);
    let object = object(text)
        .ok_or_else(|| rejected("Redrive policy is not a valid JSON map.".to_owned()))?;
    let member = |name: &str| {
        let missing = || {
            rejected(format!(
                "Redrive policy does not contain mandatory attribute: {name}."
            ))
        };
        object.get(name).ok_or_else(missing)
    };
    // If both fields are missing, AWS reports the error for `maxReceiveCount`, so check that field
    // first.
    let (receives, target) = (member("maxReceiveCount")?, member("deadLetterTargetArn")?);
    if object.len() > 2 {
        return Err(rejected(
            "Only following attributes are supported: [deadLetterTargetArn, maxReceiveCount]."
                .to_owned(),
        ));
    }
    let receives_max = integer(receives)
        .filter(|count| RECEIVES_BEFORE_DEAD_LETTER.contains(count))
        .ok_or_else(|| {
            rejected(format!(
                "Invalid value for maxReceiveCount: {}, valid values are from {} to {} both \
                 inclusive.",
                plain(receives),
                RECEIVES_BEFORE_DEAD_LETTER.start(),
                RECEIVES_BEFORE_DEAD_LETTER.end(),
            ))
        })?;
    let target = target.as_str().and_then(QueueArn::parse);
    Ok(Some(RedrivePolicy {
        text: text.to_owned(),
        target: target
            .ok_or_else(|| rejected("Invalid value for deadLetterTargetArn.".to_owned()))?,
        receives_max: receives_max as u32,
    }))
}

/// Formats a redrive policy for the error that we return when a dead-letter queue does not allow
/// the source queue. AWS uses a special notation for the policy in this error.
pub(crate) fn format_redrive_for_error(text: &str) -> String {
    match parse_redrive(text) {
        Ok(Some(policy)) => format!(
            "RedrivePolicy(maxReceiveCount={}, deadLetterTargetArn={})",
            policy.receives_max, policy.target
        ),
        _ => text.to_owned(),
    }
}

/// Parses a redrive allow policy, which specifies the queues that may use this queue as their
/// dead-letter queue.
///
/// `region` is the region of the queue that the policy is set on. Returns `None` for an empty
/// string, which removes the policy.
pub(super) fn parse_redrive_allow(
    text: &str,
    region: &Region,
) -> Result<Option<RedriveAllowPolicy>, ApiError> {
    if text.is_empty() {
        return Ok(None);
    }
    let unsupported = ApiError::AttributeValueRejected {
        name: ALLOW,
        reason: "Amazon SQS can't create the redrive allow policy, as it’s in an unsupported format.",
    };
    let Some((permission, sources)) = object(text).as_ref().and_then(permission_and_sources) else {
        return Err(unsupported);
    };
    let permission = match permission.as_str() {
        "allowAll" if sources.is_empty() => Ok(RedrivePermission::AllowAll),
        "denyAll" if sources.is_empty() => Ok(RedrivePermission::DenyAll),
        "allowAll" | "denyAll" => Err(
            "To specify one or more source queue ARNs, you must set redrivePermission to byQueue.",
        ),
        "byQueue" => check_sources(sources, region).map(RedrivePermission::ByQueue),
        _ => return Err(unsupported),
    };
    let rejected = |reason| {
        let reason = format!("Amazon SQS can't create the redrive allow policy. {reason}");
        ApiError::invalid(text, ALLOW, reason)
    };
    Ok(Some(RedriveAllowPolicy {
        text: text.to_owned(),
        permission: permission.map_err(rejected)?,
    }))
}

/// Extracts the permission and the source queues. Returns `None` if the permission is not a string
/// or the sources are not a list of ARNs.
fn permission_and_sources(policy: &Map<String, Value>) -> Option<(String, Vec<QueueArn>)> {
    let permission = policy.get("redrivePermission")?.as_str()?.to_owned();
    let sources = match policy.get("sourceQueueArns") {
        None => &[][..],
        Some(sources) => sources.as_array()?,
    };
    let sources = sources.iter().map(|arn| QueueArn::parse(arn.as_str()?));
    Some((permission, sources.collect::<Option<_>>()?))
}

fn check_sources(sources: Vec<QueueArn>, region: &Region) -> Result<Vec<QueueArn>, &'static str> {
    if sources.is_empty() {
        Err(
            "When you specify the byQueue permission type, you must also specify one or more \
             sourceQueueArns values.",
        )
    } else if sources.len() > REDRIVE_SOURCES_MAX {
        Err("The maximum number of source queue ARNs you can specify is 10.")
    } else if sources.iter().any(|source| source.region != *region) {
        Err("All source queue ARNs must be in the same region as the current SQS queue.")
    } else {
        Ok(sources)
    }
}

fn object(text: &str) -> Option<Map<String, Value>> {
    let short = text.len() <= POLICY_BYTES_MAX;
    let value = short.then(|| serde_json::from_str(text).ok()).flatten();
    match value? {
        Value::Object(object) => Some(object),
        _ => None,
    }
}

/// Parses an integer. Like AWS, this also accepts a number inside a string.
fn integer(value: &Value) -> Option<i64> {
    match value {
        Value::String(text) => text.trim().parse().ok(),
        other => other.as_i64(),
    }
}

fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ARN: &str = "arn:aws:sqs:us-east-1:000000000000:dead";

    fn rejection<T: std::fmt::Debug>(result: Result<T, ApiError>) -> String {
        result.map_or_else(|error| error.to_string(), |value| format!("{value:?}"))
    }

    #[test]
    fn the_count_may_be_a_number_or_a_string() {
        for count in ["3", "\"3\""] {
            let text = format!(r#"{{"deadLetterTargetArn":"{ARN}","maxReceiveCount":{count}}}"#);
            let policy = parse_redrive(&text).ok().flatten();
            let policy = policy.map(|policy| (policy.receives_max, policy.target.to_string()));
            assert_eq!(policy, Some((3, ARN.to_owned())), "{text}");
        }
        assert_eq!(parse_redrive("").ok(), Some(None));
    }

    #[test]
    fn invalid_policies_are_rejected_with_a_reason() {
        let cases = [
            ("[]", "not a valid JSON map"),
            ("x", "not a valid JSON map"),
            ("{}", "mandatory attribute: maxReceiveCount"),
            (
                &format!(r#"{{"deadLetterTargetArn":"{ARN}","maxReceiveCount":1,"more":1}}"#),
                "Only following attributes are supported: [deadLetterTargetArn, maxReceiveCount].",
            ),
            (
                r#"{"maxReceiveCount":3}"#,
                "mandatory attribute: deadLetterTargetArn",
            ),
            (
                &format!(r#"{{"deadLetterTargetArn":"{ARN}"}}"#),
                "mandatory attribute: maxReceiveCount",
            ),
            (
                &format!(r#"{{"deadLetterTargetArn":"{ARN}","maxReceiveCount":1001}}"#),
                "maxReceiveCount: 1001, valid values are from 1 to 1000",
            ),
            (
                &format!(r#"{{"deadLetterTargetArn":"{ARN}","maxReceiveCount":"x"}}"#),
                "maxReceiveCount: x, valid values",
            ),
            (
                r#"{"deadLetterTargetArn":"dead","maxReceiveCount":1}"#,
                "Invalid value for deadLetterTargetArn",
            ),
        ];
        for (text, expected) in cases {
            let rejection = rejection(parse_redrive(text));
            assert!(rejection.contains(expected), "{text}: {rejection}");
        }
    }

    #[test]
    fn by_queue_lists_the_source_queues() {
        let by_queue = format!(r#"{{"redrivePermission":"byQueue","sourceQueueArns":["{ARN}"]}}"#);
        let region = Region::parse("us-east-1").unwrap_or_default();
        let allowed = parse_redrive_allow(&by_queue, &region).ok().flatten();
        let permission = allowed.map(|policy| policy.permission);
        assert!(matches!(permission, Some(RedrivePermission::ByQueue(arns)) if arns.len() == 1));
    }
}
