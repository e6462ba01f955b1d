//! Opens the connections of the pool.

use std::future::ready;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use std::{fmt, io};

use futures::TryFutureExt;
use futures::future::BoxFuture;
use http::uri::Scheme;
use http::{HeaderValue, Uri};
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::rt::TokioIo;
use squorum_tls::{ClientConfig, client_config};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::lookup_host;
use tokio::sync::OnceCell;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;
use tower::{Service, service_fn};

use crate::dial::connect_to_any;
use crate::early_response::EarlyResponseStream;
use crate::error::root_cause;
use crate::proxy::{Proxy, ProxySettings};
use crate::{Address, ClientSettings, ExchangeError};

/// Time for which a probe's connection must stay open.
const PROBE_TIME: Duration = Duration::from_millis(50);

/// The TLS configuration with the system's CAs. It is loaded on first use, so that plain HTTP works
/// on a system without CA certificates.
static SYSTEM_TLS: OnceCell<Arc<ClientConfig>> = OnceCell::const_new();

/// Returns the addresses that may be used for a host and port, or the reason that there are none.
pub type Resolver =
    Arc<dyn Fn(String, u16) -> BoxFuture<'static, Result<Vec<SocketAddr>, String>> + Send + Sync>;

/// The way in which a client reaches its servers.
#[derive(Clone)]
pub enum Route {
    Direct,
    /// Through a proxy, if the settings have one for the server.
    Proxies(ProxySettings),
    /// Directly, and only to the addresses that the resolver returns, even for an IP address.
    Resolved(Resolver),
}

impl fmt::Debug for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Route").finish_non_exhaustive()
    }
}

/// A connection. hyper asks its type whether it leads to a proxy that needs absolute URIs.
pub(crate) trait Link: AsyncRead + AsyncWrite + Send {
    fn is_to_proxy(&self) -> bool {
        false
    }
}

type Stream = Pin<Box<dyn Link>>;

impl Link for EarlyResponseStream {}

impl Link for tokio_rustls::client::TlsStream<Stream> {}

/// A connection to a proxy that forwards plain HTTP. The buffer is of no importance, but gives the
/// connection its own type.
type Forwarded = tokio::io::BufReader<Stream>;

impl Link for Forwarded {
    fn is_to_proxy(&self) -> bool {
        true
    }
}

impl Connection for Stream {
    fn connected(&self) -> Connected {
        Connected::new().proxy(self.is_to_proxy())
    }
}

#[derive(Clone)]
pub(crate) struct Connector(pub(crate) Arc<ClientSettings>);

impl Connector {
    pub(crate) async fn probe(&self, uri: &Uri) -> Result<(), ExchangeError> {
        let mut stream = self.connect(uri).await?;
        match timeout(PROBE_TIME, stream.read(&mut [0])).await {
            Ok(_) => Err(failed(
                "the server closes connections without reading a request",
            )),
            Err(_) => Ok(()),
        }
    }

    /// Returns the credentials that a plain HTTP request must carry for its proxy.
    pub(crate) fn proxy_authorization(&self, uri: &Uri) -> Option<HeaderValue> {
        let Route::Proxies(proxies) = &self.0.route else {
            return None;
        };
        if uri.scheme() != Some(&Scheme::HTTP) || !proxies.includes_http() {
            return None;
        }
        proxies.proxy_for(&Address::of(uri)?).ok()??.authorization
    }

    async fn connect(&self, uri: &Uri) -> Result<Stream, ExchangeError> {
        let invalid = || ExchangeError::Invalid("expected an http or https URL".to_owned());
        let server = Address::of(uri).ok_or_else(invalid)?;
        let proxy = match &self.0.route {
            Route::Proxies(proxies) => proxies.proxy_for(&server)?,
            Route::Direct | Route::Resolved(_) => None,
        };
        let open = async {
            match proxy {
                Some(proxy) => Box::pin(self.open_through(proxy, &server, uri.clone())).await,
                None => self.open(&server).await,
            }
        };
        let opened = timeout(self.0.connect_timeout, Box::pin(open)).await;
        opened.map_err(|_| failed(io::ErrorKind::TimedOut))?
    }

