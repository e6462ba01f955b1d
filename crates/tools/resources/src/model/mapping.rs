//! The settings of an event source mapping.

use super::field::{Field, Type, field};

pub(super) static FIELDS: &[Field] = &[
    field(
        "queue",
        "EventSourceArn",
        Type::Queue,
        "Queue from which messages are read.",
    ),
    field(
        "function",
        "FunctionName",
        Type::Function,
        "Function that is called with the messages.",
    ),
    field(
        "enabled",
        "Enabled",
        Type::Boolean,
        "Whether the mapping is active.",
    )
    .or("true"),
    field(
        "batch-size",
        "BatchSize",
        Type::Integer(1..=10_000),
        "Maximum number of messages in one call.",
    )
    .or("10"),
    field(
        "maximum-batching-window-in-seconds",
        "MaximumBatchingWindowInSeconds",
        Type::Seconds(0..=300),
        "Maximum time to wait for a full batch.",
    )
    .or("0"),
    field(
        "report-batch-item-failures",
        "FunctionResponseTypes",
        Type::Boolean,
        "Whether the messages that the function lists in `batchItemFailures` are retried.",
    )
    .or("true"),
    field(
        "maximum-concurrency",
        "ScalingConfig.MaximumConcurrency",
        Type::Integer(2..=1_000),
        "Maximum number of simultaneous calls.",
    ),
    field(
        "minimum-pollers",
        "ProvisionedPollerConfig.MinimumPollers",
        Type::Integer(2..=200),
        "Minimum number of pollers on AWS.",
    ),
    field(
        "maximum-pollers",
        "ProvisionedPollerConfig.MaximumPollers",
        Type::Integer(2..=10_000),
        "Maximum number of pollers on AWS.",
    ),
    field(
        "event-count-metrics",
        "MetricsConfig",
        Type::Boolean,
        "Whether AWS publishes the `EventCount` metrics.",
    )
    .or("false"),
    field(
        "kms-key-arn",
        "KMSKeyArn",
        Type::Text(2_048),
        "KMS key that encrypts the filters on AWS.",
    ),
    field(
        "filters",
        "FilterCriteria",
        Type::Patterns,
        "Patterns of which a message must match at least one.",
    ),
    field(
        "tags",
        "",
        Type::Tags,
        "Tags to add or change. Other tags are kept.",
    ),
];
