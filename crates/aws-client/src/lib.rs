//! Connects the AWS SDK for Rust to Squorum's HTTP client and TLS configuration.
//!
//! The SDK supplies credentials, profiles, regions, signing and retries. Its requests use the same
//! transport as Squorum's own, so certificates are verified in the same way everywhere.

mod transport;

use aws_config::{BehaviorVersion, ConfigLoader};

pub use self::transport::Transport;

/// Returns a loader of the standard AWS configuration whose credential providers use `transport`.
///
/// Unless the caller overrides them, the credential and region chains end with instance metadata.
pub fn config_loader(transport: Transport) -> ConfigLoader {
    aws_config::defaults(BehaviorVersion::latest()).http_client(transport)
}
