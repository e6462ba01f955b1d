//! Errors returned to SQS clients. Each error maps to one of the error types in the AWS service
//! model. Wherever we have a recorded response from AWS, the message matches it.

use std::borrow::Cow;

use squorum_aws_protocol::{
    DecodeError, EncodeError, Fault, Protocol, Response, ResponseClass, echo,
};
use squorum_pipeline::AccessError;
use squorum_types::limits::{PERMISSION_ACCOUNTS_MAX, POLICY_STATEMENTS_MAX};
use squorum_types::service::{KeyDenial, MessageError, QuotaError, ServiceError};
use squorum_types::{AttributeConflict, PermissionError, QueueName, RedriveError};

use crate::sqs::generated::ErrorShape;
use crate::sqs::message_attributes::{DELIVER_AT, MessageAttributeError};
use crate::sqs::validation::format_redrive_for_error;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ApiError {
    // Queues
    #[error("The specified queue does not exist.")]
    QueueDoesNotExist,
    #[error(
        "A queue already exists with the same name and a different value for attribute {attribute}"
    )]
    QueueNameExists { attribute: &'static str },
    #[error("A queue already exists with the same name and a different value for tags ")]
    QueueTagsDiffer,
    #[error(
        "You must wait 60 seconds after deleting a queue before you can create another with the \
         same name."
    )]
    QueueDeletedRecently,
    #[error("Only one PurgeQueue operation on {queue} is allowed every 60 seconds.")]
    PurgeQueueInProgress { queue: QueueName },
    #[error("Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length")]
    QueueNameInvalid,
    #[error(
        "The name of a FIFO queue can only include alphanumeric characters, hyphens, or \
         underscores, must end with .fifo suffix and be 1 to 80 in length."
    )]
    FifoQueueNameInvalid,

    #[error("Too many tags added for queue {queue}.")]
    TooManyTags { queue: QueueName },
    #[error("{found} {what} were found, maximum allowed is {allowed}. ")]
    PermissionTooLarge {
        found: usize,
        what: &'static str,
        allowed: usize,
    },
    #[error(
        "{found} statements were found in the submitted policy, max allowed is {}",
        POLICY_STATEMENTS_MAX
    )]
    PolicyStatements { found: usize },
    #[error(
        "{found} {what} were found in a statement from the submitted policy, max allowed is {allowed}"
    )]
    PolicyStatementTooLarge {
        found: usize,
        what: &'static str,
        allowed: usize,
    },
    #[error(
        "Invalid value for the parameter {found} principals were found in a statement from the \
         submitted policy, max allowed is {}.",
        PERMISSION_ACCOUNTS_MAX
    )]
    PolicyPrincipals { found: usize },
    #[error("Submitted policy is over max allowed size.")]
    PolicyTooLong,

    // Queue attributes
    #[error("Unknown Attribute {name}.")]
    UnknownAttribute { name: String },
    #[error("You can specify the {name} only when FifoQueue is set to true.")]
    FifoOnlyAttribute { name: &'static str },
    #[error(
        "You can use one type of server-side encryption (SSE) at one time. You can either enable \
         KMS SSE or SQS SSE."
    )]
    TwoEncryptions,
    #[error("Invalid value for the parameter {name}.")]
    AttributeValueInvalid { name: &'static str },
    #[error("Invalid value for the parameter {name}. Reason: {reason}")]
    AttributeValueRejected {
        name: &'static str,
        reason: &'static str,
    },

    // Parameters
    #[error("The request must contain the parameter {parameter}.")]
    MissingParameter { parameter: String },
    /// A parameter is missing from a batch entry. This has the same message as `MissingParameter`,
    /// but a different error code.
    #[error("The request must contain the parameter {parameter}.")]
    MissingEntryParameter { parameter: &'static str },
    #[error("Value {value} for parameter {parameter} is invalid. Reason: {reason}")]
    ParameterInvalid {
        value: String,
        parameter: &'static str,
        reason: Cow<'static, str>,
    },
    #[error("The policy is invalid: {cause}")]
    InvalidPolicy { cause: String },
    #[error("{0}")]
    ParameterRejected(&'static str),
    #[error("Too many elements in parameter {parameter}.")]
    TooManyElements { parameter: &'static str },

    // Messages
    #[error(
        "Invalid binary character '#x{:X}' was found in the message body, the set of allowed characters \
         is #x9 | #xA | #xD | [#x20-#xD7FF] | [#xE000-#xFFFD] | [#x10000-#x10FFFF].",
        u32::from(*.character)
    )]
    InvalidBody { character: char },
    /// The request contains an unpaired surrogate.
    #[error(
        "Invalid characters found. Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | \
         #xE000 to #xFFFD | #x10000 to #x10FFFF"
    )]
    InvalidMessageContents,
    #[error(
        "One or more parameters are invalid. Reason: Message must be shorter than {bytes_max} bytes."
    )]
    MessageTooLong { bytes_max: u32 },
    /// A message in a batch is too long. This is separate from `MessageTooLong` because AWS uses
    /// different wording for batch entries.
    #[error(
        "One or more parameters cannot be validated. Reason: Message must be shorter than \
         {bytes_max} bytes."
    )]
    EntryTooLong { bytes_max: u32 },
    #[error(
        "The queue should either have ContentBasedDeduplication enabled or \
         MessageDeduplicationId provided explicitly"
    )]
    NoDeduplicationId,
    #[error(transparent)]
    MessageAttribute(#[from] MessageAttributeError),

    // Batches
    #[error("No Value Found for SendMessageBatchRequestEntry.{position}.MessageBody.")]
    EmptyBody { position: usize },
    #[error("There should be at least one {entry} in the request.")]
    EmptyBatch { entry: &'static str },
    #[error("Maximum number of entries per request are 10. You have sent {sent}.")]
    TooManyEntries { sent: usize },
    #[error("Id {id} repeated.")]
    EntryIdsNotDistinct { id: String },
    #[error(
        "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can \
         be at most 80 letters long."
    )]
    EntryIdInvalid,
    #[error(
        "Batch requests cannot be longer than {bytes_max} bytes. You have sent {sent_bytes} bytes."
    )]
    BatchTooLong { bytes_max: usize, sent_bytes: usize },

    // Receipt handles
    #[error("The input receipt handle \"{handle}\" is not a valid receipt handle.")]
    ReceiptHandleInvalid { handle: String },
    /// The receipt handle contains characters that never appear in an AWS receipt handle.
    #[error("The input receipt handle is invalid.")]
    ReceiptHandleMalformed,
    #[error("The receipt handle \"{handle}\" is not valid for this queue.")]
    ReceiptHandleOfAnotherQueue { handle: String },

    #[error("Too many messages are in flight.")]
    OverLimit,
    #[error(transparent)]
    Quota(QuotaError),

    /// The KMS denied access to the queue's key. The message is passed through from the KMS.
    #[error("{message}")]
    KeyDenied {
        rejection: KeyDenial,
        message: String,
    },

    // Move tasks
    #[error("The resource that you specified for the {parameter} parameter doesn't exist.")]
    ResourceDoesNotExist { parameter: &'static str },
    #[error("Task does not exist.")]
    TaskDoesNotExist,

    /// The request failed authentication or authorization.
    #[error(transparent)]
    Access(#[from] AccessError),

    // Malformed or unsupported requests
    #[error("{message}")]
    Serialization { message: String },
    #[error("The request is larger than {bytes_max} bytes.")]
    RequestTooLarge { bytes_max: usize },
    #[error("The action {action} is not valid for this endpoint.")]
    UnknownAction { action: String },
    #[error("{reason}")]
    Unsupported { reason: String },

    // Server-side errors
    #[error("Rate exceeded")]
    Throttled,
    #[error(
        "The message was not accepted: {reason}. Receive and delete messages to free disk \
         space, or enlarge the disk. Please retry your request."
    )]
    DiskFull { reason: String },
    #[error(
        "The queue {queue} is full: it has reached its squorum:control:max-messages of {limit}. \
         Please retry your request."
    )]
    QueueFull { queue: QueueName, limit: u32 },
    #[error(
        "Your IP address has reached the limit of {limit} connections to this node \
         (--max-connections-per-address). Please retry your request."
    )]
    TooManyConnections { limit: usize },
    #[error(
        "The node does not have enough buffer memory for this request \
         (--connection-memory-mib). Please retry your request."
    )]
    NoMemoryForRequest,
    #[error(
        "The node does not have enough buffer memory for the response \
         (--connection-memory-mib). Please retry your request."
    )]
    NoMemoryForResponse,
    #[error("The service is unavailable. Please retry your request.")]
    Unavailable,
    #[error("We encountered an internal error. Please try again.")]
    Internal,
}

