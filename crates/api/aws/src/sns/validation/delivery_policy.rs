//! Delivery policies for topics and subscriptions.
//!
//! This module validates them. `squorum_topics::DeliveryPolicy` interprets them.

use std::fmt::Display;

use serde_json::{Value, json};
use squorum_topics::{DeliveryPolicy, RetryPolicy};

use crate::sns::error::{SnsError, invalid};

const RETRIES: &str = "defaultHealthyRetryPolicy";
const OVERRIDES: &str = "disableSubscriptionOverrides";
const RETRY_SECONDS_MAX: u64 = 3_600;
/// The content types that can be used only with raw message delivery.
const RAW_CONTENT_TYPES: [&str; 10] = [
    "application/atom+xml",
    "application/octet-stream",
    "application/soap+xml",
    "application/x-www-form-urlencoded",
    "application/xhtml+xml",
    "application/xml",
    "text/css",
    "text/csv",
    "text/html",
    "text/xml",
];

/// Validates a topic's delivery policy and normalizes it. The normalized policy is what we store
/// and return to clients.
pub(crate) fn validate(text: &str) -> Result<String, SnsError> {
    if text.is_empty() {
        return Ok(String::new());
    }
    let mut policy = super::json("DeliveryPolicy", text)?;
    let mut template = defaults();
    template["http"]["defaultThrottlePolicy"] = json!({"maxReceivesPerSecond": 1});
    check_members(&policy, &template, "")?;
    remove_nulls(&mut policy);
    check_retries(&policy["http"][RETRIES], &format!("http.{RETRIES}"))?;
    if let Some(Value::Object(http)) = policy.get_mut("http") {
        http.entry(OVERRIDES).or_insert(false.into());
    }
    Ok(policy.to_string())
}

/// Validates a subscription's delivery policy and normalizes it as AWS does. Any section or retry
/// setting that the policy omits is added with a null value.
pub(crate) fn validate_for_subscription(text: &str) -> Result<String, SnsError> {
    if matches!(text, "" | "{}") {
        return Ok(String::new());
    }
    let given = super::json("DeliveryPolicy", text)?;
    let retries = defaults()["http"][RETRIES].take();
    let template = json!({
        "healthyRetryPolicy": retries,
        "sicklyRetryPolicy": retries,
        "throttlePolicy": {"maxReceivesPerSecond": 1},
        "requestPolicy": {"headerContentType": ""},
        "guaranteed": false,
    });
    check_members(&given, &template, "")?;
    for name in ["healthyRetryPolicy", "sicklyRetryPolicy"] {
        check_retries(&given[name], name)?;
    }
    let mut policy = fill_missing_members(&given, &template);
    policy["guaranteed"] = (given["guaranteed"] == true).into();
    Ok(policy.to_string())
}

fn fill_missing_members(given: &Value, example: &Value) -> Value {
    match example {
        Value::Object(members) if given.is_object() => members
            .iter()
            .map(|(name, example)| (name.clone(), fill_missing_members(&given[name], example)))
            .collect(),
        _ => given.clone(),
    }
}

fn remove_nulls(value: &mut Value) {
    if let Value::Object(members) = value {
        members.retain(|_, member| !member.is_null());
        members.values_mut().for_each(remove_nulls);
    }
}

fn check_retries(retries: &Value, location: &str) -> Result<(), SnsError> {
    if retries.is_null() {
        return Ok(());
    }
    let required = ["numRetries", "minDelayTarget", "maxDelayTarget"];
    if let Some(name) = required.iter().find(|name| retries[**name].is_null()) {
        return rejected(format_args!("{location}.{name} must be specified"));
    }
    if retries["minDelayTarget"].as_i64() > retries["maxDelayTarget"].as_i64() {
        return rejected(format_args!(
            "{location}.minDelayTarget must not exceed maxDelayTarget"
        ));
    }
    let phases = [
        "numNoDelayRetries",
        "numMinDelayRetries",
        "numMaxDelayRetries",
    ];
    let in_phases = phases.iter().filter_map(|name| retries[*name].as_u64());
    if Some(in_phases.sum()) > retries["numRetries"].as_u64() {
        return rejected(format_args!(
            "{location}.numRetries must not be less than the sum of {}",
            phases.join(", ")
        ));
    }
    if RetryPolicy::from_json(retries).total_delay().as_secs() > RETRY_SECONDS_MAX {
        return rejected(format_args!(
            "{location}: Total policy retry time cannot be greater than {RETRY_SECONDS_MAX} seconds"
        ));
    }
    Ok(())
}

