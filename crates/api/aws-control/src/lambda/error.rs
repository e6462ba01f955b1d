//! Errors returned to Lambda clients. Messages use AWS's wording where AWS has an equivalent error.

use std::fmt::Display;

use squorum_pipeline::AccessError;
use squorum_records::{ChangeError, RecordError};
use squorum_types::service::ServiceError;
use thiserror::Error;

use squorum_aws_protocol::{Fault, Response, echo, rest};

#[derive(Clone, Debug, Error)]
pub enum LambdaError {
    #[error("{0}")]
    InvalidValue(String),
    /// The request violates a constraint of the service model.
    #[error("1 validation error detected: {0}")]
    Validation(String),
    #[error("Could not parse request body into json: {0}")]
    InvalidContent(String),
    #[error("{0}")]
    NotFound(String),
    #[error("{0}")]
    Conflict(String),
    #[error(
        "Squorum does not support this operation. It supports only the Lambda operations for event \
         source mappings and their tags, GetFunction and GetFunctionConfiguration. Functions are \
         defined with the --function setting."
    )]
    Unsupported,
    #[error("Rate Exceeded.")]
    Throttled,
    #[error(transparent)]
    Access(#[from] AccessError),
}

/// Returns an `InvalidParameterValueException`. The reason is truncated, because it may contain
/// client input.
pub(super) fn invalid(reason: impl Display) -> LambdaError {
    LambdaError::InvalidValue(echo(&reason.to_string()))
}

/// Returns the error for a value that violates a constraint of the service model.
pub(super) fn violation(value: impl Display, member: &str, rule: impl Display) -> LambdaError {
    let value = echo(&value.to_string());
    LambdaError::Validation(format!(
        "Value '{value}' at '{member}' failed to satisfy constraint: Member must {rule}"
    ))
}

impl LambdaError {
    pub fn response(&self) -> Response {
        let has_type = !matches!(self, LambdaError::Validation(_) | LambdaError::Access(_));
        rest::failure(&self.fault(), has_type.then_some("User"))
    }

    fn fault(&self) -> Fault {
        let (status, code) = match self {
            LambdaError::InvalidValue(_) => (400, "InvalidParameterValueException"),
            LambdaError::Validation(_) => (400, "ValidationException"),
            LambdaError::InvalidContent(_) => (400, "InvalidRequestContentException"),
            LambdaError::Unsupported => (400, "UnsupportedOperationException"),
            LambdaError::NotFound(_) => (404, "ResourceNotFoundException"),
            LambdaError::Conflict(_) => (409, "ResourceConflictException"),
            LambdaError::Throttled => (429, "TooManyRequestsException"),
            LambdaError::Access(error) => return error.into(),
        };
        Fault {
            has_capital_message: status == 404,
            ..rest::fault(status, code, self.to_string())
        }
    }
}

impl From<ServiceError> for LambdaError {
    fn from(error: ServiceError) -> LambdaError {
        match error {
            ServiceError::Throttled => LambdaError::Throttled,
            ServiceError::Unavailable { .. } => AccessError::Unavailable.into(),
            error => {
                tracing::error!(%error, "internal error in a Lambda request");
                AccessError::Internal.into()
            }
        }
    }
}

impl From<RecordError> for LambdaError {
    fn from(error: RecordError) -> LambdaError {
        LambdaError::Access(error.into())
    }
}

impl From<ChangeError> for LambdaError {
    fn from(error: ChangeError) -> LambdaError {
        match error {
            ChangeError::Conflict => LambdaError::Throttled,
            ChangeError::Quota(error) => LambdaError::InvalidValue(error.to_string()),
            ChangeError::Store(error) => error.into(),
        }
    }
}
