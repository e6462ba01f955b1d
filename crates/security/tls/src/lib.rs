//! TLS: the certificates that ports serve, whom clients trust, and an authority for clusters that have none.
//!
//! ```text
//!   certificate and key ──► Pair: checked ──► ServedCertificate: read again when the files change
//!                                                  │
//!   ca.pem ──► client_config                       └──► server_config
//!     ▲
//!     ├── Authority: `squorum certificates`
//!     ▼
//!   node.pem, node-key.pem ──► NodeIdentity: both ends of a connection between nodes
//! ```

mod authority;
mod client;
mod error;
mod files;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod node_identity;
mod pair;
mod pem;
mod served;
mod server_verifier;

pub use self::authority::{CaError, CertificateAuthority, Issued};
pub use self::client::client_config;
pub use self::error::CertificateError;
pub use self::node_identity::NodeIdentity;
pub use self::pair::{Pair, PairFiles};
pub use self::served::{ServedCertificate, server_config};
pub use rustls::ClientConfig;

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// One for everything, so that no other has to be compiled in.
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}
