//! Errors returned to SNS clients. Messages use AWS's wording where AWS has an equivalent error.

use std::fmt::Display;

use squorum_aws_protocol::{Fault, ResponseClass, echo};
use squorum_identities::named_principals::BindError;
use squorum_pipeline::AccessError;
use squorum_records::{ChangeError, RecordError};
use squorum_topics::SigningError;
use squorum_types::service::{KeyDenial, QuotaError, ServiceError};
use thiserror::Error;

use crate::offload::OffloadError;

#[derive(Clone, Debug, Error)]
pub(crate) enum SnsError {
    #[error("Invalid parameter: {0}")]
    InvalidParameter(String),
    /// An `InvalidParameter` error whose message does not have the usual prefix.
    #[error("{0}")]
    Invalid(&'static str),
    /// The request contains an unknown attribute. Only `CreateTopic` and `Subscribe` include the
    /// attribute's name in the error message. See [`SnsError::in_attributes_parameter`].
    #[error("Invalid parameter: AttributeName")]
    UnknownAttribute(String),
    #[error("{0}")]
    MessageAttribute(String),
    /// The request violates a constraint of the service model.
    #[error("{0}")]
    Validation(String),
    #[error("Could not find operation {0} for version 2010-03-31")]
    UnknownAction(String),
    #[error("Squorum does not support the operation {0}")]
    UnsupportedAction(&'static str),
    #[error("{0} does not exist")]
    NotFound(&'static str),
    #[error("Resource does not exist")]
    ResourceNotFound,
    #[error("The batch request doesn't contain any entries.")]
    EmptyBatch,
    #[error("The batch request contains more entries than permissible.")]
    TooManyEntries,
    #[error("Two or more batch entries in the request have the same Id.")]
    IdsNotDistinct,
    #[error("The Id of a batch entry in the batch request {fault}: {id}")]
    EntryId { fault: &'static str, id: String },
    #[error("The length of all the messages put together is more than the limit.")]
    BatchTooLong,
    #[error("Could not complete request: tag quota of per resource exceeded")]
    TooManyTags,
    #[error("Could not complete request: subscription quota exceeded")]
    TooManySubscriptions,
    #[error("Could not complete request: filter policy quota exceeded")]
    TooManyFilterPolicies,
    #[error(transparent)]
    Quota(QuotaError),
    #[error("{0}")]
    Forbidden(&'static str),
    /// The node's settings do not allow calls to the endpoint.
    #[error("{0}")]
    EndpointNotAllowed(String),
    #[error(transparent)]
    Access(#[from] AccessError),
    #[error(
        "The message was not delivered because the KMS denied access to the key of the \
         subscribed queue {queue} or of the subscription's dead-letter queue"
    )]
    KeyDenied { rejection: KeyDenial, queue: String },
    #[error("{0}")]
    Throttled(String),
    #[error("We encountered an internal error. Please try again.")]
    Internal,
}

/// Returns an `InvalidParameter` error. The reason is truncated, because it may contain client
/// input.
pub(super) fn invalid(reason: impl Display) -> SnsError {
    SnsError::InvalidParameter(echo(&reason.to_string()))
}

pub(super) fn internal(error: impl Display) -> SnsError {
    tracing::error!(%error, "internal error in an SNS request");
    SnsError::Internal
}

pub(super) fn throttled() -> SnsError {
    SnsError::Throttled("Rate exceeded".to_owned())
}

impl SnsError {
    /// Rewrites an attribute error to use the wording of `CreateTopic` and `Subscribe`, which
    /// report it as a problem with their `Attributes` parameter.
    pub(super) fn in_attributes_parameter(self) -> SnsError {
        match self {
            SnsError::InvalidParameter(reason) => {
                invalid(format_args!("Attributes Reason: {reason}"))
            }
            SnsError::UnknownAttribute(name) => {
                invalid(format_args!("Attributes Reason: Unknown attribute {name}"))
            }
            other => other,
        }
    }

    pub(crate) fn fault(&self) -> Fault {
        use SnsError as E;
        // The service model also has `Throttled` and `KMSThrottling`, but most SDKs retry neither.
        const THROTTLING: &str = "Throttling";
        let (status, code) = match self {
            E::InvalidParameter(_) | E::Invalid(_) | E::UnknownAttribute(_) => {
                (400, "InvalidParameter")
            }
            E::MessageAttribute(_) => (400, "ParameterValueInvalid"),
            E::Validation(_) => (400, "ValidationError"),
            E::UnknownAction(_) | E::UnsupportedAction(_) => (400, "InvalidAction"),
            E::EmptyBatch => (400, "EmptyBatchRequest"),
            E::TooManyEntries => (400, "TooManyEntriesInBatchRequest"),
            E::IdsNotDistinct => (400, "BatchEntryIdsNotDistinct"),
            E::EntryId { .. } => (400, "InvalidBatchEntryId"),
            E::BatchTooLong => (400, "BatchRequestTooLong"),
            E::TooManyTags => (400, "TagLimitExceeded"),
            E::TooManySubscriptions => (403, "SubscriptionLimitExceeded"),
            E::TooManyFilterPolicies => (403, "FilterPolicyLimitExceeded"),
            E::Quota(QuotaError::TooMany { .. } | QuotaError::TooManyRegions { .. }) => {
                (403, "TopicLimitExceeded")
            }
            E::Quota(QuotaError::Metadata { .. }) => (403, "LimitExceeded"),
            E::Forbidden(_)
            | E::EndpointNotAllowed(_)
            | E::Access(AccessError::Denied(_))
            | E::Quota(QuotaError::RegionNotAllowed { .. }) => (403, "AuthorizationError"),
            E::Access(error) => return error.into(),
            E::NotFound(_) => (404, "NotFound"),
            E::ResourceNotFound => (404, "ResourceNotFound"),
            E::KeyDenied { rejection, .. } => match rejection {
                KeyDenial::AccessDenied => (400, "KMSAccessDenied"),
                KeyDenial::Disabled => (400, "KMSDisabled"),
                KeyDenial::InvalidKeyUsage | KeyDenial::InvalidState => (400, "KMSInvalidState"),
                KeyDenial::NotFound => (400, "KMSNotFound"),
                KeyDenial::OptInRequired => (403, "KMSOptInRequired"),
                KeyDenial::Throttled => (400, THROTTLING),
            },
            E::Throttled(_) | E::Quota(QuotaError::StoredBytes { .. }) => (400, THROTTLING),
            E::Internal => (500, "InternalError"),
        };
        Fault {
            json_type: code,
            query_code: code,
            status,
            class: match status {
                _ if code == THROTTLING => ResponseClass::Throttled,
                500 => ResponseClass::Internal,
                _ => ResponseClass::ClientError,
            },
            message: self.to_string(),
            query_message: None,
            has_capital_message: false,
            closes_connection: false,
        }
    }
}

impl From<ServiceError> for SnsError {
    fn from(error: ServiceError) -> SnsError {
        use ServiceError as E;
        match error {
            E::Throttled
            | E::KeyDenied {
                rejection: KeyDenial::Throttled,
                ..
            } => throttled(),
            E::DiskFull { reason } => SnsError::Throttled(reason),
            E::QueueFull { .. } => SnsError::Throttled(format!("The subscribed {error}.")),
            E::Quota(error) => SnsError::Quota(error),
            E::Unsupported { reason } => invalid(reason),
            // A queue's KMS key is checked when the queue is selected as a recipient, so
            // `KeyDenied` means that the KMS started denying access after that check. Ask the
            // client to retry. On the next attempt, the check will fail and the queue will not be
            // selected.
            E::Unavailable { .. } | E::KeyUnavailable { .. } | E::KeyDenied { .. } => {
                tracing::debug!(%error, "could not serve an SNS request because the backend is unavailable");
                AccessError::Unavailable.into()
            }
            other => internal(other),
        }
    }
}

impl From<RecordError> for SnsError {
    fn from(error: RecordError) -> SnsError {
        SnsError::Access(error.into())
    }
}

impl From<ChangeError> for SnsError {
    fn from(error: ChangeError) -> SnsError {
        match error {
            ChangeError::Conflict => throttled(),
            ChangeError::Quota(error) => SnsError::Quota(error),
            ChangeError::Store(error) => error.into(),
        }
    }
}

impl From<BindError> for SnsError {
    fn from(error: BindError) -> SnsError {
        match error {
            BindError::Policy(error) => invalid(format_args!("Policy Error: {error}")),
            BindError::Store(error) => error.into(),
        }
    }
}

impl From<OffloadError> for SnsError {
    fn from(error: OffloadError) -> SnsError {
        match error {
            OffloadError::Busy => throttled(),
            OffloadError::Failed(error) => internal(error),
        }
    }
}

impl From<SigningError> for SnsError {
    fn from(error: SigningError) -> SnsError {
        internal(error)
    }
}
