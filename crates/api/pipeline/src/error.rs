//! Errors that cause the pipeline to reject a request.

use squorum_oidc::TokenError;
use squorum_policy::{OverBudget, PolicyDecision, PolicyType, Request};
use squorum_records::RecordError;
use squorum_sigv4::{SignatureError, SignatureErrorKind};

/// An error that causes the pipeline to reject a request. The messages match those of AWS wherever
/// AWS has an equivalent error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccessError {
    #[error(transparent)]
    Signature(#[from] SignatureError),
    /// The signature does not match. The explanation is for the client only and is never logged.
    #[error("{}", SignatureError::DoesNotMatch)]
    SignatureMismatch { explanation: String },
    /// The access key is unknown or inactive, or this cluster did not issue its session token.
    #[error("The security token included in the request is invalid.")]
    InvalidToken,
    #[error("The security token included in the request is expired")]
    ExpiredToken,
    #[error(transparent)]
    WebIdentity(#[from] TokenError),
    /// The action does not accept anonymous callers.
    #[error("Request is missing Authentication Token")]
    MissingToken,
    #[error(transparent)]
    Denied(Box<Denial>),
    /// The request used plain HTTP, but the node only accepts TLS connections.
    #[error("The request was not made over HTTPS or did not use SigV4 for signing.")]
    PlainHttp,
    /// The action requires an authenticated caller, but the cluster has no root keys yet.
    #[error(
        "Authentication is not set up on this cluster. Run `squorum secure --prepare` on \
         one of its nodes to create the root access keys."
    )]
    AuthenticationNotSetUp,
    /// The status is 503, because another node may be able to serve the request.
    #[error("This node rejects all clients, because {0}.")]
    AuthenticationRequired(crate::AuthenticationRequired),
    /// The action requires the token in the node's data directory.
    #[error(
        "Only the owner of the node's data directory can perform this action. Run `squorum \
         secure` on the node, as a user who can read that directory, and check that --data-dir \
         and --admin refer to the same node."
    )]
    OwnerRequired,
    #[error(
        "The request was sent by a web page from a different origin. To allow requests \
         from that page, add its host name to --allowed-hosts."
    )]
    CrossOrigin,
    #[error(
        "The node does not accept unauthenticated requests for this host name. Use an IP \
         address or localhost, or add the name to --allowed-hosts."
    )]
    UnknownHost,
    #[error(
        "A web page cannot receive messages through the admin port. To read messages without \
         receiving them, use GET /queues/{{account}}/{{name}}/messages."
    )]
    ReceiveFromBrowser,
    #[error("Rate exceeded: --max-requests-per-second limits this caller to {limit} per second.")]
    RateExceeded { limit: u64 },
    #[error("The service is unavailable. Please retry your request.")]
    Unavailable,
    #[error("We encountered an internal error. Please try again.")]
    Internal,
}

/// Describes why the policies denied a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Denial {
    /// The missing permission, such as `sqs:SendMessage`.
    pub permission: String,
    pub decision: PolicyDecision,
    pub message: String,
}

impl Denial {
    pub(crate) fn new(request: &Request<'_>, decision: PolicyDecision) -> Denial {
        // SNS error messages spell the service prefix in uppercase, as in `SNS:Publish`.
        let sns = request.action.strip_prefix("sns:");
        let sns = sns.map(|name| format!("SNS:{name}"));
        let action = sns.as_deref().unwrap_or(request.action);
        Denial {
            permission: request.action.to_owned(),
            message: decision.denial_message(&Request { action, ..*request }),
            decision,
        }
    }

    pub(crate) fn over_budget(request: &Request<'_>, error: OverBudget) -> Box<Denial> {
        let (caller, action, resource) =
            (request.principal.arn(), request.action, request.resource);
        Box::new(Denial {
            permission: action.to_owned(),
            decision: PolicyDecision::NotAllowed(PolicyType::Identity),
            message: format!(
                "User: {caller} is not authorized to perform: {action} on resource: {resource} \
                 because {error}"
            ),
        })
    }
}

impl AccessError {
    /// Returns the message for the client, which may be more detailed than the one for logs.
    pub fn client_message(&self) -> String {
        match self {
            AccessError::SignatureMismatch { explanation } => format!("{self}{explanation}"),
            _ => self.to_string(),
        }
    }

    /// Returns AWS's error code.
    pub fn code(&self) -> &'static str {
        match self {
            AccessError::Signature(error)
                if error.kind() == SignatureErrorKind::IncompleteSignature =>
            {
                "IncompleteSignature"
            }
            AccessError::Signature(_) | AccessError::SignatureMismatch { .. } => {
                "SignatureDoesNotMatch"
            }
            AccessError::InvalidToken => "InvalidClientTokenId",
            AccessError::ExpiredToken => "ExpiredToken",
            AccessError::WebIdentity(error) => error.code(),
            AccessError::MissingToken => "MissingAuthenticationToken",
            AccessError::PlainHttp => "InvalidSecurity",
            AccessError::Denied(_)
            | AccessError::AuthenticationNotSetUp
            | AccessError::OwnerRequired
            | AccessError::CrossOrigin
            | AccessError::ReceiveFromBrowser
            | AccessError::UnknownHost => "AccessDenied",
            AccessError::RateExceeded { .. } => "Throttling",
            AccessError::Unavailable | AccessError::AuthenticationRequired(_) => {
                "ServiceUnavailable"
            }
            AccessError::Internal => "InternalFailure",
        }
    }

    /// Returns the HTTP status that AWS uses. The exception is `IDPCommunicationError`, which only some
    /// SDKs retry with AWS's status 400.
    pub fn status(&self) -> u16 {
        match self {
            AccessError::Signature(error)
                if error.kind() == SignatureErrorKind::IncompleteSignature =>
            {
                400
            }
            AccessError::Unavailable
            | AccessError::AuthenticationRequired(_)
            | AccessError::WebIdentity(TokenError::Unavailable) => 503,
            AccessError::RateExceeded { .. } | AccessError::WebIdentity(_) => 400,
            AccessError::Internal => 500,
            _ => 403,
        }
    }

    /// Returns `true` if the client presented invalid credentials.
    pub(crate) fn is_failed_authentication(&self) -> bool {
        if let AccessError::WebIdentity(error) = self {
            return *error != TokenError::Unavailable;
        }
        matches!(
            self,
            AccessError::Signature(_)
                | AccessError::SignatureMismatch { .. }
                | AccessError::InvalidToken
                | AccessError::ExpiredToken
        )
    }
}

impl From<RecordError> for AccessError {
    fn from(error: RecordError) -> AccessError {
        match error {
            RecordError::Unavailable { reason } => {
                tracing::debug!(reason, "cannot authorize requests at the moment");
                AccessError::Unavailable
            }
            RecordError::Internal { reason } => {
                tracing::error!(
                    reason,
                    "could not read the records needed to authorize requests"
                );
                AccessError::Internal
            }
        }
    }
}
