use super::QuotaError;
use crate::{AttributeConflict, PermissionError, QueueName, RedriveError, Timestamp};

/// The reason that a KMS denied the use of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyDenial {
    AccessDenied,
    Disabled,
    InvalidKeyUsage,
    InvalidState,
    NotFound,
    OptInRequired,
    Throttled,
}

/// An error that fails a whole request. The enum is exhaustive so that the front end must map every
/// variant to a response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServiceError {
    #[error("queue does not exist")]
    QueueDoesNotExist,
    /// A queue with this name already exists but has different attributes. `attribute` is the SQS
    /// name of the first one that differs.
    #[error("queue exists with a different value of {attribute}")]
    QueueNameExists { attribute: &'static str },
    #[error("queue exists with different tags")]
    QueueTagsDiffer,
    #[error("a queue with this name was deleted less than 60 seconds ago")]
    QueueDeletedRecently,
    #[error("queue {queue} was purged less than 60 seconds ago")]
    PurgeInProgress { queue: QueueName },
    #[error("conflicting attributes: {0}")]
    AttributesConflict(AttributeConflict),
    #[error("queue {queue} would have too many tags")]
    TooManyTags { queue: QueueName },
    #[error("could not change permission {label}: {rejection}")]
    PermissionRejected {
        label: String,
        rejection: PermissionError,
    },
    /// The redrive policy is invalid. `text` is the policy exactly as the client supplied it.
    #[error("redrive policy {text} is invalid: {rejection}")]
    RedrivePolicyRejected {
        text: String,
        rejection: RedriveError,
    },
    #[error("queue is not configured as a dead-letter queue")]
    NotADeadLetterQueue,
    #[error("destination does not exist")]
    DestinationDoesNotExist,
    #[error("a message move task is already running for this queue")]
    MoveIsRunning,
    #[error("message move task is not running")]
    MoveIsNotRunning,
    #[error("message move task does not exist")]
    MoveDoesNotExist,
    /// The queue has too many messages in flight. Only a short poll on a standard queue returns
    /// this error.
    #[error("too many messages in flight")]
    OverLimit,
    /// The client retried a receive, but one of the messages from the original response has since
    /// been deleted or had its visibility timeout changed.
    #[error(
        "the receive request cannot be retried because its messages have since been deleted or \
         modified"
    )]
    AttemptNotRetryable,
    #[error("{reason}")]
    Unsupported { reason: String },
    /// The node is overloaded. The request had no effect and can be retried later.
    #[error("node is overloaded")]
    Throttled,
    /// The queue holds as many messages as its `max-messages` control allows. The request had no
    /// effect.
    #[error("queue {queue} is full, because it has reached its max-messages of {limit}")]
    QueueFull { queue: QueueName, limit: u32 },
    /// A send was rejected because a member is low on disk space. The request had no effect. Space
    /// is freed as consumers receive and delete messages.
    #[error("{reason}")]
    DiskFull { reason: String },
    #[error(transparent)]
    Quota(#[from] QuotaError),
    /// The queue's KMS key cannot be used. `message` is the error message from the KMS.
    #[error("{message}")]
    KeyDenied {
        rejection: KeyDenial,
        message: String,
    },
    /// This node cannot currently obtain an encryption key. Trying another partition of the queue
    /// will not help, but retrying later or on another node might.
    #[error("key is unavailable: {reason}")]
    KeyUnavailable { reason: &'static str },
    /// The node cannot currently serve the request, or the outcome of the request is unknown. The
    /// client can retry.
    #[error("service is unavailable: {reason}")]
    Unavailable { reason: &'static str },
    #[error("internal error: {reason}")]
    Internal { reason: String },
}

/// An error that affects a single message in a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    #[error("receipt handle is invalid")]
    ReceiptHandleInvalid,
    #[error("receipt handle belongs to another queue")]
    ReceiptHandleOfAnotherQueue,
    #[error("receipt handle belongs to a deleted queue")]
    ReceiptHandleOfDeletedQueue,
    /// The client tried to delete a message from a FIFO queue after its visibility timeout had
    /// expired.
    #[error("receipt handle has expired")]
    ReceiptHandleExpired,
    /// The client tried to change the visibility of a message that no longer exists.
    #[error("message does not exist or its visibility cannot be changed")]
    MessageNotAvailable,
    /// The message would remain invisible for more than 12 hours after it was received.
    #[error("total visibility timeout exceeds 12 hours")]
    VisibilityTimeoutBeyondLimit,
    /// The message exceeds the queue's maximum message size.
    #[error("message is longer than {bytes_max} bytes")]
    TooLong { bytes_max: u32 },
    /// The message has no deduplication ID, and content-based deduplication is disabled for the
    /// queue.
    #[error("deduplication ID is missing")]
    NoDeduplicationId,
    /// The message would expire before its scheduled delivery time.
    #[error(
        "the message would expire before its delivery time {deliver_at}, because the \
         retention period is {retention_seconds} seconds"
    )]
    DeliveryBeyondRetention {
        deliver_at: Timestamp,
        retention_seconds: u32,
    },
    /// The node is overloaded. The operation had no effect and can be retried later.
    #[error("node is overloaded")]
    Throttled,
    /// The queue holds as many messages as its `max-messages` control allows.
    #[error("queue {queue} is full, because it has reached its max-messages of {limit}")]
    QueueFull { queue: QueueName, limit: u32 },
    /// The operation on this message may or may not have taken effect.
    #[error("service is unavailable")]
    Unavailable,
}
