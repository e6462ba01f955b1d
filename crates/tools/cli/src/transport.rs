//! One request on one connection, under one deadline, on the calling thread: a health check runs every few
//! seconds in a container of its own and must cost next to nothing.

use std::path::PathBuf;
use std::time::Duration;

use hyper::Request;
use hyper::body::Bytes;

pub(crate) use squorum_aws_client::http_client::Address;
use squorum_aws_client::http_client::{self as client, ExchangeError};
use squorum_tls::{CertificateError, client_config};
use squorum_types::printable;
use thiserror::Error;

/// More than the status of any cluster takes.
const ANSWER_BYTES_MAX: usize = 16 << 20;

/// Whose certificates are believed.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct Trust {
    /// The authority of the node's certificate, in PEM [default: AWS_CA_BUNDLE, the profile's ca_bundle, or the system's CAs]
    #[arg(long, global = true, env = "SQUORUM_CA", value_name = "FILE")]
    pub(crate) ca: Option<PathBuf>,
}

impl Trust {
    pub(crate) fn file(&self) -> Option<PathBuf> {
        let file = self.ca.clone().or_else(crate::credentials::ca_bundle);
        file.filter(|file| !file.as_os_str().is_empty())
    }
}

/// What the node said.
#[derive(Debug)]
pub(crate) struct NodeResponse {
    pub status: u16,
    pub body: Bytes,
}

pub(crate) const NEXT_STEP_UNSIGNED: &str = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or run this where the \
    node's data directory can be read, and name that by SQUORUM_DATA_DIR";

/// Why there is no answer.
#[derive(Debug, Error)]
pub(crate) enum AskError {
    #[error("cannot connect: {0}")]
    Connect(#[source] std::io::Error),
    #[error("cannot speak TLS with it: {0}")]
    Encrypt(#[source] std::io::Error),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("no answer within {} s", .0.as_secs_f64())]
    TimedOut(Duration),
    #[error("the connection broke: {0}")]
    Broken(#[source] hyper::Error),
    #[error("the answer is no use: {}", printable::line(.0))]
    Unusable(String),
    #[error("cannot ask: {0}")]
    Local(String),
    /// The cluster is closed, and there was nothing to sign with.
    #[error("the node takes signed requests only: {NEXT_STEP_UNSIGNED}")]
    Unsigned,
    /// In the node's own words. Further lines are indented, because they may quote a client.
    #[error("{}", .0.replace('\n', "\n  "))]
    Rejected(String),
}

impl From<ExchangeError> for AskError {
    fn from(error: ExchangeError) -> AskError {
        match error {
            ExchangeError::Connect(error) => AskError::Connect(error),
            ExchangeError::Encrypt(error) => AskError::Encrypt(error),
            ExchangeError::Broken(error) => AskError::Broken(error),
            ExchangeError::Unusable(reason) => AskError::Unusable(reason),
        }
    }
}

/// One request to any port of a node. Returns by the deadline, whatever hangs.
pub(crate) fn exchange(
    address: &Address,
    trust: &Trust,
    request: Request<Bytes>,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    let tls = address
        .is_encrypted
        .then(|| client_config(trust.file().as_deref()));
    let tls = tls.transpose()?;
    let answer = block_on(async {
        let answer = client::exchange(address, tls, request, ANSWER_BYTES_MAX);
        match tokio::time::timeout(timeout, answer).await {
            Ok(answer) => Ok(answer?),
            Err(_) => Err(AskError::TimedOut(timeout)),
        }
    });
    let answer = answer.map_err(|error| AskError::Local(error.to_string()))?;
    let (head, body) = answer?.into_parts();
    Ok(NodeResponse {
        status: head.status.as_u16(),
        body,
    })
}

/// Runs a future on the calling thread.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> std::io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let output = runtime.block_on(future);
    // Do not wait for the thread of a resolver that hangs.
    runtime.shutdown_background();
    Ok(output)
}
