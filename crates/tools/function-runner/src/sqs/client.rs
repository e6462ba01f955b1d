//! An SQS client that keeps its connections open and fails over between nodes.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use http::header::{CONTENT_TYPE, HOST, USER_AGENT};
use http::{Request, Response};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_aws_client::http_client::Address;
use squorum_cli::credentials::Signer;
use squorum_tls::{ClientConfig, client_config};
use squorum_types::{AccountId, Region};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::{Error, now_ms};

const AGENT: &str = concat!("Squorum/", env!("CARGO_PKG_VERSION"), " function-run");
/// Maximum time to resolve a name or to open a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum time for a response, in addition to the wait time of a long poll.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// This allows for ten messages of the maximum size in which every character is escaped.
const RESPONSE_BYTES_MAX: usize = 64 << 20;
const IDLE_CONNECTIONS_MAX: usize = 64;
/// Time between checks of the credentials, which are renewed a minute before they expire.
const CREDENTIALS_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// No node could serve the request, so it may succeed later.
    #[error("{0}")]
    Unavailable(String),
    #[error("{0}")]
    Credentials(String),
    #[error("{message} ({code})")]
    Rejected { code: String, message: String },
    #[error("invalid response: {0}; check that --endpoint-url is the URL of an SQS port")]
    InvalidResponse(String),
}

pub(crate) struct Client {
    endpoints: Vec<Address>,
    ca: Option<PathBuf>,
    region: Region,
    tls: Option<Arc<ClientConfig>>,
    idle: Mutex<Vec<Connection>>,
    failed_at: Mutex<HashMap<SocketAddr, Instant>>,
    /// The user's credentials, if there are any, and the time at which they were checked.
    signer: tokio::sync::Mutex<Option<(Option<Signer>, Instant)>>,
}

/// One of the addresses of an endpoint.
#[derive(Clone)]
struct Node {
    endpoint: Address,
    address: SocketAddr,
}

struct Connection {
    node: Node,
    sender: SendRequest<Full<Bytes>>,
}

struct Call<'a> {
    action: &'a str,
    body: Bytes,
    timeout: Duration,
}

impl Client {
    pub(crate) fn new(
        endpoints: Vec<Address>,
        ca: Option<PathBuf>,
        region: Region,
    ) -> Result<Client, Error> {
        let needs_tls = endpoints.iter().any(|it| it.is_encrypted);
        let tls = needs_tls.then(|| client_config(ca.as_deref())).transpose();
        Ok(Client {
            tls: tls.map_err(|error| Error::Certificate(Box::new(error)))?,
            endpoints,
            ca,
            region,
            idle: Mutex::default(),
            failed_at: Mutex::default(),
            signer: tokio::sync::Mutex::default(),
        })
    }

    /// Returns the region for which requests are signed.
    pub(super) fn region(&self) -> &Region {
        &self.region
    }

    pub(super) fn queue_url(&self, account: &AccountId, name: &str) -> String {
        let endpoint = self.endpoints.first().map(Address::to_string);
        format!("{}/{account}/{name}", endpoint.unwrap_or_default())
    }

