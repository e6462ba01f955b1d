//! TLS configuration for servers, clients and peer connections, and a simple CA for clusters that
//! do not have their own.
//!
//! ```text
//!   certificate and key ──► Pair (validated) ──► ServedCertificate: reloaded when the files change
//!                                                  │
//!   ca.pem ──► client_config                       └──► server_config
//!     ▲
//!     ├── CertificateAuthority: used by `squorum certificates`
//!     ▼
//!   node.pem, node-key.pem ──► NodeIdentity: mutual TLS between nodes
//!                                ▲
//!   cluster secret ──► ClusterSecrets: derives a CA and a certificate in memory
//! ```

mod ca;
mod client;
mod cluster_secret;
mod error;
mod files;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod node_certificates;
mod node_identity;
mod pair;
mod pem;
mod served;
mod server_verifier;

pub use self::ca::{CaError, CertificateAuthority, IssuedCertificate};
pub use self::client::client_config;
pub use self::cluster_secret::{ClusterSecretError, ClusterSecrets};
pub use self::error::CertificateError;
pub use self::node_identity::NodeIdentity;
pub use self::pair::{Pair, PairFiles};
pub use self::served::{ServedCertificate, server_config};
pub use rustls::ClientConfig;

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// Returns the crypto provider. All TLS configurations use the same provider, so that only one has
/// to be compiled in.
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}
