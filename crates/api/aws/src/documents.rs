//! Validates policy documents without a request, so that a tool can check a whole file before it
//! applies any of it. Each error names the cause, even where the API's message does not.

use squorum_policy::{Policy, PolicyKind};

pub use crate::sns::validation::CHECK_ENDPOINT_FIRST;
use crate::{sns, sqs};

pub fn check_queue_policy(text: &str) -> Result<(), String> {
    if !text.is_empty() {
        Policy::check(text, PolicyKind::Resource)?;
    }
    sqs::parse_policy(text)
        .map(drop)
        .map_err(|error| error.to_string())
}

pub fn check_topic_policy(text: &str) -> Result<(), String> {
    Policy::check(text, PolicyKind::Resource)?;
    sns::validation::policy::check(text).map_err(|error| error.to_string())
}

pub fn check_topic_delivery_policy(text: &str) -> Result<(), String> {
    sns::validation::delivery_policy::validate(text)
        .map(drop)
        .map_err(|error| error.to_string())
}

pub fn check_subscription_delivery_policy(text: &str) -> Result<(), String> {
    let checked = sns::validation::delivery_policy::validate_for_subscription(text);
    checked.map(drop).map_err(|error| error.to_string())
}
