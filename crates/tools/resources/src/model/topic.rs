//! The settings of a topic and of a subscription.

use squorum_types::limits;

use super::field::{Document, Field, Type, field};

pub(super) static FIELDS: &[Field] = &[
    field(
        "display-name",
        "DisplayName",
        Type::Text(100),
        "Display name of the topic.",
    ),
    field(
        "maximum-message-size",
        "MaximumMessageSize",
        Type::Integer(limits::MAXIMUM_MESSAGE_BYTES),
        "Maximum size of a message in bytes.",
    )
    .or("262144"),
    field(
        "content-based-deduplication",
        "ContentBasedDeduplication",
        Type::Boolean,
        "Whether the default deduplication ID is a hash of the body.",
    )
    .or("false")
    .fifo_only(),
    field(
        "fifo-throughput-scope",
        "FifoThroughputScope",
        Type::Choice(&["Topic", "MessageGroup"]),
        "Scope within which deduplication IDs are compared.",
    )
    .or("Topic")
    .fifo_only(),
    field(
        "signature-version",
        "SignatureVersion",
        Type::Integer(1..=2),
        "Version of the signature on notifications.",
    )
    .or("1"),
    field(
        "tracing-config",
        "TracingConfig",
        Type::Choice(&["PassThrough", "Active"]),
        "Tracing mode on AWS.",
    )
    .or("PassThrough"),
    field(
        "kms-master-key-id",
        "KmsMasterKeyId",
        Type::Text(2_048),
        "KMS key that encrypts the messages on AWS.",
    ),
    field(
        "sqs-success-feedback-role-arn",
        "SQSSuccessFeedbackRoleArn",
        Type::Role,
        "Role for logging successful deliveries on AWS.",
    ),
    field(
        "sqs-success-feedback-sample-rate",
        "SQSSuccessFeedbackSampleRate",
        Type::Integer(0..=100),
        "Percentage of successful deliveries that AWS logs.",
    ),
    field(
        "sqs-failure-feedback-role-arn",
        "SQSFailureFeedbackRoleArn",
        Type::Role,
        "Role for logging failed deliveries on AWS.",
    ),
    field(
        "http-success-feedback-role-arn",
        "HTTPSuccessFeedbackRoleArn",
        Type::Role,
        "Role for logging successful deliveries on AWS.",
    ),
    field(
        "http-success-feedback-sample-rate",
        "HTTPSuccessFeedbackSampleRate",
        Type::Integer(0..=100),
        "Percentage of successful deliveries that AWS logs.",
    ),
    field(
        "http-failure-feedback-role-arn",
        "HTTPFailureFeedbackRoleArn",
        Type::Role,
        "Role for logging failed deliveries on AWS.",
    ),
    field(
        "lambda-success-feedback-role-arn",
        "LambdaSuccessFeedbackRoleArn",
        Type::Role,
        "Role for logging successful deliveries on AWS.",
    ),
    field(
        "lambda-success-feedback-sample-rate",
        "LambdaSuccessFeedbackSampleRate",
        Type::Integer(0..=100),
        "Percentage of successful deliveries that AWS logs.",
    ),
    field(
        "lambda-failure-feedback-role-arn",
        "LambdaFailureFeedbackRoleArn",
        Type::Role,
        "Role for logging failed deliveries on AWS.",
    ),
    field(
        "application-success-feedback-role-arn",
        "ApplicationSuccessFeedbackRoleArn",
        Type::Role,
        "Role for logging successful deliveries on AWS.",
    ),
    field(
        "application-success-feedback-sample-rate",
        "ApplicationSuccessFeedbackSampleRate",
        Type::Integer(0..=100),
        "Percentage of successful deliveries that AWS logs.",
    ),
    field(
        "application-failure-feedback-role-arn",
        "ApplicationFailureFeedbackRoleArn",
        Type::Role,
        "Role for logging failed deliveries on AWS.",
    ),
    field(
        "firehose-success-feedback-role-arn",
        "FirehoseSuccessFeedbackRoleArn",
        Type::Role,
        "Role for logging successful deliveries on AWS.",
    ),
    field(
        "firehose-success-feedback-sample-rate",
        "FirehoseSuccessFeedbackSampleRate",
        Type::Integer(0..=100),
        "Percentage of successful deliveries that AWS logs.",
    ),
    field(
        "firehose-failure-feedback-role-arn",
        "FirehoseFailureFeedbackRoleArn",
        Type::Role,
        "Role for logging failed deliveries on AWS.",
    ),
    field(
        "policy",
        "Policy",
        Type::Document(Document::AccessPolicy),
        "Access policy of the topic.",
    ),
    field(
        "delivery-policy",
        "DeliveryPolicy",
        Type::Document(Document::DeliveryPolicy),
        "Default retry policy of HTTP subscriptions.",
    ),
    field(
        "data-protection-policy",
        "",
        Type::Document(Document::DataProtectionPolicy),
        "Data protection policy on AWS.",
    ),
    field(
        "archive-policy",
        "ArchivePolicy",
        Type::Document(Document::Other),
        "Message archive on AWS. Squorum rejects it.",
    )
    .fifo_only(),
    field(
        "tags",
        "",
        Type::Tags,
        "Tags to add or change. Other tags are kept.",
    ),
];

pub(super) static SUBSCRIPTION_FIELDS: &[Field] = &[
    field(
        "queue",
        "",
        Type::Queue,
        "Queue that receives the messages.",
    ),
    field(
        "url",
        "",
        Type::Url,
        "HTTP or HTTPS endpoint that receives the messages.",
    ),
    field(
        "function",
        "",
        Type::Function,
        "Function that receives the messages.",
    ),
    field(
        "raw",
        "RawMessageDelivery",
        Type::Boolean,
        "Whether messages are delivered without the JSON envelope.",
    )
    .or("false"),
    field(
        "dead-letter-queue",
        "RedrivePolicy.deadLetterTargetArn",
        Type::Queue,
        "Queue for messages that cannot be delivered.",
    ),
    field(
        "filter-policy-scope",
        "FilterPolicyScope",
        Type::Choice(&["MessageAttributes", "MessageBody"]),
        "Part of a message to which the filter policy applies.",
    )
    .or("MessageAttributes"),
    field(
        "filter-policy",
        "FilterPolicy",
        Type::Document(Document::FilterPolicy),
        "Filter that selects the messages to deliver.",
    ),
    field(
        "delivery-policy",
        "DeliveryPolicy",
        Type::Document(Document::DeliveryPolicy),
        "Retry policy of the subscription.",
    ),
];
