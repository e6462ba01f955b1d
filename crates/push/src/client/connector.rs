//! Opens the connections of the HTTP client.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use http::Uri;
use http::uri::Scheme;
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::rt::TokioIo;
use squorum_aws_client::http_client::connect_to_any;
use squorum_functions::EndpointError;
use squorum_tls::{ClientConfig, client_config};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::lookup_host;
use tokio::sync::OnceCell;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use super::early_response::EarlyResponseStream;

/// Time for which a probe's connection must stay open.
const PROBE_TIME: Duration = Duration::from_millis(50);

/// The TLS configuration with the system's CAs. It is loaded on first use, so that plain HTTP works
/// on a system without CA certificates.
static TLS: OnceCell<Arc<ClientConfig>> = OnceCell::const_new();

/// Returns the addresses that may be called for a host and port.
pub(crate) type Resolver = Arc<
    dyn Fn(String, u16) -> BoxFuture<'static, Result<Vec<SocketAddr>, EndpointError>> + Send + Sync,
>;

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl Connection for Box<dyn Stream> {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

#[derive(Clone)]
pub(super) struct Connector {
    /// The resolver that checks addresses, or `None` to accept any address.
    resolver: Option<Resolver>,
    timeout: Duration,
}

impl Connector {
    pub(super) fn new(resolver: Option<Resolver>, timeout: Duration) -> Connector {
        Connector { resolver, timeout }
    }

    /// Checks that the server accepts a connection and keeps it open.
    pub(super) async fn probe(&self, uri: &Uri) -> io::Result<()> {
        let mut stream = self.connect(uri).await?;
        match timeout(PROBE_TIME, stream.read(&mut [0])).await {
            Ok(_) => Err(io::Error::other(
                "the server closes connections without reading a request",
            )),
            Err(_) => Ok(()),
        }
    }

    async fn connect(&self, uri: &Uri) -> io::Result<Box<dyn Stream>> {
        let connected = timeout(self.timeout, Box::pin(self.open(uri))).await;
        connected.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
    }

    async fn open(&self, uri: &Uri) -> io::Result<Box<dyn Stream>> {
        let is_https = uri.scheme() == Some(&Scheme::HTTPS);
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let port = uri.port_u16().unwrap_or(if is_https { 443 } else { 80 });
        let addresses = match &self.resolver {
            Some(resolve) => resolve(host.to_owned(), port)
                .await
                .map_err(io::Error::other)?,
            None => lookup_host((host, port)).await?.collect(),
        };
        let stream = connect_to_any(addresses).await?;
        stream.set_nodelay(true)?;
        let stream = EarlyResponseStream(stream);
        if !is_https {
            return Ok(Box::new(stream));
        }
        let load = || async { client_config(None).map_err(|it| io::Error::other(it.to_string())) };
        let tls = TlsConnector::from(Arc::clone(TLS.get_or_try_init(load).await?));
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        match tls.connect(name, stream).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => Err(io::Error::other(format!(
                "the TLS handshake failed: {error}"
            ))),
        }
    }
}

impl tower::Service<Uri> for Connector {
    type Response = TokioIo<Box<dyn Stream>>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move { connector.connect(&uri).await.map(TokioIo::new) })
    }
}
