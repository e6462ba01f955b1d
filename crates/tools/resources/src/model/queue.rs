//! The settings of a queue.

use squorum_types::controls::Control;
use squorum_types::limits;

use super::field::{Document, Field, Type, field};

pub(super) static FIELDS: &[Field] = &[
    field(
        "visibility-timeout",
        "VisibilityTimeout",
        Type::Seconds(limits::VISIBILITY_TIMEOUT_SECONDS),
        "Seconds for which a received message is hidden.",
    )
    .or("30"),
    field(
        "message-retention-period",
        "MessageRetentionPeriod",
        Type::Seconds(limits::MESSAGE_RETENTION_SECONDS),
        "Seconds after which a message expires. A new dead-letter queue defaults to 14 days.",
    )
    .or("345600"),
    field(
        "delay-seconds",
        "DelaySeconds",
        Type::Seconds(limits::DELAY_SECONDS),
        "Seconds for which a new message is hidden.",
    )
    .or("0"),
    field(
        "receive-message-wait-time-seconds",
        "ReceiveMessageWaitTimeSeconds",
        Type::Seconds(limits::WAIT_TIME_SECONDS),
        "Default wait time of a receive request.",
    )
    .or("0"),
    field(
        "maximum-message-size",
        "MaximumMessageSize",
        Type::Integer(limits::MAXIMUM_MESSAGE_BYTES),
        "Maximum size of a message in bytes.",
    )
    .or("1048576"),
    field(
        "dead-letter-queue",
        "RedrivePolicy.deadLetterTargetArn",
        Type::Queue,
        "Queue for messages that were received too often. Requires `max-receive-count`.",
    ),
    field(
        "max-receive-count",
        "RedrivePolicy.maxReceiveCount",
        Type::Integer(limits::RECEIVES_BEFORE_DEAD_LETTER),
        "Number of receives after which a message moves to the dead-letter queue.",
    ),
    field(
        "redrive-permission",
        "RedriveAllowPolicy.redrivePermission",
        Type::Choice(&["allowAll", "denyAll", "byQueue"]),
        "Which queues may use this queue as their dead-letter queue.",
    )
    .or("allowAll"),
    field(
        "redrive-source-queues",
        "RedriveAllowPolicy.sourceQueueArns",
        Type::Queues,
        "The queues that `byQueue` permits.",
    ),
    field(
        "content-based-deduplication",
        "ContentBasedDeduplication",
        Type::Boolean,
        "Whether the default deduplication ID is a hash of the body.",
    )
    .or("false")
    .fifo_only(),
    field(
        "deduplication-scope",
        "DeduplicationScope",
        Type::Choice(&["queue", "messageGroup"]),
        "Scope within which deduplication IDs are compared.",
    )
    .or("queue")
    .fifo_only(),
    field(
        "fifo-throughput-limit",
        "FifoThroughputLimit",
        Type::Choice(&["perQueue", "perMessageGroupId"]),
        "Scope of the throughput quota.",
    )
    .or("perQueue")
    .fifo_only(),
    field(
        "sqs-managed-sse-enabled",
        "SqsManagedSseEnabled",
        Type::Boolean,
        "Whether the queue reports a key that the service manages. On Squorum, the master key decides \
         whether messages are encrypted.",
    )
    .or("true"),
    field(
        "kms-master-key-id",
        "KmsMasterKeyId",
        Type::Text(2_048),
        "KMS key that encrypts the messages.",
    ),
    field(
        "kms-data-key-reuse-period-seconds",
        "KmsDataKeyReusePeriodSeconds",
        Type::Seconds(limits::KMS_REUSE_SECONDS),
        "Seconds for which a data key is reused.",
    )
    .or("300"),
    field(
        "policy",
        "Policy",
        Type::Document(Document::AccessPolicy),
        "Access policy of the queue.",
    ),
    field(
        "retry-delay",
        "",
        Type::Control(Control::RetryDelay),
        "Backoff after a failed delivery, such as `min=1s max=10m factor=2`.",
    )
    .or("off"),
    field(
        "paused",
        "",
        Type::Control(Control::Paused),
        "Whether deliveries are stopped, or the time until which they are stopped.",
    )
    .or("false"),
    field(
        "max-rate",
        "",
        Type::Control(Control::MaxRate),
        "Maximum rate of deliveries, such as `14/s`, `100/m` or `5000/h burst=50`.",
    )
    .or("off"),
    field(
        "max-in-flight",
        "",
        Type::Control(Control::MaxInFlight),
        "Maximum number of messages in flight.",
    )
    .or("off"),
    field(
        "max-messages",
        "",
        Type::Control(Control::MaxMessages),
        "Maximum number of messages in the queue, above which sends fail.",
    )
    .or("off"),
    field(
        "tags",
        "",
        Type::Tags,
        "Tags to add or change. Other tags are kept.",
    ),
];