impl ApiError {
    pub(crate) fn missing(parameter: &str) -> ApiError {
        ApiError::MissingParameter {
            parameter: parameter.to_owned(),
        }
    }

    pub(crate) fn invalid(
        value: impl std::fmt::Display,
        parameter: &'static str,
        reason: impl Into<Cow<'static, str>>,
    ) -> ApiError {
        ApiError::ParameterInvalid {
            value: echo(&value.to_string()),
            parameter,
            reason: reason.into(),
        }
    }

    pub(crate) fn misspelled(name: &str, parameter: &'static str, intended: &str) -> ApiError {
        let reason = format!("This name would have no effect. Did you mean {intended}?");
        ApiError::invalid(name, parameter, reason)
    }

    pub(crate) fn no_master_key() -> ApiError {
        ApiError::AttributeValueRejected {
            name: crate::protection::KMS_KEY,
            reason: crate::protection::NO_MASTER_KEY,
        }
    }

    pub(crate) fn unknown_attribute(name: &str) -> ApiError {
        ApiError::UnknownAttribute { name: echo(name) }
    }

    pub(crate) fn attempt_not_retryable(attempt_id: &str) -> ApiError {
        let reason = "The receiveRequestAttemptId is not valid anymore since the receive call is \
                      not retryable.";
        ApiError::invalid(attempt_id, "ReceiveRequestAttemptId", reason)
    }

