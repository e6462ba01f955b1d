//! Configures the SDK's client, and sends requests with it.

use std::error::Error;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::config::retry::{RetryConfig, RetryPartition, TokenBucket};
use aws_sdk_s3::config::timeout::TimeoutConfig;
use aws_sdk_s3::config::{
    BehaviorVersion, Builder, IdentityCache, Region, RequestChecksumCalculation,
    ResponseChecksumValidation, StalledStreamProtectionConfig,
};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use squorum_client::Address;

use super::compatibility::Subject;
use super::credentials::Provider;
use super::failure::explain;
use super::retry::Classifier;
use super::{AddressingStyle, S3Options};
use crate::store::StoreError;

const BACKOFF_INITIAL: Duration = Duration::from_millis(100);
/// The time limit of [`Classifier`] normally ends the retries long before this.
const ATTEMPTS_MAX: u32 = 200;
/// Maximum size of a response. The largest objects are the manifests of very large backups.
const RESPONSE_BYTES_MAX: usize = squorum_backup::manifest::BYTES_MAX;

#[derive(Clone, Copy, Debug)]
pub(super) struct Timeouts {
    attempt: Duration,
    /// Maximum pause between two attempts, even if the service asks for more.
    backoff_max: Duration,
}

impl Timeouts {
    pub(super) const NORMAL: Timeouts = Timeouts {
        attempt: Duration::from_secs(60),
        backoff_max: Duration::from_secs(30),
    };
    pub(super) const SHORT: Timeouts = Timeouts {
        attempt: Duration::from_secs(10),
        backoff_max: Duration::from_secs(2),
    };
}

#[derive(Debug)]
pub(super) struct Connection {
    pub(super) client: Client,
    credentials: Provider,
    /// The name of the service in error messages.
    service: String,
    /// Whether any request has succeeded.
    is_proven: AtomicBool,
}

impl Connection {
    /// The client ignores the SDK's settings in the environment and in profiles, because they may be
    /// meant for the cluster.
    pub(super) fn new(options: &S3Options) -> Result<Connection, String> {
        let endpoint = options.endpoint.as_deref();
        let endpoint = endpoint.map(|it| check_endpoint(it, options.addressing_style));
        let endpoint = endpoint.transpose()?;
        let credentials = Provider::new(options);
        let transport = super::options::transport(options.tls.clone());
        // The default quota would end the retries of a long backup that is throttled throughout.
        let partition = RetryPartition::custom("backup").token_bucket(TokenBucket::unlimited());
        let mut config = Builder::new()
            .behavior_version(BehaviorVersion::latest())
            .http_client(transport.with_response_bytes_max(RESPONSE_BYTES_MAX))
            .region(Region::new(options.region.clone()))
            .force_path_style(options.addressing_style == AddressingStyle::Path)
            .credentials_provider(credentials.clone())
            .identity_cache(IdentityCache::no_cache())
            // Several services reject the SDK's default checksums.
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
            .response_checksum_validation(ResponseChecksumValidation::WhenRequired)
            // The transport transfers whole bodies within the timeout of an attempt.
            .stalled_stream_protection(StalledStreamProtectionConfig::disabled())
            .retry_partition(partition.build());
        config.set_endpoint_url(endpoint.clone());
        Ok(Connection {
            client: Client::from_conf(config.build()),
            credentials,
            service: endpoint.unwrap_or_else(|| format!("Amazon S3 in {}", options.region)),
            is_proven: AtomicBool::new(false),
        })
    }

    /// Calls `send` with the settings for one request, which must be idempotent.
    pub(super) async fn send<T, E, F>(
        &self,
        subject: Subject,
        timeouts: Timeouts,
        send: impl FnOnce(Builder) -> F,
    ) -> Result<T, StoreError>
    where
        E: ProvideErrorMetadata + Error + Send + Sync + 'static,
        F: Future<Output = Result<T, SdkError<E>>>,
    {
        let response = Box::pin(send(self.settings::<E>(subject, timeouts)));
        let output = response.await.map_err(|it| explain(&it, &self.service))?;
        self.is_proven.store(true, Ordering::Relaxed);
        Ok(output)
    }

    fn settings<E>(&self, subject: Subject, timeouts: Timeouts) -> Builder
    where
        E: ProvideErrorMetadata + Error + Send + Sync + 'static,
    {
        let retries = RetryConfig::standard()
            .with_max_attempts(ATTEMPTS_MAX)
            .with_initial_backoff(BACKOFF_INITIAL)
            .with_max_backoff(timeouts.backoff_max);
        // The transport applies the read timeout to the whole exchange.
        let timeout = TimeoutConfig::builder()
            .disable_connect_timeout()
            .read_timeout(timeouts.attempt);
        let is_proven = self.is_proven.load(Ordering::Relaxed);
        Builder::new()
            .retry_config(retries)
            .timeout_config(timeout.build())
            .retry_classifier(Classifier::<E>::new(self.credentials.clone(), is_proven))
            .interceptor(subject)
    }
}

/// Returns the endpoint with a final slash, because the SDK appends the bucket directly to its path.
fn check_endpoint(endpoint: &str, style: AddressingStyle) -> Result<String, String> {
    let path_start = endpoint.match_indices('/').nth(2).map(|(index, _)| index);
    let (origin, path) = endpoint.split_at(path_start.unwrap_or(endpoint.len()));
    let Some(address) = Address::parse(origin, |_| 0).filter(|_| !path.contains(['?', '#', ' ']))
    else {
        return Err(format!(
            "the S3 endpoint {endpoint} is not a URL such as https://s3.example.com"
        ));
    };
    if style == AddressingStyle::Virtual && address.name().parse::<IpAddr>().is_ok() {
        return Err(format!(
            "--s3-addressing-style virtual needs a host name, but the endpoint {endpoint} has an IP \
             address"
        ));
    }
    Ok(format!("{}/", endpoint.trim_end_matches('/')))
}

#[cfg(test)]
mod tests {
    use super::AddressingStyle::{Path, Virtual};
    use super::*;

    #[test]
    fn an_endpoint_is_a_url_that_may_have_a_path() {
        for (endpoint, style) in [
            ("https://s3.test:443/", Path),
            ("http://[::1]:9000/v1/s3/", Path),
            ("https://s3.test/v1", Virtual),
        ] {
            assert!(check_endpoint(endpoint, style).is_ok(), "{endpoint}");
        }
        for endpoint in ["s3.test", "https://s3.test/?a", "http://127.0.0.1"] {
            assert!(check_endpoint(endpoint, Virtual).is_err(), "{endpoint}");
        }
    }
}
