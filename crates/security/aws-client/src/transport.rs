//! Lets the AWS SDK use Squorum's HTTP client.

use std::error::Error;
use std::time::Duration;

use aws_smithy_runtime_api::client::http::{
    HttpClient as SdkHttpClient, HttpConnector, HttpConnectorFuture, HttpConnectorSettings,
    SharedHttpConnector,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_runtime_api::client::runtime_components::RuntimeComponents;
use aws_smithy_types::body::SdkBody;
use bytes::Bytes;
use http::header::{AUTHORIZATION, HOST};
use http::{Method, Request};
use squorum_outbound::{Address, ExchangeError, HttpClient};
use tokio::time::timeout;

use crate::variable;

type BoxError = Box<dyn Error + Send + Sync>;

/// The domains of the partitions of AWS that have IAM Identity Center.
const AWS_DOMAINS: [&str; 4] = [
    ".amazonaws.com",
    ".amazonaws.com.cn",
    ".amazonaws.eu",
    ".api.aws",
];

#[derive(Clone, Debug)]
pub struct Transport {
    client: HttpClient,
    /// If set, all requests except those for single sign-on go to this address.
    destination: Option<Address>,
    response_bytes_max: usize,
    /// The timeout of an exchange, unless the SDK specifies a read timeout.
    timeout: Duration,
}

impl From<HttpClient> for Transport {
    fn from(client: HttpClient) -> Transport {
        Transport {
            client,
            destination: None,
            response_bytes_max: 256 * 1024,
            timeout: Duration::from_secs(10),
        }
    }
}

impl Transport {
    pub fn with_response_bytes_max(mut self, bytes: usize) -> Transport {
        self.response_bytes_max = bytes;
        self
    }

    pub(crate) fn only_to(mut self, destination: Address) -> Transport {
        self.destination = Some(destination);
        self
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, ConnectorError> {
        let request = self.prepare(request).map_err(ConnectorError::user)?;
        let response = self.client.exchange(request, self.response_bytes_max);
        let response = timeout(self.timeout, response).await;
        match response.map_err(|elapsed| ConnectorError::timeout(elapsed.into()))? {
            Ok(response) => HttpResponse::try_from(response.map(SdkBody::from))
                .map_err(|error| ConnectorError::other(error.into(), None)),
            Err(error @ ExchangeError::Invalid(_)) => Err(ConnectorError::user(error.into())),
            Err(error) => Err(ConnectorError::io(error.into())),
        }
    }

    fn prepare(&self, request: HttpRequest) -> Result<Request<Bytes>, BoxError> {
        let (head, body) = request.try_into_http1x()?.into_parts();
        let body = body.bytes().ok_or("streaming bodies are not supported")?;
        let mut request = Request::from_parts(head, Bytes::copy_from_slice(body));
        let server =
            Address::of(request.uri()).ok_or("the URL must start with http:// or https://")?;
        if let Some(own_variable) = sign_on_variable(&request) {
            if self.destination.as_ref().is_some_and(|it| !is_aws(it)) {
                return Err("single sign-on is used only for requests to AWS".into());
            }
            // `AWS_ENDPOINT_URL` usually names a Squorum cluster, but the SDK applies it everywhere.
            if !is_aws(&server) && variable(own_variable).is_none() {
                return Err(format!(
                    "refusing to send the single sign-on token to {server}; unset AWS_ENDPOINT_URL \
                     and the profile's endpoint_url, or set {own_variable}"
                )
                .into());
            }
        } else if let Some(destination) = self.destination.as_ref().filter(|it| **it != server) {
            // A signature covers the original host.
            if request.headers().contains_key(AUTHORIZATION) {
                let host = server.host_header().try_into()?;
                request.headers_mut().entry(HOST).or_insert(host);
            }
            *request.uri_mut() = destination.locate(request.uri())?;
        }
        Ok(request)
    }
}

fn is_aws(server: &Address) -> bool {
    AWS_DOMAINS.iter().any(|it| server.host.ends_with(it))
}

/// If a request carries a token of IAM Identity Center, returns the variable for its endpoint.
fn sign_on_variable(request: &Request<Bytes>) -> Option<&'static str> {
    if request.headers().contains_key("x-amz-sso_bearer_token") {
        return Some("AWS_ENDPOINT_URL_SSO");
    }
    let is_refresh = request.method() == Method::POST
        && request.uri().path().ends_with("/token")
        && !request.headers().contains_key(AUTHORIZATION);
    is_refresh.then_some("AWS_ENDPOINT_URL_SSO_OIDC")
}

impl SdkHttpClient for Transport {
    fn http_connector(
        &self,
        settings: &HttpConnectorSettings,
        _components: &RuntimeComponents,
    ) -> SharedHttpConnector {
        let connect = settings.connect_timeout().unwrap_or_default();
        let timeout = settings.read_timeout().map(|read| connect + read);
        SharedHttpConnector::new(Transport {
            timeout: timeout.unwrap_or(self.timeout),
            ..self.clone()
        })
    }
}

impl HttpConnector for Transport {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let transport = self.clone();
        HttpConnectorFuture::new(async move { transport.send(request).await })
    }
}
