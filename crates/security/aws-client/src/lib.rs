//! Connects the AWS SDK for Rust to Squorum's HTTP client and TLS configuration.
//!
//! The SDK supplies credentials, profiles, regions, signing and retries. Its requests use the same
//! transport as Squorum's own, so certificates are verified in the same way everywhere.
//!
//! The node's calls to the SDK return boxed futures. The SDK's large futures are therefore compiled in
//! this crate, which does not need to be optimized, instead of in each caller.

mod causes;
mod ini;
pub mod kms;
mod node_credentials;
mod profiles;
mod transport;
mod user_credentials;
mod web_identity;

use aws_config::{BehaviorVersion, ConfigLoader};

pub use self::causes::root_cause;
pub use self::ini::{IniError, Section, parse_ini};
pub use self::node_credentials::NodeCredentials;
pub use self::profiles::{Profiles, ProfilesError, expand_home, variable};
pub use self::transport::Transport;
pub use self::user_credentials::{
    ProfileCredentialsError, environment_credentials, process_credentials, profile_credentials,
    user_region,
};
pub use self::web_identity::{WebIdentityError, web_identity_credentials};

/// Returns a loader for the standard AWS configuration, with credential providers that use
/// `transport`.
///
/// Unless the caller overrides them, the credential and region chains fall back to the instance
/// metadata service.
pub(crate) fn config_loader(transport: Transport) -> ConfigLoader {
    let loader = aws_config::defaults(BehaviorVersion::latest()).http_client(transport);
    match Profiles::load() {
        Ok(profiles) => {
            (loader.profile_files(profiles.sdk_files())).profile_name(profiles.sdk_name())
        }
        // The credentials may come from elsewhere. Otherwise, the SDK reports the error itself.
        Err(_) => loader,
    }
}
