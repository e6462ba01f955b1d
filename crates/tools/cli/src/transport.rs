//! Sends one HTTP request over a new connection, with a single deadline for the whole exchange.
//!
//! The request runs on the calling thread. This keeps `squorum health` cheap, which matters because a
//! container runtime starts it every few seconds.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use hyper::Request;
use hyper::body::Bytes;

pub(crate) use squorum_aws_client::http_client::Address;
use squorum_aws_client::http_client::{self as client, ExchangeError};
use squorum_tls::{CertificateError, client_config};
use squorum_types::printable;
use thiserror::Error;

/// Maximum size of a response body. This allows for ten messages of the maximum size in which every
/// character is escaped.
const RESPONSE_BYTES_MAX: usize = 64 << 20;

/// The help section that lists the connection flags.
pub(crate) const CONNECTION_HEADING: &str = "Connection options";

/// Advice for a user whose request was rejected for lack of credentials.
pub(crate) const CREDENTIALS_HINT: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or run the \
    command on the node with SQUORUM_DATA_DIR set to its data directory";

/// The flags that control how a node's certificate is verified.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct TlsArguments {
    /// PEM file of the CA that signed the node's certificate [default: AWS_CA_BUNDLE, the profile's
    /// ca_bundle, or the system's CAs]
    #[arg(long, global = true, env = "SQUORUM_CA", value_name = "FILE", help_heading = CONNECTION_HEADING)]
    pub(crate) ca: Option<PathBuf>,
}

impl TlsArguments {
    /// Returns the CA file to use, or `None` to use the system's CAs.
    pub(crate) fn ca_file(&self) -> Option<PathBuf> {
        let file = self.ca.clone().or_else(crate::credentials::ca_bundle);
        file.filter(|file| !file.as_os_str().is_empty())
    }
}

/// A complete HTTP response from a node.
#[derive(Clone, Debug)]
pub(crate) struct NodeResponse {
    pub status: u16,
    pub body: Bytes,
    /// Whether the response has an AWS request ID. The SQS port sends one, and the admin port does
    /// not.
    pub has_request_id: bool,
}

impl NodeResponse {
    /// Returns the body as text.
    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

/// The reason that a request to a node failed.
#[derive(Debug, Error)]
pub(crate) enum RequestError {
    #[error("cannot connect to {0}: {1}")]
    Connect(Address, #[source] io::Error),
    #[error("TLS handshake with {} failed: {}{}", .0, .1, ca_hint(.1))]
    Tls(Address, #[source] io::Error),
    #[error("cannot load the CA certificates for {0}: {1}")]
    Certificate(Address, #[source] Box<CertificateError>),
    #[error("no response from {} within {} s", .0, .1.as_secs_f64())]
    TimedOut(Address, Duration),
    #[error("the connection to {0} failed: {1}")]
    ConnectionLost(Address, #[source] hyper::Error),
    #[error("invalid response from {}: {}", .0, printable::line(.1))]
    InvalidResponse(Address, String),
    #[error("{0} is an SQS port, but this command needs the node's admin port (9325 by default)")]
    NotAdminPort(Address),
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
    #[error("the node runs an older version that lacks this command; upgrade the cluster first")]
    OlderNode,
    /// The command failed for a reason other than the connection or an error response.
    #[error("{0}")]
    Other(String),
}

impl RequestError {
    pub(crate) fn other(error: impl std::fmt::Display) -> RequestError {
        RequestError::Other(error.to_string())
    }

    pub(crate) fn has_code(&self, expected: &str) -> bool {
        matches!(self, RequestError::Aws { code, .. } if code == expected)
    }

    /// Returns `true` for an AWS error whose message contains `text`. Many problems share one code.
    pub(crate) fn mentions(&self, text: &str) -> bool {
        matches!(self, RequestError::Aws { message, .. } if message.contains(text))
    }

    /// Appends advice to the message of an AWS error.
    pub(crate) fn with_next_step(mut self, next_step: &str) -> RequestError {
        if let (RequestError::Aws { message, .. }, false) = (&mut self, next_step.is_empty()) {
            *message = format!("{}; {next_step}", message.trim_end_matches(['.', ' ']));
        }
        self
    }

    /// Returns `true` if the caller lacks a permission.
    pub(crate) fn is_denied(&self) -> bool {
        let codes = [
            "AccessDenied",
            "AccessDeniedException",
            "AuthorizationError",
        ];
        matches!(self, RequestError::AccessDenied(_)) || codes.iter().any(|it| self.has_code(it))
    }

    /// Returns `true` if the same request may succeed after a failover or a restart.
    pub(crate) fn is_transient(&self) -> bool {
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

fn ca_hint(error: &io::Error) -> &'static str {
    match error.to_string().contains("UnknownIssuer") {
        true => "; use --ca to specify the CA that signed the node's certificate",
        false => "",
    }
}

/// Sends an HTTP request to a node and returns the response. The timeout applies even if the node
/// or the DNS lookup hangs.
pub(crate) fn exchange(
    address: &Address,
    tls: &TlsArguments,
    request: Request<Bytes>,
    timeout: Duration,
) -> Result<NodeResponse, RequestError> {
    let config = address
        .is_encrypted
        .then(|| client_config(tls.ca_file().as_deref()));
    let config = config
        .transpose()
        .map_err(|error| RequestError::Certificate(address.clone(), Box::new(error)))?;
    let result = block_on(async {
        let response = client::exchange(address, config, request, RESPONSE_BYTES_MAX);
        tokio::time::timeout(timeout, response).await
    });
    let address = address.clone();
    match result {
        Ok(Ok(Ok(response))) => Ok(NodeResponse {
            status: response.status().as_u16(),
            has_request_id: response.headers().contains_key("x-amzn-requestid"),
            body: response.into_body(),
        }),
        Ok(Ok(Err(error))) => Err(match error {
            ExchangeError::Connect(error) => RequestError::Connect(address, error),
            ExchangeError::Tls(error) => RequestError::Tls(address, error),
            ExchangeError::ConnectionLost(error) => RequestError::ConnectionLost(address, error),
            ExchangeError::InvalidResponse(reason) => {
                RequestError::InvalidResponse(address, reason)
            }
        }),
        Ok(Err(_elapsed)) => Err(RequestError::TimedOut(address, timeout)),
        Err(error) => Err(RequestError::Connect(address, error)),
    }
}

/// Runs a future to completion on the calling thread.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let output = runtime.block_on(future);
    // Shut down in the background, because dropping the runtime would block if a DNS lookup is
    // stuck.
    runtime.shutdown_background();
    Ok(output)
}