    async fn open(&self, server: &Address) -> Result<Stream, ExchangeError> {
        let (host, port) = (server.name(), server.port);
        let addresses = match &self.0.route {
            Route::Resolved(resolve) => resolve(host.to_owned(), port).await.map_err(failed)?,
            _ => lookup_host((host, port)).await.map_err(failed)?.collect(),
        };
        let stream = connect_to_any(addresses).await.map_err(failed)?;
        stream.set_nodelay(true).map_err(failed)?;
        self.secure(Box::pin(EarlyResponseStream(stream)), server)
            .await
    }

    async fn open_through(
        &self,
        proxy: Proxy,
        server: &Address,
        uri: Uri,
    ) -> Result<Stream, ExchangeError> {
        let unusable =
            |reason| failed(format!("cannot use the proxy {} ({reason})", proxy.address));
        let stream = self.open(&proxy.address).await;
        let stream = stream.map_err(|error| unusable(error.to_string()))?;
        if !server.is_encrypted {
            return Ok(Box::pin(Forwarded::new(stream)));
        }
        let tunnel = tunnel(stream, proxy.authorization.clone(), uri).await;
        self.secure(tunnel.map_err(unusable)?, server).await
    }

    /// Performs the TLS handshake if the server requires one.
    async fn secure(&self, stream: Stream, server: &Address) -> Result<Stream, ExchangeError> {
        if !server.is_encrypted {
            return Ok(stream);
        }
        let tls = match &self.0.tls {
            Some(tls) => tls,
            None => (SYSTEM_TLS
                .get_or_try_init(async || client_config(None))
                .await)
                .map_err(|error| ExchangeError::Invalid(error.to_string()))?,
        };
        let name = ServerName::try_from(server.name().to_owned());
        let name = name.map_err(|error| ExchangeError::Tls(error.to_string()))?;
        match TlsConnector::from(Arc::clone(tls))
            .connect(name, stream)
            .await
        {
            Ok(stream) => Ok(Box::pin(stream)),
            Err(error) => Err(ExchangeError::Tls(error.to_string())),
        }
    }
}

/// Asks the proxy at the other end of `stream` for a tunnel to `server`.
fn tunnel(
    stream: Stream,
    authorization: Option<HeaderValue>,
    server: Uri,
) -> BoxFuture<'static, Result<Stream, String>> {
    let mut stream = Some(TokioIo::new(stream));
    let connected = service_fn(move |_: Uri| ready(stream.take().ok_or("no connection")));
    // The stream is already connected, so the proxy's URI is not used.
    let mut tunnel = Tunnel::new(Uri::default(), connected);
    if let Some(value) = authorization {
        tunnel = tunnel.with_auth(value);
    }
    let opened = tunnel.call(server).map_ok(TokioIo::into_inner);
    // The tunnel's error type is private, and its messages mean little to a user.
    Box::pin(opened.map_err(|error| match root_cause(&error) {
        cause if cause.ends_with("unsuccessful") => {
            "it refused to connect to the server; if no proxy is needed, add the host to NO_PROXY".to_owned()
        }
        cause if cause.ends_with("authorization required") => format!(
            "{cause}; check the user and the password in HTTPS_PROXY, where @ is written as %40"
        ),
        cause => cause,
    }))
}

fn failed(reason: impl ToString) -> ExchangeError {
    ExchangeError::Connect(reason.to_string())
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Stream>;
    type Error = ExchangeError;
    type Future = BoxFuture<'static, Result<Self::Response, ExchangeError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), ExchangeError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move { connector.connect(&uri).await.map(TokioIo::new) })
    }
}