    /// Calls an action, and tries every node before it gives up.
    ///
    /// Dropping the future closes the connection, which makes the node undo an unanswered receive.
    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        action: &str,
        input: &Value,
    ) -> Result<T, CallError> {
        let wait = Duration::from_secs(input["WaitTimeSeconds"].as_u64().unwrap_or(0));
        let call = Call {
            action,
            body: input.to_string().into(),
            timeout: wait + RESPONSE_TIMEOUT,
        };
        if let Some(connection) = self.take_idle() {
            let node = connection.node.clone();
            match self.send(connection, &call).await {
                Err(CallError::Unavailable(reason)) => drop(self.avoid(&node, &reason)),
                result => return result,
            }
        }
        let (nodes, mut failures) = self.nodes().await;
        for node in nodes {
            let connected = timeout(CONNECT_TIMEOUT, Box::pin(self.connect(&node))).await;
            let reason = match connected.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
                Ok(connection) => match self.send(connection, &call).await {
                    Err(CallError::Unavailable(reason)) => reason,
                    result => return result,
                },
                Err(error) => format!("cannot connect: {error}"),
            };
            failures.push(self.avoid(&node, &reason));
        }
        failures.dedup();
        Err(CallError::Unavailable(failures.join("; ")))
    }

    fn take_idle(&self) -> Option<Connection> {
        let mut idle = self.idle.lock();
        idle.retain(|it| !it.sender.is_closed());
        idle.pop()
    }

    /// Makes a node the last choice for new connections, and returns a description of its failure.
    fn avoid(&self, node: &Node, reason: &str) -> String {
        tracing::debug!(address = %node.address, reason, "a request to a node failed");
        self.failed_at.lock().insert(node.address, Instant::now());
        self.idle
            .lock()
            .retain(|it| it.node.address != node.address);
        format!("{}: {reason}", node.endpoint)
    }

    /// Resolves the endpoints. Returns the nodes in the order in which to try them, and a
    /// description of each name that could not be resolved.
    async fn nodes(&self) -> (Vec<Node>, Vec<String>) {
        let resolved = join_all(self.endpoints.iter().map(resolve)).await;
        let (mut nodes, mut failures) = (Vec::new(), Vec::new());
        for (endpoint, found) in self.endpoints.iter().zip(resolved) {
            match found {
                Ok(found) => nodes.extend(found),
                Err(error) => {
                    failures.push(format!("{endpoint}: cannot resolve the name: {error}"))
                }
            }
        }
        let mut failed_at = self.failed_at.lock();
        failed_at.retain(|address, _| nodes.iter().any(|it| it.address == *address));
        nodes.sort_by_key(|node| failed_at.get(&node.address).copied());
        (nodes, failures)
    }

    async fn connect(&self, node: &Node) -> io::Result<Connection> {
        let stream = TcpStream::connect(node.address).await?;
        stream.set_nodelay(true)?;
        let sender = match self.tls.clone().filter(|_| node.endpoint.is_encrypted) {
            Some(tls) => {
                let name = ServerName::try_from(host(&node.endpoint).to_owned());
                let name = name.map_err(io::Error::other)?;
                start_http(TlsConnector::from(tls).connect(name, stream).await?).await?
            }
            None => start_http(stream).await?,
        };
        let node = node.clone();
        Ok(Connection { node, sender })
    }

    async fn send<T: DeserializeOwned>(
        &self,
        mut connection: Connection,
        call: &Call<'_>,
    ) -> Result<T, CallError> {
        let request = self.request(&connection.node.endpoint, call).await?;
        let response = timeout(call.timeout, exchange(&mut connection.sender, request)).await;
        let response = response.unwrap_or_else(|_| Err("the node did not respond in time".into()));
        let response = response.map_err(|error| CallError::Unavailable(error.to_string()))?;
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push(connection);
        }
        interpret(&response)
    }

    async fn request(&self, to: &Address, call: &Call<'_>) -> Result<Request<Bytes>, CallError> {
        let request = Request::post("/")
            .header(HOST, to.authority())
            .header(USER_AGENT, AGENT)
            .header(CONTENT_TYPE, "application/x-amz-json-1.0")
            .header("x-amz-target", format!("AmazonSQS.{}", call.action))
            .body(call.body.clone());
        let request = request.map_err(|error| CallError::Unavailable(error.to_string()))?;
        let (mut head, body) = request.into_parts();
        // Only a signature can select another region, even if authentication is disabled.
        let invented =
            || (self.region != Region::default()).then(|| Signer::invented(&AccountId::default()));
        if let Some(Signer { credentials, .. }) = self.signer(to).await?.or_else(invented) {
            squorum_sigv4::sign(
                &mut head,
                &body,
                &credentials,
                self.region.as_str(),
                "sqs",
                now_ms(),
            );
        }
        Ok(Request::from_parts(head, body))
    }

    /// Returns the user's credentials. A role is assumed at `sts`.
    async fn signer(&self, sts: &Address) -> Result<Option<Signer>, CallError> {
        let mut cached = self.signer.lock().await;
        if let Some((signer, checked_at)) = &*cached
            && checked_at.elapsed() < CREDENTIALS_INTERVAL
        {
            return Ok(signer.clone());
        }
        let (sts, ca) = (sts.clone(), self.ca.clone());
        let load = move || Signer::load(&sts, ca.as_deref()).map_err(|error| error.to_string());
        let loaded = spawn_blocking(load).await;
        let signer = match (
            loaded.unwrap_or_else(|error| Err(error.to_string())),
            cached.take(),
        ) {
            (Ok(signer), _) => signer,
            (Err(error), Some((previous, _))) => {
                tracing::warn!(error, "could not renew the credentials");
                previous
            }
            (Err(error), None) => return Err(CallError::Credentials(error)),
        };
        *cached = Some((signer.clone(), Instant::now()));
        Ok(signer)
    }
}

fn host(endpoint: &Address) -> &str {
    endpoint.host.trim_matches(['[', ']'])
}

async fn resolve(endpoint: &Address) -> io::Result<Vec<Node>> {
    let addresses = timeout(
        CONNECT_TIMEOUT,
        lookup_host((host(endpoint), endpoint.port)),
    )
    .await??;
    let node = |address| Node {
        endpoint: endpoint.clone(),
        address,
    };
    Ok(addresses.map(node).collect())
}

async fn start_http(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> io::Result<SendRequest<Full<Bytes>>> {
    let (sender, connection) = handshake(TokioIo::new(stream))
        .await
        .map_err(io::Error::other)?;
    tokio::spawn(connection);
    Ok(sender)
}

async fn exchange(
    sender: &mut SendRequest<Full<Bytes>>,
    request: Request<Bytes>,
) -> Result<Response<Bytes>, Box<dyn std::error::Error + Send + Sync>> {
    sender.ready().await?;
    let (head, body) = sender
        .send_request(request.map(Full::new))
        .await?
        .into_parts();
    let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await?;
    Ok(Response::from_parts(head, body.to_bytes()))
}

fn interpret<T: DeserializeOwned>(response: &Response<Bytes>) -> Result<T, CallError> {
    let (status, body) = (response.status(), response.body());
    if status.is_success() {
        return serde_json::from_slice(body)
            .map_err(|it| CallError::InvalidResponse(it.to_string()));
    }
    let error: Value = serde_json::from_slice(body).unwrap_or_default();
    let code = error["__type"]
        .as_str()
        .and_then(|it| it.rsplit('#').next());
    let message = error["message"].as_str().or(error["Message"].as_str());
    let message = message.map_or_else(|| format!("HTTP status {status}"), str::to_owned);
    if status.is_server_error() || code.is_some_and(|code| code.contains("Throttl")) {
        return Err(CallError::Unavailable(message));
    }
    Err(match code.map(str::to_owned) {
        Some(code) => CallError::Rejected { code, message },
        None => CallError::InvalidResponse(message),
    })
}
