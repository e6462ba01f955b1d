use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::RwLock;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{ServerConfig, crypto};
use time::OffsetDateTime;

use crate::{CertificateError, Pair, PairFiles, provider};

/// The certificate that a listener presents to clients. It can be replaced at runtime with
/// [`reload`](Self::reload).
#[derive(Debug)]
pub struct ServedCertificate {
    files: PairFiles,
    // The lock is held only to clone or replace the value.
    pair: RwLock<Pair>,
    failed_reloads: AtomicU64,
}

impl ServedCertificate {
    pub fn open(files: PairFiles) -> Result<Arc<ServedCertificate>, CertificateError> {
        let pair = files.read(OffsetDateTime::now_utc())?;
        Ok(Arc::new(ServedCertificate {
            files,
            pair: RwLock::new(pair),
            failed_reloads: AtomicU64::new(0),
        }))
    }

    pub fn expires_at(&self) -> OffsetDateTime {
        self.pair.read().expires_at
    }

    /// Returns the number of seconds until the certificate expires.
    pub fn seconds_left(&self) -> i64 {
        (self.expires_at() - OffsetDateTime::now_utc()).whole_seconds()
    }

    /// Returns the number of times that reloading the files has failed.
    pub fn failed_reloads(&self) -> u64 {
        self.failed_reloads.load(Ordering::Relaxed)
    }

    pub fn record_failed_reload(&self) {
        self.failed_reloads.fetch_add(1, Ordering::Relaxed);
    }

    /// Reloads the files. On failure, the previous certificate stays in use.
    pub fn reload(&self) -> Result<(), CertificateError> {
        let pair = self.files.read(OffsetDateTime::now_utc())?;
        let expires_at = pair.expires_at;
        *self.pair.write() = pair;
        tracing::info!(%expires_at, "reloaded the TLS certificate");
        Ok(())
    }
}

impl ResolvesServerCert for ServedCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.pair.read().key))
    }
}

/// Returns the configuration for a listener that serves HTTP/1.1 over TLS 1.2 and 1.3.
pub fn server_config(
    certificate: Arc<ServedCertificate>,
) -> Result<Arc<ServerConfig>, rustls::Error> {
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(certificate);
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    // Enable session tickets, so that returning clients can skip the full handshake without relying
    // on a server-side session cache.
    config.ticketer = crypto::aws_lc_rs::Ticketer::new()?;
    Ok(Arc::new(config))
}
