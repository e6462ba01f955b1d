//! Why a request is refused before anything of it is done.

use squorum_iam::Verdict;
use squorum_identities::IdentityError;
use squorum_sigv4::{SignatureError, SignatureErrorKind};

use crate::protocol::{Fault, ResponseClass};

/// In AWS's words.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccessError {
    #[error(transparent)]
    Signature(#[from] SignatureError),
    /// The signature does not match. The explanation is for the client only and is never logged.
    #[error("{}", SignatureError::DoesNotMatch)]
    SignatureMismatch { explanation: String },
    /// There is no such access key, it is inactive, or its token is not of this cluster.
    #[error("The security token included in the request is invalid.")]
    InvalidToken,
    #[error("The security token included in the request is expired")]
    ExpiredToken,
    /// A service that takes no anonymous callers.
    #[error("Request is missing Authentication Token")]
    MissingToken,
    #[error(transparent)]
    Denied(Box<Denial>),
    /// The node takes requests over TLS alone.
    #[error("The request was not made over HTTPS or did not use SigV4 for signing.")]
    PlainHttp,
    /// Nobody can be told from anybody else before there are root keys.
    #[error(
        "This cluster is open to everybody: `squorum secure --prepare` on one of its nodes makes the first access \
         keys"
    )]
    ClusterIsOpen,
    /// Only whoever can read the node's data directory may do this.
    #[error(
        "Only the owner of the node's data directory may do this: run `squorum secure` where it can be read"
    )]
    NotTheOwner,
    #[error("The service is unavailable. Please retry your request.")]
    Unavailable,
    #[error("We encountered an internal error. Please try again.")]
    Internal,
}

/// Somebody may not do what he asks for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "User: {principal} is not authorized to perform: {action} on resource: {resource} {}",
    .verdict.because(.action)
)]
pub struct Denial {
    pub principal: String,
    /// As the service writes it: `sqs:sendmessage`, but `SNS:Publish`.
    pub action: String,
    pub resource: String,
    pub verdict: Verdict,
}

impl AccessError {
    /// Returns the message for the client, which may be more detailed than the one for logs.
    pub fn client_message(&self) -> String {
        match self {
            AccessError::SignatureMismatch { explanation } => format!("{self}{explanation}"),
            _ => self.to_string(),
        }
    }

    pub(crate) fn fault(&self) -> Fault {
        const MISMATCH: (&str, &str, u16) = (
            "com.amazon.coral.service#InvalidSignatureException",
            "SignatureDoesNotMatch",
            403,
        );
        let (json_type, query_code, status) = match self {
            AccessError::SignatureMismatch { .. } => MISMATCH,
            AccessError::Signature(error) => match error.kind() {
                SignatureErrorKind::SignatureDoesNotMatch => MISMATCH,
                SignatureErrorKind::IncompleteSignature => (
                    "com.amazon.coral.service#IncompleteSignatureException",
                    "IncompleteSignature",
                    400,
                ),
            },
            AccessError::InvalidToken => (
                "com.amazon.coral.service#UnrecognizedClientException",
                "InvalidClientTokenId",
                403,
            ),
            AccessError::ExpiredToken => (
                "com.amazon.coral.service#ExpiredTokenException",
                "ExpiredToken",
                403,
            ),
            AccessError::MissingToken => (
                "com.amazon.coral.service#MissingAuthenticationTokenException",
                "MissingAuthenticationToken",
                403,
            ),
            AccessError::PlainHttp => ("com.amazonaws.sqs#InvalidSecurity", "InvalidSecurity", 403),
            AccessError::Denied(_) | AccessError::ClusterIsOpen | AccessError::NotTheOwner => (
                "com.amazon.coral.service#AccessDeniedException",
                "AccessDenied",
                403,
            ),
            AccessError::Unavailable => (
                "com.amazon.coral.service#ServiceUnavailableException",
                "ServiceUnavailable",
                503,
            ),
            AccessError::Internal => (
                "com.amazon.coral.service#InternalFailure",
                "InternalFailure",
                500,
            ),
        };
        Fault {
            json_type,
            query_code,
            status,
            class: match status {
                503 => ResponseClass::Unavailable,
                500 => ResponseClass::Internal,
                _ => ResponseClass::ClientError,
            },
            message: self.client_message(),
            query_message: None,
            closes_connection: status == 403,
            has_capital_message: matches!(self, AccessError::Denied(_)),
        }
    }

    /// AWS's name for it.
    pub fn code(&self) -> &'static str {
        self.fault().query_code
    }

    /// As HTTP has it: 401 where credentials are missing.
    pub fn status(&self) -> u16 {
        match self {
            AccessError::MissingToken => 401,
            error => error.fault().status,
        }
    }

    /// Whether somebody may be trying out keys and signatures.
    pub(crate) fn is_failed_proof(&self) -> bool {
        matches!(
            self,
            AccessError::Signature(_)
                | AccessError::SignatureMismatch { .. }
                | AccessError::InvalidToken
                | AccessError::ExpiredToken
        )
    }
}

impl From<IdentityError> for AccessError {
    fn from(error: IdentityError) -> AccessError {
        match error {
            IdentityError::Unavailable { reason } => {
                tracing::debug!(reason, "nobody can be judged now");
                AccessError::Unavailable
            }
            IdentityError::Internal { reason } => {
                tracing::error!(reason, "nobody can be judged");
                AccessError::Internal
            }
        }
    }
}