    /// Converts the backend's error for one message into an API error. `handle` and
    /// `visibility_timeout` are quoted in the error message.
    pub(crate) fn from_message_error(
        error: MessageError,
        handle: &str,
        visibility_timeout: i64,
    ) -> Self {
        match error {
            MessageError::ReceiptHandleInvalid if !is_base64(handle) => {
                ApiError::ReceiptHandleMalformed
            }
            MessageError::ReceiptHandleInvalid => ApiError::ReceiptHandleInvalid {
                handle: echo(handle),
            },
            MessageError::ReceiptHandleOfAnotherQueue => ApiError::ReceiptHandleOfAnotherQueue {
                handle: echo(handle),
            },
            MessageError::ReceiptHandleOfDeletedQueue => ApiError::QueueDoesNotExist,
            MessageError::ReceiptHandleExpired => {
                ApiError::invalid(handle, "ReceiptHandle", "The receipt handle has expired.")
            }
            MessageError::MessageNotAvailable => ApiError::invalid(
                handle,
                "ReceiptHandle",
                "Message does not exist or is not available for visibility timeout change.",
            ),
            MessageError::VisibilityTimeoutBeyondLimit => ApiError::invalid(
                visibility_timeout,
                "VisibilityTimeout",
                "Total VisibilityTimeout for the message is beyond the limit [43200 seconds].",
            ),
            MessageError::TooLong { bytes_max } => ApiError::MessageTooLong { bytes_max },
            MessageError::NoDeduplicationId => ApiError::NoDeduplicationId,
            MessageError::DeliveryBeyondRetention {
                deliver_at,
                retention_seconds,
            } => {
                let reason = format!(
                    "The message would expire before its delivery time, because the \
                     queue's MessageRetentionPeriod is {retention_seconds} seconds."
                );
                ApiError::invalid(deliver_at, DELIVER_AT, reason)
            }
            MessageError::QueueFull { queue, limit } => ApiError::QueueFull { queue, limit },
            MessageError::Throttled => ApiError::Throttled,
            MessageError::Unavailable => ApiError::Unavailable,
        }
    }

