//! Creates the AWS SDK client, and recreates it when necessary to pick up new credentials.
//!
//! The SDK refreshes credentials that have an expiry time, but it only reads the shared credentials
//! file once. If an agent rewrites that file, we need a new client to see the change.

use std::time::Duration;

use aws_config::environment::EnvironmentVariableRegionProvider;
use aws_config::meta::region::RegionProviderChain;
use aws_config::retry::RetryConfig;
use aws_sdk_kms::Client;
use aws_sdk_kms::config::{Builder, Region};
use parking_lot::Mutex;
use squorum_outbound::Address;
use tokio::time::Instant;

use crate::kms::region;
use crate::{Profiles, Transport, config_loader};

/// Minimum age that the client must reach before we recreate it after a failed call.
const AGE_MIN: Duration = Duration::from_secs(1);
const AGE_MAX: Duration = Duration::from_secs(15 * 60);
/// The delay before the first retry. The SDK's default of one second would use up most of a call's
/// timeout.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
const DEFAULT_REGION: &str = "us-east-1";

#[derive(Debug)]
pub(crate) struct Connection {
    endpoint: String,
    implied_region: Option<Region>,
    transport: Transport,
    client: Mutex<Option<(Client, Instant)>>,
}

impl Connection {
    pub(crate) fn new(address: &Address, key_id: &str, transport: Transport) -> Connection {
        let region = region::implied_by(key_id, &address.host);
        Connection {
            endpoint: address.to_string(),
            implied_region: region.map(|name| Region::new(name.to_owned())),
            transport,
            client: Mutex::default(),
        }
    }

    pub(crate) async fn client(&self) -> Client {
        let cached = self.client.lock().clone();
        if let Some((client, _)) = cached.filter(|(_, built)| built.elapsed() < AGE_MAX) {
            return client;
        }
        let client = Box::pin(self.build()).await;
        *self.client.lock() = Some((client.clone(), Instant::now()));
        client
    }

    /// Discards the client so that the next call reloads the credentials. Returns `false` and keeps
    /// the client if it was built less than [`AGE_MIN`] ago.
    pub(crate) fn reset(&self) -> bool {
        let mut client = self.client.lock();
        client.take_if(|(_, built)| built.elapsed() >= AGE_MIN);
        client.is_none()
    }

    async fn build(&self) -> Client {
        let loader = config_loader(self.transport.clone());
        let profiles = Profiles::load().ok();
        let profile_region =
            profiles.and_then(|it| Some(Region::new(it.get("region")?.to_owned())));
        // Build our own region chain, because the SDK's default one would query the instance
        // metadata service.
        let region = RegionProviderChain::first_try(self.implied_region.clone())
            .or_else(EnvironmentVariableRegionProvider::new())
            .or_else(profile_region)
            .or_else(DEFAULT_REGION);
        let config = Builder::from(&loader.region(region).load().await)
            .endpoint_url(&self.endpoint)
            // Turn off FIPS and dual-stack mode, because the SDK does not allow them with an
            // explicit endpoint.
            .use_fips(false)
            .use_dual_stack(false)
            .retry_config(RetryConfig::standard().with_initial_backoff(INITIAL_BACKOFF));
        Client::from_conf(config.build())
    }
}
