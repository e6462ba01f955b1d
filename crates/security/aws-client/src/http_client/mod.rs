//! A minimal HTTP client. The caller is responsible for timeouts and for reusing connections.

mod dial;
mod proxy;
mod spelling;

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use http::header::CONNECTION;
use http::{Request, Response, Uri};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

pub use self::dial::connect_to_any;
pub(crate) use self::proxy::ProxySettings;
pub use self::spelling::spelled_headers;

/// The scheme, host and port of an HTTP or HTTPS server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    pub is_encrypted: bool,
    /// The host name or IP address. An IPv6 address is enclosed in brackets.
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Parses an `http` or `https` URL that has no path or query string.
    ///
    /// If the URL does not specify a port, the `port` closure is called to choose one. The
    /// closure's argument is `true` if the URL uses HTTPS.
    pub fn parse(url: &str, port: impl FnOnce(bool) -> u16) -> Option<Address> {
        let uri: Uri = url.parse().ok()?;
        let is_encrypted = match uri.scheme_str()? {
            "http" => false,
            "https" => true,
            _ => return None,
        };
        if !matches!(uri.path(), "" | "/") || uri.query().is_some() {
            return None;
        }
        let host = uri.host().filter(|host| !host.is_empty())?;
        // `Uri` treats an invalid port like a missing one.
        let host_and_port = uri.authority()?.as_str().rsplit('@').next()?;
        let has_port = host_and_port.trim_end_matches(':') != host;
        Some(Address {
            is_encrypted,
            host: host.to_owned(),
            port: match uri.port_u16() {
                Some(port) => port,
                None if has_port => return None,
                None => port(is_encrypted),
            },
        })
    }

    pub fn authority(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    /// Returns the host without the brackets around an IPv6 address. HTTP requires the brackets,
    /// but resolvers reject them.
    pub fn name(&self) -> &str {
        self.host.trim_matches(['[', ']'])
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = match self.is_encrypted {
            true => "https",
            false => "http",
        };
        write!(f, "{scheme}://{}", self.authority())
    }
}

pub(crate) fn default_port(is_encrypted: bool) -> u16 {
    if is_encrypted { 443 } else { 80 }
}

/// An error that prevented an HTTP response from being received.
#[derive(Debug, Error)]
pub enum ExchangeError {
    #[error("cannot connect: {0}")]
    Connect(#[source] io::Error),
    #[error("TLS handshake failed: {0}")]
    Tls(#[source] io::Error),
    #[error("connection lost: {0}")]
    ConnectionLost(#[source] hyper::Error),
    #[error("invalid response: {0}")]
    InvalidResponse(String),
}

/// Sends a request over a new connection and reads the entire response. Fails if the response body
/// exceeds `response_bytes_max`. `tls` is required for an HTTPS address.
pub async fn exchange(
    address: &Address,
    tls: Option<Arc<ClientConfig>>,
    request: Request<Bytes>,
    response_bytes_max: usize,
) -> Result<Response<Bytes>, ExchangeError> {
    exchange_over(connect(address, tls).await?, request, response_bytes_max).await
}

async fn connect(
    address: &Address,
    tls: Option<Arc<ClientConfig>>,
) -> Result<Box<dyn Stream>, ExchangeError> {
    let stream = dial::dial(address.name(), address.port).await;
    secure(
        Box::new(stream.map_err(ExchangeError::Connect)?),
        address,
        tls,
    )
    .await
}

async fn exchange_over(
    stream: Box<dyn Stream>,
    request: Request<Bytes>,
    response_bytes_max: usize,
) -> Result<Response<Bytes>, ExchangeError> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream))
        .await
        .map_err(ExchangeError::ConnectionLost)?;
    let mut round_trip = std::pin::pin!(round_trip(&mut sender, request, response_bytes_max));
    tokio::select! {
        result = &mut round_trip => result,
        // The connection may close while the response is still buffered, so keep waiting until we
        // have read the response.
        _ = connection => round_trip.await,
    }
}

/// A connection that can carry several requests. A background task drives it until it is dropped.
#[derive(Debug)]
pub struct Connection {
    sender: http1::SendRequest<Full<Bytes>>,
    is_closing: bool,
}

impl Connection {
    /// Connects to `socket`, or else to whichever address of the host responds first.
    pub async fn open(
        address: &Address,
        socket: Option<SocketAddr>,
        tls: Option<Arc<ClientConfig>>,
    ) -> Result<Connection, ExchangeError> {
        let stream = match socket {
            Some(socket) => TcpStream::connect(socket).await,
            None => dial::dial(address.name(), address.port).await,
        };
        let stream = stream.map_err(ExchangeError::Connect)?;
        stream.set_nodelay(true).map_err(ExchangeError::Connect)?;
        let stream = TokioIo::new(secure(Box::new(stream), address, tls).await?);
        let (sender, connection) = http1::handshake(stream)
            .await
            .map_err(ExchangeError::ConnectionLost)?;
        tokio::spawn(connection);
        Ok(Connection {
            sender,
            is_closing: false,
        })
    }

    /// Like [`exchange`], but over this connection.
    pub async fn exchange(
        &mut self,
        request: Request<Bytes>,
        response_bytes_max: usize,
    ) -> Result<Response<Bytes>, ExchangeError> {
        let sender = &mut self.sender;
        sender
            .ready()
            .await
            .map_err(ExchangeError::ConnectionLost)?;
        let response = round_trip(sender, request, response_bytes_max).await?;
        self.is_closing = response
            .headers()
            .get(CONNECTION)
            .is_some_and(|it| it == "close");
        Ok(response)
    }

    pub fn is_reusable(&self) -> bool {
        !self.is_closing && !self.sender.is_closed()
    }
}

async fn round_trip(
    sender: &mut http1::SendRequest<Full<Bytes>>,
    request: Request<Bytes>,
    response_bytes_max: usize,
) -> Result<Response<Bytes>, ExchangeError> {
    let response = sender.send_request(request.map(Full::new)).await;
    let (head, body) = response
        .map_err(ExchangeError::ConnectionLost)?
        .into_parts();
    let body = Limited::new(body, response_bytes_max).collect().await;
    let body = body.map_err(|error| ExchangeError::InvalidResponse(error.to_string()))?;
    Ok(Response::from_parts(head, body.to_bytes()))
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Performs the TLS handshake if the address requires one.
async fn secure(
    stream: Box<dyn Stream>,
    address: &Address,
    tls: Option<Arc<ClientConfig>>,
) -> Result<Box<dyn Stream>, ExchangeError> {
    if !address.is_encrypted {
        return Ok(stream);
    }
    let failed = |error| ExchangeError::Tls(io::Error::other(error));
    let tls = tls.ok_or_else(|| ExchangeError::Tls(io::ErrorKind::Unsupported.into()))?;
    let name = ServerName::try_from(address.name().to_owned()).map_err(failed)?;
    let stream = TlsConnector::from(tls).connect(name, stream).await;
    Ok(Box::new(stream.map_err(ExchangeError::Tls)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_port_is_not_replaced_with_the_default() {
        for (url, port) in [
            ("http://node", Some(80)),
            ("http://node:", Some(80)),
            ("http://[::1]", Some(80)),
            ("http://[::1]:9324", Some(9324)),
            ("http://127.0.0.1:99999", None),
            ("http://node:93z4", None),
        ] {
            let address = Address::parse(url, |_| 80);
            assert_eq!(address.map(|it| it.port), port, "{url}");
        }
    }
}