    /// Converts the backend's error for a `SendMessage` request into an API error.
    pub(crate) fn from_send_error(error: MessageError) -> ApiError {
        ApiError::from_message_error(error, "", 0)
    }

    /// Converts the backend's error for a `SendMessageBatch` entry into an API error.
    pub(crate) fn from_send_entry_error(error: MessageError) -> ApiError {
        match ApiError::from_send_error(error) {
            ApiError::MessageTooLong { bytes_max } => ApiError::EntryTooLong { bytes_max },
            error => error,
        }
    }

    /// Converts a failure to add or remove a permission into an API error.
    fn from_permission_error(label: &str, rejection: PermissionError) -> ApiError {
        match rejection {
            PermissionError::LabelExists => ApiError::invalid(label, "Label", "Already exists."),
            PermissionError::LabelMissing => ApiError::invalid(label, "Label", "can't find label."),
            PermissionError::TooManyStatements { found } => ApiError::PermissionTooLarge {
                found,
                what: "Statements",
                allowed: POLICY_STATEMENTS_MAX,
            },
            PermissionError::PolicyTooLong => ApiError::PolicyTooLong,
            PermissionError::PolicyUnreadable => ApiError::AttributeValueInvalid { name: "Policy" },
        }
    }

    /// Returns the error's shape in the AWS service model, or the closest shape if there is no
    /// exact match.
    fn shape(&self) -> ErrorShape {
        use ApiError as E;
        use ErrorShape as S;
        match self {
            E::QueueDoesNotExist => S::QueueDoesNotExist,
            E::QueueNameExists { .. } | E::QueueTagsDiffer => S::QueueNameExists,
            E::QueueDeletedRecently => S::QueueDeletedRecently,
            E::PurgeQueueInProgress { .. } => S::PurgeQueueInProgress,
            E::UnknownAttribute { .. } | E::FifoOnlyAttribute { .. } | E::TwoEncryptions => {
                S::InvalidAttributeName
            }
            E::AttributeValueInvalid { .. }
            | E::InvalidPolicy { .. }
            | E::AttributeValueRejected { .. }
            | E::PolicyPrincipals { .. } => S::InvalidAttributeValue,
            E::MissingParameter { .. } => S::MissingRequiredParameterException,
            E::QueueNameInvalid
            | E::FifoQueueNameInvalid
            | E::TooManyTags { .. }
            | E::MissingEntryParameter { .. }
            | E::ParameterInvalid { .. }
            | E::ParameterRejected(_)
            | E::TooManyElements { .. }
            | E::MessageTooLong { .. }
            | E::EntryTooLong { .. }
            | E::EmptyBody { .. }
            | E::NoDeduplicationId => S::InvalidParameterValueException,
            E::MessageAttribute(error) => error.shape(),
            E::InvalidBody { .. } | E::InvalidMessageContents => S::InvalidMessageContents,
            E::EmptyBatch { .. } => S::EmptyBatchRequest,
            E::TooManyEntries { .. } => S::TooManyEntriesInBatchRequest,
            E::EntryIdsNotDistinct { .. } => S::BatchEntryIdsNotDistinct,
            E::EntryIdInvalid => S::InvalidBatchEntryId,
            E::BatchTooLong { .. } => S::BatchRequestTooLong,
            E::ReceiptHandleInvalid { .. }
            | E::ReceiptHandleMalformed
            | E::ReceiptHandleOfAnotherQueue { .. } => S::ReceiptHandleIsInvalid,
            E::Access(_) => S::InvalidSecurity,
            E::KeyDenied { rejection, .. } => match rejection {
                KeyDenial::AccessDenied => S::KmsAccessDenied,
                KeyDenial::Disabled => S::KmsDisabled,
                KeyDenial::InvalidKeyUsage => S::KmsInvalidKeyUsage,
                KeyDenial::InvalidState => S::KmsInvalidState,
                KeyDenial::NotFound => S::KmsNotFound,
                KeyDenial::OptInRequired => S::KmsOptInRequired,
                // No SDK retries `KmsThrottled`, which is what AWS returns.
                KeyDenial::Throttled => S::ThrottlingException,
            },
            E::Quota(QuotaError::StoredBytes { .. }) => S::ThrottlingException,
            E::Quota(_)
            | E::OverLimit
            | E::PermissionTooLarge { .. }
            | E::PolicyStatements { .. }
            | E::PolicyStatementTooLarge { .. }
            | E::PolicyTooLong => S::OverLimit,
            E::ResourceDoesNotExist { .. } | E::TaskDoesNotExist => S::ResourceNotFoundException,
            E::Serialization { .. } => S::SerializationException,
            E::RequestTooLarge { .. } => S::RequestEntityTooLargeException,
            E::UnknownAction { .. } => S::UnknownOperationException,
            E::Unsupported { .. } => S::UnsupportedOperation,
            E::Throttled
            | E::DiskFull { .. }
            | E::QueueFull { .. }
            | E::TooManyConnections { .. }
            | E::NoMemoryForResponse => S::ThrottlingException,
            E::Unavailable | E::NoMemoryForRequest => S::ServiceUnavailableException,
            E::Internal => S::InternalFailure,
        }
    }

