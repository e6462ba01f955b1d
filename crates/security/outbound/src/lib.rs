//! The HTTP client for everything that Squorum calls: functions, subscribers, the KMS, S3, OpenID
//! Connect issuers, and the nodes that a command operates.
//!
//! It is hyper's pooled client with our own connector. It follows no redirects, and repeats a request
//! only if that was never written. The caller must apply a timeout.

mod address;
mod connector;
mod dial;
mod early_response;
mod error;
mod proxy;
mod spelling;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::PROXY_AUTHORIZATION;
use http::{Request, Response, Uri};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
pub use hyper::body::Incoming;
use hyper_util::client::legacy::Client;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use squorum_tls::ClientConfig;

pub use self::address::{Address, default_port};
use self::connector::Connector;
pub use self::connector::{Resolver, Route};
pub use self::error::ExchangeError;
use self::error::root_cause;
pub use self::proxy::ProxySettings;
pub use self::spelling::spelled_headers;

/// Time after which an unused connection is closed. Many servers close theirs after two to five
/// seconds, and a request that crosses the server's close fails.
const IDLE_TIMEOUT: Duration = Duration::from_millis(1_500);

#[derive(Clone)]
pub struct ClientSettings {
    pub route: Route,
    /// The CAs to trust, or `None` for the system's.
    pub tls: Option<Arc<ClientConfig>>,
    /// Maximum time to resolve a name, connect and complete the TLS handshake.
    pub connect_timeout: Duration,
    /// Maximum number of unused connections to one server.
    pub idle_max: usize,
}

impl Default for ClientSettings {
    /// Returns settings that honor `HTTPS_PROXY` and `NO_PROXY`.
    fn default() -> ClientSettings {
        ClientSettings {
            route: Route::Proxies(ProxySettings::for_https()),
            tls: None,
            connect_timeout: Duration::MAX,
            idle_max: 64,
        }
    }
}

/// A pool of connections. Clones share it.
#[derive(Clone)]
pub struct HttpClient {
    pool: Client<Connector, Full<Bytes>>,
    connector: Connector,
}

impl HttpClient {
    pub fn new(settings: ClientSettings) -> HttpClient {
        let connector = Connector(Arc::new(settings));
        let pool = Client::builder(TokioExecutor::new())
            .http1_title_case_headers(true)
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(connector.0.idle_max)
            .build(connector.clone());
        HttpClient { pool, connector }
    }

    /// Returns a client with the default settings that trusts the CAs in `tls`, or else the system's.
    pub fn trusting(tls: Option<Arc<ClientConfig>>) -> HttpClient {
        HttpClient::new(ClientSettings {
            tls,
            ..ClientSettings::default()
        })
    }

    /// Sends a request that has an absolute URI, and returns once the response has begun.
    pub fn send(
        &self,
        mut request: Request<Bytes>,
    ) -> BoxFuture<'_, Result<Response<Incoming>, ExchangeError>> {
        Box::pin(async move {
            if let Some(value) = self.connector.proxy_authorization(request.uri()) {
                request.headers_mut().insert(PROXY_AUTHORIZATION, value);
            }
            let response = self.pool.request(request.map(Full::new)).await;
            response.map_err(|error| ExchangeError::of(&error))
        })
    }

    /// Like [`send`](Self::send), but also reads the body, which may have at most `bytes_max` bytes.
    pub fn exchange(
        &self,
        request: Request<Bytes>,
        bytes_max: usize,
    ) -> BoxFuture<'_, Result<Response<Bytes>, ExchangeError>> {
        Box::pin(async move {
            let (head, body) = self.send(request).await?.into_parts();
            match Limited::new(body, bytes_max).collect().await {
                Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
                Err(error) if error.is::<LengthLimitError>() => {
                    Err(ExchangeError::TooLarge(bytes_max))
                }
                Err(error) => Err(ExchangeError::Incomplete(root_cause(&*error))),
            }
        })
    }

    /// Checks that the server accepts a connection and keeps it open, without sending a request.
    pub fn probe<'a>(&'a self, uri: &'a Uri) -> BoxFuture<'a, Result<(), ExchangeError>> {
        Box::pin(self.connector.probe(uri))
    }
}

impl fmt::Debug for HttpClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpClient").finish_non_exhaustive()
    }
}

impl fmt::Debug for ClientSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientSettings").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn requests_share_a_connection_and_failures_say_whether_they_were_sent() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = async {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            drop(listener);
            let ok = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";
            for response in [&ok[..], ok, b""] {
                let mut head = String::new();
                while !head.ends_with("\r\n\r\n") {
                    stream.read_line(&mut head).await.unwrap();
                }
                stream.write_all(response).await.unwrap();
            }
        };
        let client = HttpClient::trusting(None);
        let get = || client.exchange(Request::get(&url).body(Bytes::new()).unwrap(), 2);
        let requests = async {
            assert_eq!(get().await.unwrap().body(), "ok");
            assert_eq!(get().await.unwrap().body(), "ok");
            assert!(matches!(get().await, Err(ExchangeError::ConnectionLost(_))));
        };
        tokio::join!(server, requests);
        assert!(get().await.unwrap_err().is_unsent());
    }
}
