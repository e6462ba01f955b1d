//! Loads the AWS credentials with which a node signs its calls to Lambda, and a backup its calls to S3.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aws_config::Region;
use aws_credential_types::Credentials;
use aws_credential_types::provider::ProvideCredentials;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use crate::{Profiles, Transport, config_loader, root_cause};

/// Credentials are loaded again after this time, because an agent may have rewritten their file.
const AGE_MAX: Duration = Duration::from_secs(15 * 60);
/// Minimum time between two loads.
const AGE_MIN: Duration = Duration::from_secs(1);
/// Temporary credentials are loaded again when they have less than this much time left.
const EXPIRY_MARGIN: Duration = Duration::from_secs(60);
/// Maximum time that a caller waits. It is short because messages are hidden in the meantime. A
/// slower load continues in the background, and a later call gets its result.
const WAIT_MAX: Duration = Duration::from_secs(1);
const LOAD_TIMEOUT: Duration = Duration::from_secs(30);

/// A cache of the credentials from the standard AWS provider chain.
#[derive(Debug, Default)]
pub struct NodeCredentials {
    transport: Transport,
    cached: Arc<Mutex<Option<Loaded>>>,
    /// Held during a load, so that concurrent callers share it.
    loading: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Clone, Debug)]
struct Loaded {
    result: Result<Credentials, String>,
    loaded_at: Instant,
    is_expired: bool,
}

impl NodeCredentials {
    /// Returns an empty cache whose providers use `transport`.
    pub fn new(transport: Transport) -> NodeCredentials {
        NodeCredentials {
            transport,
            ..NodeCredentials::default()
        }
    }

    /// Returns the credentials, or a description of why they cannot be loaded. `region` is used to
    /// reach STS if a role has to be assumed.
    pub fn get<'a>(&'a self, region: &'a str) -> BoxFuture<'a, Result<Credentials, String>> {
        Box::pin(self.cached_or_loaded(region))
    }

    async fn cached_or_loaded(&self, region: &str) -> Result<Credentials, String> {
        let loaded = timeout(WAIT_MAX, async {
            let guard = Arc::clone(&self.loading).lock_owned().await;
            if let Some(loaded) = self.cached.lock().clone().filter(Loaded::is_usable) {
                return loaded.result;
            }
            let (cached, region) = (Arc::clone(&self.cached), Region::new(region.to_owned()));
            let transport = self.transport.clone();
            let task = tokio::spawn(async move {
                let result = timeout(LOAD_TIMEOUT, Box::pin(load(region, transport))).await;
                let result = result.unwrap_or_else(|_| Err("the provider timed out".to_owned()));
                *cached.lock() = Some(Loaded {
                    result: result.clone(),
                    loaded_at: Instant::now(),
                    is_expired: false,
                });
                drop(guard);
                result
            });
            task.await.map_err(|error| error.to_string())?
        });
        let loaded = loaded.await;
        loaded.unwrap_or_else(|_| Err("the provider has not responded yet".to_owned()))
    }

    /// Causes the credentials to be loaded again. Call this when a service has rejected them.
    pub fn expire(&self) {
        if let Some(loaded) = &mut *self.cached.lock() {
            loaded.is_expired = true;
        }
    }
}

impl Loaded {
    fn is_usable(&self) -> bool {
        let soon = SystemTime::now() + EXPIRY_MARGIN;
        let is_valid = |it: &Credentials| it.expiry().is_none_or(|expiry| expiry > soon);
        let is_valid = !self.is_expired && self.result.as_ref().is_ok_and(is_valid);
        self.loaded_at.elapsed() < if is_valid { AGE_MAX } else { AGE_MIN }
    }
}

async fn load(region: Region, transport: Transport) -> Result<Credentials, String> {
    let mut loader = config_loader(transport).region(region);
    // If the profiles cannot be read, the SDK reports the error in case it needs them.
    if let Ok(profiles) = Profiles::load() {
        loader = loader.profile_files(profiles.sdk_files());
        loader = loader.profile_name(profiles.sdk_name());
    }
    let provider = loader.load().await.credentials_provider();
    let provider = provider.ok_or("no credential provider is configured")?;
    let credentials = provider.provide_credentials().await;
    credentials.map_err(|error| root_cause(&error))
}