    /// Returns the error code to report for a failed batch entry.
    pub(crate) fn entry_code(&self) -> &'static str {
        match self {
            ApiError::EmptyBody { .. } => "EmptyValue",
            error => error.shape().query_code(),
        }
    }

    /// Returns `true` if the error was caused by the client. Producers discard the batch entries for
    /// which this holds, so an error that a retry may avoid must not count.
    pub(crate) fn is_sender_fault(&self) -> bool {
        self.shape().class() == ResponseClass::ClientError
    }

    /// Encodes the error as a response. This is also used when we cannot tell which service a
    /// request was meant for.
    pub(crate) fn response(&self, protocol: Protocol, request_id: &str) -> Response {
        protocol.error_response(super::NAMESPACE, &self.fault(), request_id)
    }

    pub(crate) fn fault(&self) -> Fault {
        if let ApiError::Access(error) = self {
            return error.into();
        }
        if let ApiError::Quota(QuotaError::RegionNotAllowed { .. }) = self {
            return Fault::access_denied(self.to_string());
        }
        let shape = self.shape();
        Fault {
            json_type: shape.json_type(),
            query_code: shape.query_code(),
            status: shape.http_status(),
            class: shape.class(),
            message: self.to_string(),
            query_message: match self {
                ApiError::QueueDoesNotExist => {
                    Some("The specified queue does not exist for this wsdl version.")
                }
                _ => None,
            },
            has_capital_message: false,
            closes_connection: false,
        }
    }
}

fn is_base64(text: &str) -> bool {
    let mut bytes = text.bytes();
    bytes.all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/' | b'='))
}

impl ErrorShape {
    /// Returns the class under which this error is counted in the request metrics.
    pub(crate) fn class(self) -> ResponseClass {
        match (self, self.http_status()) {
            (
                ErrorShape::ThrottlingException
                | ErrorShape::RequestThrottled
                | ErrorShape::KmsThrottled,
                _,
            ) => ResponseClass::Throttled,
            (_, 503) => ResponseClass::Unavailable,
            (_, 500..) => ResponseClass::Internal,
            _ => ResponseClass::ClientError,
        }
    }
}

impl From<EncodeError> for ApiError {
    fn from(_: EncodeError) -> ApiError {
        ApiError::Internal
    }
}

