//! Validates the settings in a request that creates or updates a mapping.

use std::ops::RangeInclusive;

use serde::Deserialize;
use serde_json::Value;
use squorum_aws_protocol::echo;
use squorum_functions::{EventFilter, FunctionSettings};
use squorum_proto::push::{Mapping, ProvisionedPollers};
use squorum_types::service::QueueInfo;

use super::LambdaError;
use super::error::{invalid, violation};

/// The default batch size, which is also the maximum without a batching window.
pub(super) const BATCH_SIZE_DEFAULT: u32 = 10;
const FILTERS_MAX: usize = 10;
const PATTERN_CHARACTERS_MAX: usize = 4_096;
const KEY_ARN_BYTES_MAX: usize = 2_048;
/// The members that apply only to streams and message brokers.
const NOT_FOR_QUEUES: [&str; 15] = [
    "DestinationConfig",
    "AmazonManagedKafkaEventSourceConfig",
    "BisectBatchOnFunctionError",
    "DocumentDBEventSourceConfig",
    "MaximumRecordAgeInSeconds",
    "MaximumRetryAttempts",
    "ParallelizationFactor",
    "Queues",
    "SelfManagedEventSource",
    "SelfManagedKafkaEventSourceConfig",
    "SourceAccessConfigurations",
    "StartingPosition",
    "StartingPositionTimestamp",
    "Topics",
    "TumblingWindowInSeconds",
];

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Settings {
    enabled: Option<bool>,
    batch_size: Option<i64>,
    maximum_batching_window_in_seconds: Option<i64>,
    filter_criteria: Option<FilterCriteria>,
    function_response_types: Option<Vec<String>>,
    scaling_config: Option<ScalingConfig>,
    provisioned_poller_config: Option<PollerConfig>,
    metrics_config: Option<MetricsConfig>,
    #[serde(rename = "KMSKeyArn")]
    kms_key_arn: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct FilterCriteria {
    filters: Option<Vec<Filter>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Filter {
    pattern: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ScalingConfig {
    maximum_concurrency: Option<i64>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct PollerConfig {
    minimum_pollers: Option<i64>,
    maximum_pollers: Option<i64>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct MetricsConfig {
    metrics: Option<Vec<String>>,
}

/// Applies the settings in a request body to a mapping. Settings that the body omits are unchanged.
pub(super) fn apply(mapping: &mut Mapping, body: &Value) -> Result<(), LambdaError> {
    let is_empty = |value: &Value| value.is_null() || value.as_array().is_some_and(Vec::is_empty);
    if let Some(name) = NOT_FOR_QUEUES.iter().find(|name| !is_empty(&body[**name])) {
        return Err(invalid(format_args!(
            "Unsupported {name} parameter for given event source mapping type."
        )));
    }
    let given = Settings::deserialize(body);
    let given = given.map_err(|error| LambdaError::InvalidContent(echo(&error.to_string())))?;
    mapping.is_enabled = given.enabled.unwrap_or(mapping.is_enabled);
    if let Some(size) = in_range(given.batch_size, "batchSize", 1..=10_000)? {
        mapping.batch_size = size;
    }
    let window = given.maximum_batching_window_in_seconds;
    if let Some(seconds) = in_range(window, "maximumBatchingWindowInSeconds", 0..=300)? {
        mapping.window_seconds = seconds;
    }
    if let Some(criteria) = given.filter_criteria {
        let filters = criteria.filters.unwrap_or_default();
        mapping.filter_patterns = patterns(filters, &mapping.filter_patterns)?;
    }
    if let Some(types) = given.function_response_types {
        mapping.reports_item_failures =
            contains(&types, "functionResponseTypes", "ReportBatchItemFailures")?;
    }
    if let Some(scaling) = given.scaling_config {
        let limit = in_range(
            scaling.maximum_concurrency,
            "scalingConfig.maximumConcurrency",
            2..=1_000,
        )?;
        mapping.concurrency_max = limit.unwrap_or(0);
    }
    if let Some(pollers) = given.provisioned_poller_config {
        mapping.provisioned_pollers = provisioned_pollers(&pollers)?;
    }
    if let Some(config) = given.metrics_config {
        let metrics = config.metrics.unwrap_or_default();
        mapping.has_event_count_metrics =
            contains(&metrics, "metricsConfig.metrics", "EventCount")?;
    }
    if let Some(arn) = given.kms_key_arn {
        if arn.len() > KEY_ARN_BYTES_MAX || !(arn.is_empty() || arn.starts_with("arn:")) {
            return Err(violation(arn, "kMSKeyArn", "be the ARN of a key"));
        }
        mapping.kms_key_arn = arn;
    }
    if mapping.concurrency_max > 0 && mapping.provisioned_pollers.is_some() {
        return Err(invalid(
            "ScalingConfig cannot be combined with ProvisionedPollerConfig.",
        ));
    }
    Ok(())
}

/// Checks that a mapping's settings suit its queue and its function.
pub(super) fn check(
    mapping: &Mapping,
    queue: &QueueInfo,
    function: &FunctionSettings,
) -> Result<(), LambdaError> {
    let (is_large, has_window) = (
        mapping.batch_size > BATCH_SIZE_DEFAULT,
        mapping.window_seconds > 0,
    );
    let visibility = u64::from(queue.attributes.visibility_timeout_seconds);
    let timeout = function.timeout.as_secs();
    match queue.attributes.is_fifo() {
        true if has_window => Err(invalid("Batching window is not supported for FIFO queues")),
        true if is_large => Err(invalid(
            "The batch size of a FIFO queue must not be greater than 10",
        )),
        false if is_large && !has_window => Err(invalid(
            "Maximum batch window in seconds must be greater than 0 if maximum batch size is \
             greater than 10",
        )),
        _ if visibility < timeout => Err(invalid(format_args!(
            "Queue visibility timeout: {visibility} seconds is less than Function timeout: \
             {timeout} seconds"
        ))),
        _ => Ok(()),
    }
}

pub(super) fn in_range(
    value: Option<i64>,
    member: &str,
    range: RangeInclusive<i64>,
) -> Result<Option<u32>, LambdaError> {
    let (bound, relation, value) = match value {
        Some(value) if value < *range.start() => (range.start(), "greater", value),
        Some(value) if value > *range.end() => (range.end(), "less", value),
        value => return Ok(value.map(|value| value as u32)),
    };
    Err(violation(
        value,
        member,
        format_args!("have value {relation} than or equal to {bound}"),
    ))
}

/// Validates a list whose only valid element is `allowed`, and returns `true` if it has that element.
fn contains(values: &[String], member: &str, allowed: &str) -> Result<bool, LambdaError> {
    match values.iter().find(|value| *value != allowed) {
        Some(value) => Err(violation(
            value,
            member,
            format_args!("satisfy enum value set: [{allowed}]"),
        )),
        None => Ok(!values.is_empty()),
    }
}

fn patterns(filters: Vec<Filter>, stored: &[String]) -> Result<Vec<String>, LambdaError> {
    if filters.len() > FILTERS_MAX {
        return Err(invalid(format_args!(
            "A mapping can have at most {FILTERS_MAX} filters."
        )));
    }
    let patterns = Vec::from_iter(filters.into_iter().map(|it| it.pattern.unwrap_or_default()));
    if let Some(pattern) = patterns
        .iter()
        .find(|it| it.chars().count() > PATTERN_CHARACTERS_MAX)
    {
        let rule = format!("have length less than or equal to {PATTERN_CHARACTERS_MAX}");
        return Err(violation(
            pattern,
            "filterCriteria.filters.member.pattern",
            rule,
        ));
    }
    EventFilter::check_new(&patterns, stored)
        .map_err(|_| invalid("Invalid filter pattern definition."))?;
    Ok(patterns)
}

fn provisioned_pollers(given: &PollerConfig) -> Result<Option<ProvisionedPollers>, LambdaError> {
    let minimum = in_range(
        given.minimum_pollers,
        "provisionedPollerConfig.minimumPollers",
        2..=200,
    )?;
    let maximum = in_range(
        given.maximum_pollers,
        "provisionedPollerConfig.maximumPollers",
        2..=10_000,
    )?;
    if maximum.is_some() && minimum > maximum {
        return Err(invalid(
            "MaximumPollers must not be less than MinimumPollers.",
        ));
    }
    Ok(minimum
        .or(maximum)
        .map(|_| ProvisionedPollers { minimum, maximum }))
}
