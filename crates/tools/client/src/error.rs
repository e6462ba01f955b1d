//! The error of a command that sends requests to a node.

use std::time::Duration;

use squorum_outbound::{Address, ExchangeError};
use squorum_tls::CertificateError;
use squorum_types::printable;
use thiserror::Error;

/// Advice for a user whose request was rejected for lack of credentials.
pub const CREDENTIALS_HINT: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or run the \
    command on the node with SQUORUM_DATA_DIR set to its data directory and localhost as the host";

/// The reason that a request to a node failed.
#[derive(Debug, Error)]
pub enum RequestError {
    #[error("cannot connect to {0}: {1}")]
    Connect(Address, String),
    #[error("TLS handshake with {} failed: {}{}", .0, .1, tls_hint(.1))]
    Tls(Address, String),
    #[error("cannot load the CA certificates for {0}: {1}")]
    Certificate(Address, #[source] Box<CertificateError>),
    #[error("no response from {} within {} s", .0, .1.as_secs_f64())]
    TimedOut(Address, Duration),
    #[error("the connection to {0} failed: {1}")]
    ConnectionLost(Address, String),
    #[error("invalid response from {}: {}", .0, printable::line(.1))]
    InvalidResponse(Address, String),
    #[error("{0} is an SQS port, but this command needs the node's admin port (9325 by default)")]
    NotAdminPort(Address),
    #[error("the server at {0} is not a Squorum node; check --admin and --endpoint-url")]
    NotSquorum(Address),
    /// The node requires authentication, but no credentials were found.
    #[error("{0} requires authentication; {CREDENTIALS_HINT}")]
    Unauthenticated(Address),
    /// The credentials were unusable or the caller lacks a permission.
    #[error("{}", indented(.0))]
    AccessDenied(String),
    /// The node responded with an error that is not related to authentication or permissions.
    #[error("{}", indented(.message))]
    Rejected { status: u16, message: String },
    /// An error response of the SQS, SNS or STS API. `code` has no namespace.
    #[error("{}", printable::line(.message))]
    Aws { code: String, message: String },
    /// The node lacks a route or a parameter.
    #[error(
        "{} does not know this request ({}); if it runs an older version, ask an upgraded node",
        .0, printable::line(.1)
    )]
    UnknownRequest(Address, String),
    /// The command failed for a reason other than the connection or an error response.
    #[error("{0}")]
    Other(String),
}

impl RequestError {
    pub fn other(error: impl std::fmt::Display) -> RequestError {
        RequestError::Other(error.to_string())
    }

    pub(crate) fn of_exchange(address: Address, error: ExchangeError) -> RequestError {
        match error {
            ExchangeError::Connect(error) => RequestError::Connect(address, error),
            ExchangeError::Tls(error) => RequestError::Tls(address, error),
            ExchangeError::ConnectionLost(error) => RequestError::ConnectionLost(address, error),
            ExchangeError::Invalid(reason) => RequestError::Other(reason),
            ExchangeError::Incomplete(_) | ExchangeError::TooLarge(_) => {
                RequestError::InvalidResponse(address, error.to_string())
            }
        }
    }

    pub fn has_code(&self, expected: &str) -> bool {
        matches!(self, RequestError::Aws { code, .. } if code == expected)
    }

    /// Returns `true` for an AWS error whose message contains `text`. Many problems share one code.
    pub fn mentions(&self, text: &str) -> bool {
        matches!(self, RequestError::Aws { message, .. } if message.contains(text))
    }

    /// Appends advice to the message of an AWS error.
    pub fn with_next_step(mut self, next_step: &str) -> RequestError {
        if let (RequestError::Aws { message, .. }, false) = (&mut self, next_step.is_empty()) {
            *message = format!("{}; {next_step}", message.trim_end_matches(['.', ' ']));
        }
        self
    }

    /// Returns `true` if the caller lacks a permission.
    pub fn is_denied(&self) -> bool {
        let codes = [
            "AccessDenied",
            "AccessDeniedException",
            "AuthorizationError",
        ];
        matches!(self, RequestError::AccessDenied(_)) || codes.iter().any(|it| self.has_code(it))
    }

    /// Returns `true` if the same request may succeed after a failover or a restart.
    pub fn is_transient(&self) -> bool {
        use RequestError::{Connect, ConnectionLost, Rejected, TimedOut};
        matches!(self, Connect(..) | ConnectionLost(..) | TimedOut(..))
            || matches!(
                self,
                Rejected {
                    status: 429 | 502..=504,
                    ..
                }
            )
            || self.has_code("ServiceUnavailable")
    }
}

/// Indents every line after the first. An error may quote text from a client, and the indentation
/// prevents that text from being mistaken for our own output.
fn indented(message: &str) -> String {
    message.replace('\n', "\n  ")
}

fn tls_hint(error: &str) -> &'static str {
    if error.contains("UnknownIssuer") {
        "; use --ca to specify the CA that signed the node's certificate"
    } else if error.contains("InvalidContentType") {
        "; the port does not use TLS, so its URL must start with http://"
    } else {
        ""
    }
}
