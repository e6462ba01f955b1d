//! Connects `object_store` to Squorum's HTTP client and to the standard AWS credential chain.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use http_body_util::BodyExt;
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsCredential};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use object_store::{ClientOptions, CredentialProvider, RetryConfig};
use squorum_aws_client::{NodeCredentials, Transport, TransportError};
use tokio::time::timeout;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
const RETRIES_MAX: usize = 5;
/// Maximum size of a response. The largest objects are the manifests of very large backups.
const RESPONSE_BYTES_MAX: usize = 256 << 20;
/// Number of times to ask for credentials. Each attempt waits for up to a second.
const CREDENTIAL_ATTEMPTS: usize = 10;

/// The connection settings of an S3 service.
#[derive(Clone, Debug)]
pub struct S3Options {
    /// The URL of the service, or `None` for Amazon S3.
    pub endpoint: Option<String>,
    pub region: String,
    /// The credentials to use instead of the standard AWS provider chain.
    pub keys: Option<S3Keys>,
    pub transport: Transport,
}

#[derive(Clone)]
pub struct S3Keys {
    pub access_key_id: String,
    pub secret_access_key: String,
    pub session_token: Option<String>,
}

impl fmt::Debug for S3Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("S3Keys").field(&self.access_key_id).finish()
    }
}

pub(crate) fn connect(bucket: &str, options: &S3Options) -> object_store::Result<AmazonS3> {
    let credentials = Credentials {
        options: options.clone(),
        chain: NodeCredentials::default(),
    };
    let builder = AmazonS3Builder::new()
        .with_bucket_name(bucket)
        .with_region(&options.region)
        .with_allow_http(true)
        .with_credentials(Arc::new(credentials))
        .with_http_connector(Client(options.transport.clone()))
        .with_retry(RetryConfig {
            max_retries: RETRIES_MAX,
            ..RetryConfig::default()
        });
    match &options.endpoint {
        Some(endpoint) => builder.with_endpoint(endpoint).build(),
        None => builder.build(),
    }
}

/// Reduces an error that quotes an S3 error document to the document's code and message.
pub(crate) fn summarize(error: &str) -> String {
    let element = |name: &str| {
        let (_, rest) = error.split_once(&format!("<{name}>"))?;
        Some(rest.split_once('<')?.0)
    };
    match (element("Code"), element("Message")) {
        (Some(code), Some(message)) => format!("{code}: {message}"),
        _ => error.to_owned(),
    }
}

#[derive(Debug)]
struct Credentials {
    options: S3Options,
    chain: NodeCredentials,
}

#[async_trait]
impl CredentialProvider for Credentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        if let Some(keys) = self.options.keys.clone() {
            return Ok(Arc::new(AwsCredential {
                key_id: keys.access_key_id,
                secret_key: keys.secret_access_key,
                token: keys.session_token,
            }));
        }
        let mut loaded = Err(String::new());
        for _ in 0..CREDENTIAL_ATTEMPTS {
            loaded = self.chain.get(&self.options.region).await;
            if loaded.is_ok() {
                break;
            }
        }
        let loaded = loaded.map_err(|reason| object_store::Error::Generic {
            store: "S3",
            source: format!(
                "no credentials for S3 were found ({reason}); set SQUORUM_S3_ACCESS_KEY_ID and \
                 SQUORUM_S3_SECRET_ACCESS_KEY"
            )
            .into(),
        })?;
        Ok(Arc::new(AwsCredential {
            key_id: loaded.access_key_id().to_owned(),
            secret_key: loaded.secret_access_key().to_owned(),
            token: loaded.session_token().map(str::to_owned),
        }))
    }
}

#[derive(Clone, Debug)]
struct Client(Transport);

impl HttpConnector for Client {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait]
impl HttpService for Client {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (head, body) = request.into_parts();
        let request = http::Request::from_parts(head, body.collect().await?.to_bytes());
        match timeout(REQUEST_TIMEOUT, self.0.request(request, RESPONSE_BYTES_MAX)).await {
            Ok(Ok(response)) => Ok(response.map(Into::into)),
            Ok(Err(error)) => {
                // Every request to the repository is idempotent, so any failed exchange is retried.
                let kind = match error {
                    TransportError::Invalid(_) => HttpErrorKind::InvalidRequest,
                    TransportError::Exchange(_) => HttpErrorKind::Request,
                };
                Err(HttpError::new_boxed(kind, error.to_string().into()))
            }
            Err(elapsed) => Err(HttpError::new(HttpErrorKind::Timeout, elapsed)),
        }
    }
}
