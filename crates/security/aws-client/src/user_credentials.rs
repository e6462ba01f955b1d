//! Resolves the AWS credentials and region for CLI commands.
//!
//! They are read from the environment and from the selected profile, which may use
//! `credential_process`, `role_arn` or single sign-on.
//! Instance and container metadata are never used. Roles are
//! always assumed through a Squorum endpoint, never through AWS.

use std::error::Error;
use std::time::Duration;

use aws_config::Region;
use aws_config::credential_process::CredentialProcessProvider;
use aws_config::environment::{
    EnvironmentVariableCredentialsProvider, EnvironmentVariableRegionProvider,
};
use aws_config::meta::region::ProvideRegion;
use aws_config::profile::{ProfileFileCredentialsProvider, ProfileFileRegionProvider};
use aws_config::provider_config::ProviderConfig;
use aws_config::retry::RetryConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use squorum_outbound::Address;
use thiserror::Error;

use crate::profiles::{Profiles, variable};
use crate::{Transport, root_cause};

/// The timeout for loading credentials. It allows time for a `credential_process` that prompts the
/// user to unlock a password manager.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Error)]
#[error("cannot load the credentials of the profile {profile}: {reason}")]
pub struct ProfileCredentialsError {
    profile: String,
    reason: String,
}

/// Returns the credentials in `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`.
pub async fn environment_credentials() -> Option<Credentials> {
    let provider = EnvironmentVariableCredentialsProvider::new();
    provider.provide_credentials().await.ok()
}

/// Returns the region from the environment, or else from the selected profile.
pub async fn user_region(profiles: Option<&Profiles>) -> Option<String> {
    let from_environment = EnvironmentVariableRegionProvider::new().region().await;
    let from_environment = from_environment.map(|region| region.to_string());
    // Treat an empty `AWS_REGION` as unset, which `aws-config` does not do for us.
    let from_environment = from_environment.filter(|region| !region.is_empty());
    if let Some(region) = from_environment.or_else(|| variable("AWS_DEFAULT_REGION")) {
        return Some(region);
    }
    let profiles = profiles?;
    let provider = ProfileFileRegionProvider::builder()
        .profile_files(profiles.sdk_files())
        .profile_name(profiles.sdk_name())
        .build();
    let region = ProvideRegion::region(&provider).await;
    region.map(|region| region.to_string())
}

/// Returns the credentials of the selected profile, or `None` if the profile has no credentials.
///
/// If the profile specifies a role, the `AssumeRole` request is sent to `sts` using `transport`.
pub async fn profile_credentials(
    mut profiles: Profiles,
    region: &str,
    sts: &Address,
    transport: Transport,
) -> Result<Option<Credentials>, ProfileCredentialsError> {
    // Setting the endpoint is not enough, because environment variables can override it. Below,
    // we also restrict the transport so that it can only connect to this address.
    profiles.set_sts_endpoint(sts.to_string());
    let config = provider_config(region, sts, transport);
    let provider = ProfileFileCredentialsProvider::builder()
        .configure(&config)
        .profile_files(profiles.sdk_files())
        .profile_name(profiles.sdk_name())
        .with_custom_provider("Ec2InstanceMetadata", NoMetadata)
        .with_custom_provider("EcsContainer", NoMetadata)
        .build();
    match provide(&provider).await {
        Ok(credentials) => Ok(Some(credentials)),
        Err(error @ CredentialsError::CredentialsNotLoaded(_)) if error.source().is_none() => {
            Ok(None)
        }
        Err(error) => {
            let role = profiles.get("role_arn");
            let step = role.map(|role| format!("cannot assume {role} at {sts}: "));
            Err(ProfileCredentialsError {
                profile: profiles.selected().to_owned(),
                reason: step.unwrap_or_default() + &root_cause(&error),
            })
        }
    }
}

/// Runs the `credential_process` of a profile.
pub async fn process_credentials(
    profile: &str,
    command: &str,
) -> Result<Credentials, ProfileCredentialsError> {
    let provider = CredentialProcessProvider::new(command.replace('\n', " "));
    let credentials = provide(&provider).await;
    credentials.map_err(|error| ProfileCredentialsError {
        profile: profile.to_owned(),
        reason: root_cause(&error),
    })
}

/// Returns the configuration for a provider that can connect only to `sts`.
pub(crate) fn provider_config(region: &str, sts: &Address, transport: Transport) -> ProviderConfig {
    ProviderConfig::without_region()
        .with_region(Some(Region::new(region.to_owned())))
        .with_use_fips(Some(false))
        .with_use_dual_stack(Some(false))
        .with_retry_config(RetryConfig::disabled())
        .with_http_client(transport.only_to(sts.clone()))
}

pub(crate) async fn provide(
    provider: &impl ProvideCredentials,
) -> Result<Credentials, CredentialsError> {
    let provided = tokio::time::timeout(TIMEOUT, provider.provide_credentials()).await;
    provided.unwrap_or_else(|_| Err(CredentialsError::provider_timed_out(TIMEOUT)))
}

/// A credential provider that always fails. It replaces the `credential_source` providers that
/// would query a metadata service.
#[derive(Debug)]
struct NoMetadata;

impl ProvideCredentials for NoMetadata {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        let reason =
            "Squorum's commands do not use instance or container metadata to obtain credentials";
        future::ProvideCredentials::ready(Err(CredentialsError::invalid_configuration(reason)))
    }
}
