//! Formats a mapping as the JSON object that the Lambda API returns.

use serde_json::{Value, json};
use squorum_functions::records;
use squorum_proto::push::Mapping;

use squorum_aws_protocol::rest::without_nulls;

/// Formats a mapping. Settings that are not set are omitted.
pub(super) fn in_state(mapping: &Mapping, state: &str) -> Value {
    let filters = mapping
        .filter_patterns
        .iter()
        .map(|it| json!({"Pattern": it}));
    let filters = Vec::from_iter(filters);
    let pollers = mapping.provisioned_pollers.as_ref().map(|it| {
        without_nulls(json!({"MinimumPollers": it.minimum, "MaximumPollers": it.maximum}))
    });
    let response_types = mapping
        .reports_item_failures
        .then_some("ReportBatchItemFailures");
    let concurrency = Some(mapping.concurrency_max).filter(|limit| *limit > 0);
    without_nulls(json!({
        "UUID": mapping.uuid,
        "BatchSize": mapping.batch_size,
        "MaximumBatchingWindowInSeconds": mapping.window_seconds,
        "EventSourceArn": mapping.queue_arn,
        "EventSourceMappingArn": records::arn_of(mapping).map(|arn| arn.to_string()),
        "FunctionArn": mapping.function_arn,
        "FunctionResponseTypes": response_types.as_slice(),
        "LastModified": mapping.modified_at_ms as f64 / 1000.0,
        "State": state,
        "StateTransitionReason": "USER_INITIATED",
        "FilterCriteria": (!filters.is_empty()).then(|| json!({"Filters": filters})),
        "ScalingConfig": concurrency.map(|limit| json!({"MaximumConcurrency": limit})),
        "ProvisionedPollerConfig": pollers,
        "MetricsConfig": mapping.has_event_count_metrics.then(|| json!({"Metrics": ["EventCount"]})),
        "KMSKeyArn": Some(&mapping.kms_key_arn).filter(|arn| !arn.is_empty()),
    }))
}