/// Checks the content type in the validated policy of an HTTP subscription.
pub(super) fn check_content_type(policy: &str, is_raw: bool) -> Result<(), SnsError> {
    let content_type = DeliveryPolicy::effective("", policy).content_type;
    match content_type.split(';').next().unwrap_or_default() {
        "application/json" | "text/plain" => Ok(()),
        _ if !is_raw => rejected(
            "requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be set to \
             application/json or text/plain.",
        ),
        other if RAW_CONTENT_TYPES.contains(&other) => Ok(()),
        other => rejected(format_args!(
            "requestPolicy: the Content-Type {other} is not supported"
        )),
    }
}

/// Returns the effective delivery policy, using defaults for any settings that the stored policy
/// omits.
pub(in crate::sns) fn effective(stored: &str) -> String {
    let mut policy = defaults();
    overlay(
        &mut policy,
        serde_json::from_str(stored).unwrap_or_default(),
    );
    policy.to_string()
}

fn defaults() -> Value {
    json!({"http": {
        RETRIES: {
            "minDelayTarget": 20, "maxDelayTarget": 20, "numRetries": 3, "numMaxDelayRetries": 0,
            "numNoDelayRetries": 0, "numMinDelayRetries": 0, "backoffFunction": "linear",
        },
        OVERRIDES: false,
        "defaultRequestPolicy": {"headerContentType": "text/plain; charset=UTF-8"},
    }})
}

fn overlay(base: &mut Value, given: Value) {
    match given {
        Value::Null => {}
        Value::Object(members) => {
            for (name, member) in members {
                overlay(&mut base[name], member);
            }
        }
        value => *base = value,
    }
}

/// Checks that an object has the same structure as `example`. `path` must be empty or end with a
/// dot.
fn check_members(given: &Value, example: &Value, path: &str) -> Result<(), SnsError> {
    let Value::Object(members) = given else {
        return rejected(format_args!(
            "an object is expected at [{}]",
            path.trim_end_matches('.')
        ));
    };
    for (name, value) in members {
        let location = format!("{path}{name}");
        match (&example[name], value) {
            (Value::Null, _) => return rejected(format_args!("Unexpected JSON member: {name}")),
            (_, Value::Null) | (Value::Bool(_), Value::Bool(_)) => {}
            (inner @ Value::Object(_), _) => check_members(value, inner, &format!("{location}."))?,
            (Value::Number(_), _) => check_integer(name, value, &location)?,
            (Value::String(_), Value::String(text)) => check_text(name, text, &location)?,
            _ => return rejected(format_args!("{location} type mismatch")),
        }
    }
    Ok(())
}

fn check_integer(name: &str, value: &Value, location: &str) -> Result<(), SnsError> {
    let (minimum, maximum) = match name {
        "maxReceivesPerSecond" => (1, i64::MAX),
        "minDelayTarget" | "maxDelayTarget" => (1, 3_600),
        _ => (0, 100),
    };
    match value.as_i64() {
        Some(number) if number < minimum => {
            rejected(format_args!("{location} must be >= {minimum}"))
        }
        Some(number) if number > maximum => rejected(format_args!(
            "{location} must be less than or equal to {maximum}"
        )),
        Some(_) => Ok(()),
        None if value.is_string() => rejected(format_args!(
            "{location} type mismatch, expecting integer, received a string"
        )),
        None => rejected(format_args!("{location} type mismatch, expecting integer")),
    }
}

fn check_text(name: &str, text: &str, location: &str) -> Result<(), SnsError> {
    match (name, text.split(';').next().unwrap_or_default()) {
        _ if text.contains(char::is_control) => rejected(format_args!(
            "{location} must not contain control characters"
        )),
        ("backoffFunction", "linear" | "arithmetic" | "geometric" | "exponential")
        | ("headerContentType", "application/json" | "text/plain") => Ok(()),
        // Only a topic's policy is restricted to the content types above. A subscription's policy
        // may specify others, for use with raw delivery.
        ("headerContentType", _) if !location.starts_with("http.") => Ok(()),
        ("backoffFunction", _) => rejected(format_args!(
            "Invalid JSON member value [{location}]: the value [{text}] is not a valid backoff function"
        )),
        _ => rejected(
            "http.defaultRequestPolicy: Content-Type set at the Topic DeliveryPolicy level can only \
             be application/json or text/plain.",
        ),
    }
}

fn rejected<T>(reason: impl Display) -> Result<T, SnsError> {
    Err(invalid(format_args!("DeliveryPolicy: {reason}")))
}
