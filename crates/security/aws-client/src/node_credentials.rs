//! Loads the AWS credentials with which a node signs its calls to Lambda, and a backup its calls to S3.
//!
//! The SDK's cache decides when to refresh them, and keeps valid ones if a refresh fails.

use std::time::Duration;

use aws_config::Region;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use aws_runtime::static_stability::StaticStabilityCache;
use aws_smithy_async::rt::sleep::default_async_sleep;
use aws_smithy_async::time::SystemTimeSource;
use aws_smithy_runtime::client::auth::no_auth::{NO_AUTH_SCHEME_ID, NoAuthScheme};
use aws_smithy_runtime::client::orchestrator::endpoints::StaticUriEndpointResolver;
use aws_smithy_runtime::client::retries::strategy::NeverRetryStrategy;
use aws_smithy_runtime_api::box_error::BoxError;
use aws_smithy_runtime_api::client::auth::static_resolver::StaticAuthSchemeOptionResolver;
use aws_smithy_runtime_api::client::identity::{
    ResolveCachedIdentity, SharedIdentityCache, SharedIdentityResolver,
};
use aws_smithy_runtime_api::client::runtime_components::RuntimeComponents;
use aws_smithy_types::config_bag::ConfigBag;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use crate::{Transport, config_loader, root_cause};

/// Minimum time for which a cache is used, even if a service rejects its credentials.
const AGE_MIN: Duration = Duration::from_secs(1);
const LOAD_TIMEOUT: Duration = Duration::from_secs(30);

/// The credentials from the standard AWS provider chain.
#[derive(Debug)]
pub struct NodeCredentials {
    chain: SharedIdentityResolver,
    cache: Mutex<(SharedIdentityCache, Instant)>,
}

impl NodeCredentials {
    /// The providers use `transport`, and reach STS in `region` if they have to assume a role.
    pub fn new(transport: Transport, region: &str) -> NodeCredentials {
        let region = Region::new(region.to_owned());
        let chain = SharedCredentialsProvider::new(FreshChain { transport, region });
        NodeCredentials {
            chain: SharedIdentityResolver::new(chain),
            cache: Mutex::new(empty_cache()),
        }
    }

    /// Returns the credentials, or a description of why they cannot be loaded. A load that takes
    /// longer than `wait` continues in the background, and a later call gets its result.
    pub fn get(&self, wait: Duration) -> BoxFuture<'static, Result<Credentials, String>> {
        let load = resolve(self.cache.lock().0.clone(), self.chain.clone());
        Box::pin(async move {
            match timeout(wait, tokio::spawn(timeout(LOAD_TIMEOUT, load))).await {
                Ok(Ok(Ok(loaded))) => loaded.map_err(|error| root_cause(&*error)),
                _ => Err("the provider has not responded yet".to_owned()),
            }
        })
    }

    /// Causes the credentials to be loaded again. Call this when a service has rejected them.
    pub fn expire(&self) {
        // The cache can be told of a rejection, but may then back off for minutes.
        let mut cache = self.cache.lock();
        if cache.1.elapsed() >= AGE_MIN {
            *cache = empty_cache();
        }
    }
}

fn empty_cache() -> (SharedIdentityCache, Instant) {
    (StaticStabilityCache::builder().build(), Instant::now())
}

async fn resolve(
    cache: SharedIdentityCache,
    chain: SharedIdentityResolver,
) -> Result<Credentials, BoxError> {
    // The cache expects to be part of a client, but uses only the clock and the timer.
    let client = RuntimeComponents::builder("credentials")
        .with_time_source(Some(SystemTimeSource::new()))
        .with_sleep_impl(default_async_sleep())
        .with_identity_cache(Some(cache.clone()))
        .with_identity_resolver(NO_AUTH_SCHEME_ID, chain.clone())
        .with_auth_scheme(NoAuthScheme::new())
        .with_auth_scheme_option_resolver(Some(StaticAuthSchemeOptionResolver::new(Vec::new())))
        .with_endpoint_resolver(Some(StaticUriEndpointResolver::uri("")))
        .with_retry_strategy(Some(NeverRetryStrategy::new()))
        .build()?;
    let config = ConfigBag::base();
    let identity = cache
        .resolve_cached_identity(chain, &client, &config)
        .await?;
    Ok(identity
        .data()
        .cloned()
        .ok_or("the provider returned no credentials")?)
}

/// Builds the chain anew for each load. The SDK would never read a credentials file again, although
/// an agent may have rewritten it.
#[derive(Debug)]
struct FreshChain {
    transport: Transport,
    region: Region,
}

impl ProvideCredentials for FreshChain {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            let loader = config_loader(self.transport.clone()).region(self.region.clone());
            let chain = loader.load().await.credentials_provider();
            let chain = chain.ok_or_else(CredentialsError::not_loaded_no_source)?;
            chain.provide_credentials().await
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::SystemTime;

    use aws_credential_types::credential_fn::provide_credentials_fn;

    use super::*;

    #[tokio::test]
    async fn valid_credentials_outlast_a_failed_refresh_unless_they_were_rejected() {
        static LOADS: AtomicUsize = AtomicUsize::new(0);
        let provider = provide_credentials_fn(|| async {
            let soon = SystemTime::now() + Duration::from_secs(9);
            match LOADS.fetch_add(1, Ordering::Relaxed) {
                0 => Ok(Credentials::new("id", "secret", None, Some(soon), "test")),
                _ => Err(CredentialsError::provider_error("STS is down")),
            }
        });
        let credentials = NodeCredentials {
            chain: SharedIdentityResolver::new(SharedCredentialsProvider::new(provider)),
            cache: Mutex::new((empty_cache().0, Instant::now() - AGE_MIN)),
        };
        let first = credentials.get(LOAD_TIMEOUT).await;
        assert!(first.is_ok());
        assert_eq!(credentials.get(LOAD_TIMEOUT).await, first);
        assert_eq!(LOADS.load(Ordering::Relaxed), 2);
        credentials.expire();
        let failure = Err("STS is down".to_owned());
        assert_eq!(credentials.get(LOAD_TIMEOUT).await, failure);
    }
}
