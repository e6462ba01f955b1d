//! The HTTP client that the AWS SDK uses.

use std::error::Error;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::http_client::{Address, ExchangeError, ProxySettings, default_port, exchange};
use aws_smithy_runtime_api::client::http::{
    HttpClient, HttpConnector, HttpConnectorFuture, HttpConnectorSettings, SharedHttpConnector,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_runtime_api::client::runtime_components::RuntimeComponents;
use aws_smithy_types::body::SdkBody;
use bytes::Bytes;
use http::Response;
use http::header::{AUTHORIZATION, HOST};
use http::{HeaderValue, Request};
use squorum_tls::{CertificateError, ClientConfig, client_config};
use tokio::time::timeout;

type BoxError = Box<dyn Error + Send + Sync>;

const RESPONSE_BYTES_MAX: usize = 256 * 1024;
/// The timeout to use when the SDK does not specify a read timeout.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

/// An HTTP client for the SDK that opens a new connection for each request. By default it trusts
/// the system's CAs and uses no proxy.
#[derive(Clone, Debug, Default)]
pub struct Transport {
    /// The TLS configuration. It is loaded on first use, so that plain HTTP works on a system
    /// without CA certificates.
    tls: Arc<OnceLock<Arc<ClientConfig>>>,
    /// If set, all requests are sent to this address regardless of their URL.
    destination: Option<Address>,
    proxies: Arc<ProxySettings>,
    /// Maximum size of a response to the SDK, if it is not [`RESPONSE_BYTES_MAX`].
    response_bytes_max: Option<usize>,
}

impl Transport {
    /// Returns a transport that verifies HTTPS servers with `tls`.
    pub fn with_tls(tls: Arc<ClientConfig>) -> Transport {
        Transport {
            tls: Arc::new(OnceLock::from(tls)),
            ..Transport::default()
        }
    }

    /// Returns a transport that honors `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. It still reaches
    /// loopback addresses and metadata services directly.
    pub fn with_proxy_from_environment(mut self) -> Transport {
        self.proxies = Arc::new(ProxySettings::from_environment());
        self
    }

    pub fn with_response_bytes_max(mut self, bytes: usize) -> Transport {
        self.response_bytes_max = Some(bytes);
        self
    }

    /// Returns a transport that connects only to `destination`.
    pub(crate) fn only_to(mut self, destination: Address) -> Transport {
        self.destination = Some(destination);
        self
    }

    fn tls(&self) -> Result<Arc<ClientConfig>, CertificateError> {
        if let Some(tls) = self.tls.get() {
            return Ok(Arc::clone(tls));
        }
        let loaded = client_config(None)?;
        Ok(Arc::clone(self.tls.get_or_init(|| loaded)))
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, ConnectorError> {
        let request = buffered(request).map_err(ConnectorError::user)?;
        let bytes_max = self.response_bytes_max.unwrap_or(RESPONSE_BYTES_MAX);
        let response = self.request(request, bytes_max).await;
        let response = response.map_err(|error| match error {
            TransportError::Invalid(error) => ConnectorError::user(error),
            TransportError::Exchange(error) => ConnectorError::io(error.to_string().into()),
        })?;
        HttpResponse::try_from(response.map(SdkBody::from))
            .map_err(|error| ConnectorError::other(error.into(), None))
    }

    /// Sends a request that has an absolute URI. The caller must apply a timeout.
    pub async fn request(
        &self,
        request: Request<Bytes>,
        response_bytes_max: usize,
    ) -> Result<Response<Bytes>, TransportError> {
        let (address, mut request) = split(request).map_err(TransportError::Invalid)?;
        // A proxy may route by `Host`, so name the real destination unless the header is signed.
        if let Some(destination) = self.destination.as_ref().filter(|it| **it != address)
            && !request.headers().contains_key(AUTHORIZATION)
            && let Ok(host) = HeaderValue::try_from(destination.authority())
        {
            request.headers_mut().insert(HOST, host);
        }
        let address = self.destination.clone().unwrap_or(address);
        let proxy = self.proxies.proxy_for(&address);
        let proxy = proxy.map_err(|error| TransportError::Invalid(error.into()))?;
        let is_proxy_encrypted = proxy.as_ref().is_some_and(|it| it.address.is_encrypted);
        let is_encrypted = address.is_encrypted || is_proxy_encrypted;
        let tls = is_encrypted.then(|| self.tls()).transpose();
        let tls = tls.map_err(|error| TransportError::Invalid(error.into()))?;
        Ok(match proxy {
            Some(proxy) => {
                Box::pin(proxy.exchange(&address, tls, request, response_bytes_max)).await?
            }
            None => exchange(&address, tls, request, response_bytes_max).await?,
        })
    }
}

#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The request was not sent, because its URI, the proxy or the CA certificates are invalid.
    #[error("{0}")]
    Invalid(BoxError),
    #[error(transparent)]
    Exchange(#[from] ExchangeError),
}

fn buffered(request: HttpRequest) -> Result<Request<Bytes>, BoxError> {
    let (head, body) = request.try_into_http1x()?.into_parts();
    let body = body.bytes().ok_or("streaming bodies are not supported")?;
    Ok(Request::from_parts(head, Bytes::copy_from_slice(body)))
}

/// Extracts the server's address from a request's absolute URI, and rewrites the URI to contain
/// only the path and query.
fn split(request: Request<Bytes>) -> Result<(Address, Request<Bytes>), BoxError> {
    let (mut head, body) = request.into_parts();
    let scheme = head.uri.scheme_str().unwrap_or_default();
    let authority = head.uri.authority().ok_or("the URL has no host")?;
    let address = Address::parse(&format!("{scheme}://{authority}"), default_port)
        .ok_or("the URL must start with http:// or https://")?;
    // Leave the default port out of the `Host` header, because the SigV4 signature is computed
    // without it.
    let host = match address.port == default_port(address.is_encrypted) {
        true => address.host.clone(),
        false => address.authority(),
    };
    head.headers
        .entry(HOST)
        .or_insert(HeaderValue::from_str(&host)?);
    let target = head.uri.path_and_query();
    head.uri = target.map_or("/", |target| target.as_str()).parse()?;
    Ok((address, Request::from_parts(head, body)))
}

impl HttpClient for Transport {
    fn http_connector(
        &self,
        settings: &HttpConnectorSettings,
        _components: &RuntimeComponents,
    ) -> SharedHttpConnector {
        let connect = settings.connect_timeout().unwrap_or_default();
        let deadline = settings.read_timeout().map(|read| connect + read);
        SharedHttpConnector::new(Connector {
            transport: self.clone(),
            deadline: deadline.unwrap_or(DEFAULT_TIMEOUT),
        })
    }
}

#[derive(Clone, Debug)]
struct Connector {
    transport: Transport,
    deadline: Duration,
}

impl HttpConnector for Connector {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let connector = self.clone();
        HttpConnectorFuture::new(async move {
            timeout(connector.deadline, connector.transport.send(request))
                .await
                .map_err(|elapsed| ConnectorError::timeout(elapsed.into()))?
        })
    }
}
