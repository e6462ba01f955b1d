//! Errors returned to IAM and STS clients. Messages use AWS's wording where AWS has an equivalent
//! error.

use squorum_identities::CredentialError;
use squorum_identities::named_principals::BindError;
use squorum_pipeline::AccessError;
use squorum_policy::PolicyError;
use squorum_records::{ChangeError, RecordError};
use squorum_types::service::QuotaError;
use thiserror::Error;

use squorum_aws_protocol::{Fault, ResponseClass, echo};

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum IamError {
    // Missing resources
    #[error("The {kind} with name {name} cannot be found.")]
    NoSuchEntity { kind: &'static str, name: String },
    #[error("The Access Key with id {id} cannot be found.")]
    NoSuchAccessKey { id: String },
    #[error("Login Profile for User {user} cannot be found.")]
    NoSuchLoginProfile { user: String },
    #[error("Policy {arn} was not found.")]
    NoSuchPolicy { arn: String },
    #[error("Policy {arn} does not exist or is not attachable.")]
    NotAttachable { arn: String },
    #[error("Scope ARN: {arn} does not exist or is not attachable.")]
    NoSuchBoundary { arn: String },
    #[error("Policy {arn} version {version} does not exist or is not attachable.")]
    NoSuchVersion { arn: String, version: String },
    #[error(
        "Squorum does not support the AWS managed policy {arn}. Call ListPolicies to see \
         the supported policies."
    )]
    UnsupportedPolicy { arn: String },

    // Conflicts
    #[error("{kind} with name {name} already exists.")]
    EntityExists { kind: &'static str, name: String },
    #[error("A policy called {name} already exists. Duplicate names are not allowed.")]
    PolicyExists { name: String },
    #[error("{0}")]
    DeleteConflict(&'static str),
    /// It is reported as `Throttling`, because no SDK retries the code `ConcurrentModification`.
    #[error(
        "The request was rejected because multiple requests to change this object were submitted \
         simultaneously. Submit your request again."
    )]
    ConcurrentModification,

    // Limits
    #[error("Cannot exceed quota for {quota}: {limit}")]
    Quota { quota: &'static str, limit: usize },
    #[error(transparent)]
    AccountQuota(QuotaError),
    #[error("Maximum policy size of {limit} bytes exceeded for {kind} {name}")]
    InlinePoliciesTooLong {
        limit: usize,
        kind: &'static str,
        name: String,
    },
    #[error(
        "A managed policy can have up to {limit} versions. Before you create a new version, you must \
         delete an existing version."
    )]
    TooManyVersions { limit: usize },
    #[error("Packed size of session policies consumes {percent}% of allotted space.")]
    PackedPolicyTooLarge { percent: usize },
    #[error("Packed size of session tags consumes {percent}% of allotted space.")]
    PackedTagsTooLarge { percent: usize },

    // Parameters
    #[error("{0}")]
    Validation(String),
    #[error("{0}")]
    InvalidInput(String),
    #[error("{0}")]
    InvalidParameterValue(&'static str),
    #[error(transparent)]
    MalformedPolicy(#[from] PolicyError),
    #[error("Squorum does not support the operation {action} for version {version}.")]
    UnknownAction {
        action: String,
        version: &'static str,
    },

    // Authentication and authorization
    #[error(transparent)]
    Access(#[from] AccessError),
    #[error("{0}")]
    AccessDenied(String),
    /// The action requires a long-term access key, but the caller used temporary credentials.
    #[error("The security token included in the request is invalid.")]
    SessionNotAllowed,

    // Server-side errors
    #[error(
        "Temporary credentials are not available until authentication is enabled. Run `squorum \
         secure` to enable it."
    )]
    AuthenticationDisabled,
    #[error("The service is unavailable. Please retry your request.")]
    Unavailable,
    #[error("We encountered an internal error. Please try again.")]
    Internal,
}

impl IamError {
    pub(crate) fn validation(text: impl Into<String>) -> IamError {
        IamError::Validation(text.into())
    }

    pub fn unknown_action(action: &str, version: &'static str) -> IamError {
        let action = echo(action);
        IamError::UnknownAction { action, version }
    }

    pub fn fault(&self) -> Fault {
        if let IamError::Access(error) = self {
            return error.into();
        }
        let (code, status) = self.code();
        let class = match status {
            _ if code == "Throttling" => ResponseClass::Throttled,
            503 => ResponseClass::Unavailable,
            500 => ResponseClass::Internal,
            _ => ResponseClass::ClientError,
        };
        Fault {
            json_type: code,
            query_code: code,
            status,
            class,
            message: self.to_string(),
            query_message: None,
            has_capital_message: false,
            closes_connection: status == 403,
        }
    }

    const fn code(&self) -> (&'static str, u16) {
        use IamError as E;
        match self {
            E::NoSuchEntity { .. }
            | E::NoSuchAccessKey { .. }
            | E::NoSuchLoginProfile { .. }
            | E::NoSuchPolicy { .. }
            | E::UnsupportedPolicy { .. }
            | E::NotAttachable { .. }
            | E::NoSuchBoundary { .. }
            | E::NoSuchVersion { .. } => ("NoSuchEntity", 404),
            E::EntityExists { .. } | E::PolicyExists { .. } => ("EntityAlreadyExists", 409),
            E::DeleteConflict(_) => ("DeleteConflict", 409),
            E::ConcurrentModification => ("Throttling", 400),
            E::Quota { .. }
            | E::AccountQuota(_)
            | E::InlinePoliciesTooLong { .. }
            | E::TooManyVersions { .. } => ("LimitExceeded", 409),
            E::PackedPolicyTooLarge { .. } | E::PackedTagsTooLarge { .. } => {
                ("PackedPolicyTooLarge", 400)
            }
            E::Validation(_) => ("ValidationError", 400),
            E::InvalidInput(_) => ("InvalidInput", 400),
            E::InvalidParameterValue(_) => ("InvalidParameterValue", 400),
            E::MalformedPolicy(_) => ("MalformedPolicyDocument", 400),
            E::UnknownAction { .. } => ("InvalidAction", 400),
            E::Access(_) | E::AccessDenied(_) => ("AccessDenied", 403),
            E::SessionNotAllowed => ("InvalidClientTokenId", 403),
            E::AuthenticationDisabled => ("UnsupportedOperation", 400),
            E::Unavailable => ("ServiceUnavailable", 503),
            E::Internal => ("ServiceFailure", 500),
        }
    }
}

impl From<BindError> for IamError {
    fn from(error: BindError) -> IamError {
        match error {
            BindError::Policy(error) => error.into(),
            BindError::Store(error) => error.into(),
        }
    }
}

impl From<RecordError> for IamError {
    fn from(error: RecordError) -> IamError {
        match error {
            RecordError::Unavailable { reason } => {
                tracing::debug!(reason, "identity records are unavailable");
                IamError::Unavailable
            }
            RecordError::Internal { reason } => {
                tracing::error!(reason, "could not access identity records");
                IamError::Internal
            }
        }
    }
}

impl From<ChangeError> for IamError {
    fn from(error: ChangeError) -> IamError {
        match error {
            ChangeError::Conflict => IamError::ConcurrentModification,
            ChangeError::Quota(error) => IamError::AccountQuota(error),
            ChangeError::Store(error) => error.into(),
        }
    }
}

impl From<CredentialError> for IamError {
    fn from(error: CredentialError) -> IamError {
        match error {
            CredentialError::Unknown => IamError::SessionNotAllowed,
            CredentialError::Identity(error) => error.into(),
        }
    }
}