impl From<DecodeError> for ApiError {
    fn from(error: DecodeError) -> ApiError {
        match error {
            DecodeError::Malformed(message) => ApiError::Serialization { message },
            DecodeError::InvalidCharacters => ApiError::InvalidMessageContents,
        }
    }
}

impl From<ServiceError> for ApiError {
    fn from(error: ServiceError) -> ApiError {
        match error {
            ServiceError::QueueDoesNotExist => ApiError::QueueDoesNotExist,
            ServiceError::QueueNameExists { attribute } => ApiError::QueueNameExists { attribute },
            ServiceError::QueueTagsDiffer => ApiError::QueueTagsDiffer,
            ServiceError::QueueDeletedRecently => ApiError::QueueDeletedRecently,
            ServiceError::PurgeInProgress { queue } => ApiError::PurgeQueueInProgress { queue },
            ServiceError::AttributesConflict(conflict) => conflict.into(),
            ServiceError::TooManyTags { queue } => ApiError::TooManyTags { queue },
            ServiceError::PermissionRejected { label, rejection } => {
                ApiError::from_permission_error(&label, rejection)
            }
            ServiceError::RedrivePolicyRejected { text, rejection } => {
                let value = match rejection {
                    RedriveError::NotAllowed => format_redrive_for_error(&text),
                    _ => text,
                };
                ApiError::invalid(value, "RedrivePolicy", rejection_reason(rejection))
            }
            ServiceError::NotADeadLetterQueue => ApiError::ParameterRejected(
                "Source queue must be configured as a Dead Letter Queue.",
            ),
            ServiceError::DestinationDoesNotExist => ApiError::ResourceDoesNotExist {
                parameter: "DestinationArn",
            },
            ServiceError::MoveIsRunning => ApiError::ParameterRejected(
                "There is already a task running. Only one active task is allowed for a source \
                 queue arn at a given time.",
            ),
            ServiceError::MoveIsNotRunning => {
                ApiError::ParameterRejected("Only active tasks can be cancelled.")
            }
            ServiceError::MoveDoesNotExist => ApiError::TaskDoesNotExist,
            ServiceError::AttemptNotRetryable => ApiError::attempt_not_retryable(""),
            ServiceError::Quota(error) => ApiError::Quota(error),
            ServiceError::OverLimit => ApiError::OverLimit,
            ServiceError::Unsupported { reason } => ApiError::Unsupported { reason },
            ServiceError::Throttled => ApiError::Throttled,
            ServiceError::QueueFull { queue, limit } => ApiError::QueueFull { queue, limit },
            ServiceError::DiskFull { reason } => ApiError::DiskFull { reason },
            ServiceError::KeyDenied { rejection, message } => {
                ApiError::KeyDenied { rejection, message }
            }
            ServiceError::Unavailable { reason } | ServiceError::KeyUnavailable { reason } => {
                tracing::debug!(reason, "the backend is unavailable");
                ApiError::Unavailable
            }
            ServiceError::Internal { reason } => {
                tracing::error!(reason, "internal error in an SQS request");
                ApiError::Internal
            }
        }
    }
}

impl From<AttributeConflict> for ApiError {
    fn from(conflict: AttributeConflict) -> ApiError {
        match conflict {
            AttributeConflict::TwoEncryptions => ApiError::TwoEncryptions,
            AttributeConflict::ThroughputLimitWithoutScope => ApiError::AttributeValueRejected {
                name: "FifoThroughputLimit",
                reason: "To set FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must \
                         be messageGroup.",
            },
        }
    }
}

fn rejection_reason(rejection: RedriveError) -> &'static str {
    match rejection {
        RedriveError::OtherRegion => "Dead-letter target must be in same region as the source.",
        RedriveError::OtherAccount => "Dead-letter target owner should be same as the source.",
        RedriveError::TargetMissing => "Dead letter target does not exist.",
        RedriveError::OtherKind => "Dead-letter queue must be same type of queue as the source..",
        RedriveError::NotAllowed => {
            "The value for the dead-letter queue's RedriveAllowPolicy attribute prevents you from \
             completing this request."
        }
    }
}
