//! Errors returned to clients of EventBridge Scheduler.

use std::fmt::Display;

use squorum_pipeline::AccessError;
use squorum_records::{ChangeError, RecordError};
use squorum_schedules::ScheduleError;
use squorum_types::service::{KeyDenial, QuotaError, ServiceError};
use thiserror::Error;

use squorum_aws_protocol::{Fault, Response, echo, rest};

const INVALID_INPUT: &str = "The Input is not valid for the target.";

#[derive(Clone, Debug, Error)]
pub(crate) enum SchedulerError {
    #[error("{0}")]
    Validation(String),
    /// The target would reject the message. The reason may quote the input, so it is not audited.
    #[error("{INVALID_INPUT} {0}")]
    Input(String),
    #[error("{0}")]
    NotFound(String),
    #[error("{0}")]
    Conflict(String),
    #[error("{0}")]
    Quota(String),
    #[error("{0}")]
    Forbidden(String),
    #[error("EventBridge Scheduler has no operation with this method and path.")]
    UnknownOperation,
    /// A temporary condition. SDKs retry this error, but not a conflict or an exceeded quota.
    #[error("{0}")]
    Throttled(String),
    #[error(transparent)]
    Access(#[from] AccessError),
}

/// Returns a `ValidationException`. The reason is truncated, because it may contain client input.
pub(super) fn invalid(reason: impl Display) -> SchedulerError {
    SchedulerError::Validation(echo(&reason.to_string()))
}

impl SchedulerError {
    pub(crate) fn response(&self) -> Response {
        let mut response = rest::failure(&self.fault(), None);
        if let (SchedulerError::Input(_), Some((_, audited))) = (self, &mut response.error) {
            INVALID_INPUT.clone_into(audited);
        }
        response
    }

    fn fault(&self) -> Fault {
        use SchedulerError as E;
        let (status, code) = match self {
            E::Validation(_) | E::Input(_) => (400, "ValidationException"),
            E::Quota(_) => (402, "ServiceQuotaExceededException"),
            E::NotFound(_) => (404, "ResourceNotFoundException"),
            E::UnknownOperation => (404, "UnknownOperationException"),
            E::Conflict(_) => (409, "ConflictException"),
            E::Throttled(_) => (429, "ThrottlingException"),
            E::Forbidden(message) => return Fault::access_denied(message.clone()),
            E::Access(error) => return error.into(),
        };
        rest::fault(status, code, self.to_string())
    }
}

impl From<ScheduleError> for SchedulerError {
    fn from(error: ScheduleError) -> SchedulerError {
        use ScheduleError as E;
        let message = error.to_string();
        match error {
            E::NoGroup(_) | E::NoSchedule(_) => SchedulerError::NotFound(message),
            E::GroupExists(_) | E::ScheduleExists(_) | E::GroupIsDeleting(_) | E::Modified(_) => {
                SchedulerError::Conflict(message)
            }
            E::TooManyGroups(_) => SchedulerError::Quota(message),
            E::DefaultGroup | E::TooManyTags(_) | E::Timetable(_) | E::NeverRuns => {
                invalid(message)
            }
            E::Contended(_) | E::Change(ChangeError::Conflict) => {
                SchedulerError::Throttled(message)
            }
            E::Change(ChangeError::Quota(error)) => ServiceError::Quota(error).into(),
            E::Change(ChangeError::Store(error)) => error.into(),
            E::Service(error) => error.into(),
        }
    }
}

impl From<ServiceError> for SchedulerError {
    fn from(error: ServiceError) -> SchedulerError {
        use ServiceError as E;
        match error {
            E::Throttled => SchedulerError::Throttled("Rate exceeded.".to_owned()),
            E::DiskFull { .. }
            | E::QueueFull { .. }
            | E::Quota(QuotaError::StoredBytes { .. })
            | E::KeyDenied {
                rejection: KeyDenial::Throttled,
                ..
            } => SchedulerError::Throttled(error.to_string()),
            E::Unavailable { .. } | E::KeyUnavailable { .. } => AccessError::Unavailable.into(),
            E::Quota(QuotaError::RegionNotAllowed { .. }) | E::KeyDenied { .. } => {
                SchedulerError::Forbidden(error.to_string())
            }
            E::Quota(_) => SchedulerError::Quota(error.to_string()),
            E::Unsupported { reason } => invalid(reason),
            error => {
                tracing::error!(%error, "internal error in an EventBridge Scheduler request");
                AccessError::Internal.into()
            }
        }
    }
}

impl From<RecordError> for SchedulerError {
    fn from(error: RecordError) -> SchedulerError {
        SchedulerError::Access(error.into())
    }
}
