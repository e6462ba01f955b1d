//! A minimal keep-alive HTTP/1.1 connection with at most one request in flight.
//!
//! All I/O happens in the calling task, with one buffer for requests and one for responses. A
//! general-purpose HTTP client would use a separate task and build header maps, which costs as much
//! CPU time as the system calls themselves. We avoid that overhead because it would take CPU time
//! away from a server that is being measured on the same machine.

use std::io;
use std::io::Write as _;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::{Bytes, BytesMut};
use tokio_rustls::rustls::ClientConfig;

use crate::action::Action;
use crate::credentials::Credentials;
use crate::endpoint::Endpoint;
use crate::response::{Head, Response, ResponseError};
use crate::signature::Signer;
use crate::transport::Transport;

/// The default request timeout. It is longer than a long poll, and longer than any server
/// should take to respond.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: usize = 16 << 20;
const READ_BYTES: usize = 16 << 10;
const AGENT: &str = concat!("squorum-bench/", env!("CARGO_PKG_VERSION"));

/// The endpoints and signing configuration that all connections of a run share.
#[derive(Debug)]
pub struct Client {
    endpoints: Vec<Endpoint>,
    signer: Option<Signer>,
    /// The TLS configuration, or `None` if no endpoint uses TLS.
    tls: Option<Arc<ClientConfig>>,
}

impl Client {
    /// Creates a client. Requests are unsigned if `credentials` is `None`.
    pub fn new(
        endpoints: Vec<Endpoint>,
        credentials: Option<Credentials>,
        tls: Option<Arc<ClientConfig>>,
    ) -> Rc<Client> {
        Rc::new(Client {
            endpoints,
            signer: credentials.map(Signer::new),
            tls,
        })
    }
}

/// The error returned when a request gets no valid response. The server may still have executed the
/// request, unless we failed to connect.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    #[error("cannot connect to {authority}: {source}")]
    Connect {
        authority: String,
        source: io::Error,
    },
    #[error("connection lost: {0}")]
    Lost(#[from] io::Error),
    #[error("the server closed the connection without responding")]
    Closed,
    #[error("invalid response: {0}")]
    Response(#[from] ResponseError),
    #[error("the response is larger than {RESPONSE_BYTES_MAX} bytes")]
    TooLong,
    #[error("request timed out after {} s", .0.as_secs())]
    Timeout(Duration),
    #[error("invalid request: {0}")]
    Request(#[from] http::Error),
}

#[derive(Debug)]
pub struct Connection {
    client: Rc<Client>,
    endpoint: usize,
    timeout: Duration,
    stream: Option<Transport>,
    request: Vec<u8>,
    received: BytesMut,
}

impl Connection {
    /// Creates a connection, which is opened on first use. `index` selects its initial endpoint.
    pub fn new(client: Rc<Client>, index: u64) -> Connection {
        let endpoint = (index % client.endpoints.len() as u64) as usize;
        Connection {
            client,
            endpoint,
            timeout: REQUEST_TIMEOUT,
            stream: None,
            request: Vec::new(),
            received: BytesMut::new(),
        }
    }

    /// Sets the time limit of each request, which includes the time to connect.
    pub fn with_timeout(self, timeout: Duration) -> Connection {
        Connection { timeout, ..self }
    }

    pub fn endpoints(&self) -> usize {
        self.client.endpoints.len()
    }

    /// Returns the index of the endpoint that the connection currently uses.
    pub fn endpoint(&self) -> usize {
        self.endpoint
    }

    /// Sends a request and returns the response. After an error, the connection switches to the
    /// next endpoint.
    pub async fn call(&mut self, action: Action, body: &[u8]) -> Result<Response, CallError> {
        self.write_request(action, body);
        self.send().await
    }

    /// Sends a GET request that is signed for `service`. `path` may include a query string.
    pub async fn get(&mut self, path: &str, service: &str) -> Result<Response, CallError> {
        let host = &self.client.endpoints[self.endpoint].host;
        let request = http::Request::get(path).header(http::header::HOST, host);
        let (mut head, ()) = request.body(())?.into_parts();
        if let Some(signer) = &self.client.signer {
            signer.sign(&mut head, service, SystemTime::now());
        }
        self.request = format!("GET {path} HTTP/1.1\r\n").into_bytes();
        for (name, value) in &head.headers {
            self.request
                .extend([name.as_ref(), &b": "[..], value.as_bytes(), b"\r\n"].concat());
        }
        self.request.extend_from_slice(b"\r\n");
        self.send().await
    }

    async fn send(&mut self) -> Result<Response, CallError> {
        let done = tokio::time::timeout(self.timeout, self.exchange()).await;
        let response = done.unwrap_or(Err(CallError::Timeout(self.timeout)));
        if response.is_err() {
            self.stream = None;
            self.endpoint = (self.endpoint + 1) % self.client.endpoints.len();
        }
        response
    }

    async fn exchange(&mut self) -> Result<Response, CallError> {
        // Reconnect if the server has closed the idle connection.
        let mut stream = match self.stream.take() {
            Some(stream) if stream.is_quiet() => stream,
            _ => self.connect().await?,
        };
        stream.write(&self.request).await?;
        self.received.clear();
        let (head, body) = self.read_response(&mut stream).await?;
        if !head.closes {
            self.stream = Some(stream);
        }
        let status = head.status;
        Ok(Response { status, body })
    }

    async fn connect(&self) -> Result<Transport, CallError> {
        let endpoint = &self.client.endpoints[self.endpoint];
        let transport = Transport::connect(endpoint, self.client.tls.as_ref()).await;
        transport.map_err(|source| CallError::Connect {
            authority: endpoint.authority.clone(),
            source,
        })
    }

    fn write_request(&mut self, action: Action, body: &[u8]) {
        let endpoint = &self.client.endpoints[self.endpoint];
        let (path, host, target) = (&endpoint.path, &endpoint.host, action.target());
        let (content_type, length) = (action.content_type(), body.len());
        self.request.clear();
        write!(
            self.request,
            "POST {path} HTTP/1.1\r\nHost: {host}\r\nContent-Type: {content_type}\r\n\
             X-Amz-Target: {target}\r\nUser-Agent: {AGENT}\r\nContent-Length: {length}\r\n"
        )
        .expect("writing to memory cannot fail");
        if let Some(signer) = &self.client.signer {
            let now = SystemTime::now();
            signer.write_headers(&mut self.request, now, endpoint, action, body);
        }
        self.request.extend_from_slice(b"\r\n");
        self.request.extend_from_slice(body);
    }

    async fn read_response(&mut self, stream: &mut Transport) -> Result<(Head, Bytes), CallError> {
        let mut head: Option<Head> = None;
        loop {
            self.received.reserve(READ_BYTES);
            let is_end = stream.read(&mut self.received).await? == 0;
            while head.is_none()
                && let Some(parsed) = Head::parse(&self.received)?
            {
                let rest = self.received.split_off(parsed.bytes);
                self.received = rest;
                head = (!parsed.is_interim()).then_some(parsed);
            }
            if let Some(head) = head
                && let Some(body) = head.take_body(&mut self.received, is_end)?
            {
                return Ok((head, body));
            }
            if is_end {
                return Err(CallError::Closed);
            }
            if self.received.len() > RESPONSE_BYTES_MAX {
                return Err(CallError::TooLong);
            }
        }
    }
}
