use std::path::PathBuf;
use std::sync::Arc;

use rustls::sign::CertifiedKey;
use rustls::{Error, InconsistentKeys};
use time::OffsetDateTime;
use x509_parser::prelude::{FromDer, X509Certificate, X509Version};

use crate::files::{invalid, read_certificates, read_key};
use crate::{CertificateError, provider};

/// The paths of a certificate file and its private key. The certificate file also contains any
/// intermediate certificates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PairFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

/// A validated certificate chain and its private key.
#[derive(Clone, Debug)]
pub struct Pair {
    pub(crate) key: Arc<CertifiedKey>,
    pub expires_at: OffsetDateTime,
}

impl PairFiles {
    /// Reads both files. Fails if the key does not match the certificate or if the certificate is
    /// not valid at `now`.
    pub fn read(&self, now: OffsetDateTime) -> Result<Pair, CertificateError> {
        let (path, what) = (&self.certificate, "certificate");
        let certificates = read_certificates(path)?;
        let (_, leaf) = X509Certificate::from_der(&certificates[0])
            .map_err(|error| invalid(path, what, &error))?;
        if leaf.version() != X509Version::V3 {
            return Err(CertificateError::Version {
                path: path.clone(),
                version: leaf.version().0.saturating_add(1),
            });
        }
        let (not_before, not_after) = (leaf.validity().not_before, leaf.validity().not_after);
        let (valid_from, expires_at) = (not_before.to_datetime(), not_after.to_datetime());
        if now < valid_from {
            return Err(CertificateError::NotYetValid {
                path: path.clone(),
                not_before: not_before.to_string(),
            });
        }
        if now > expires_at {
            return Err(CertificateError::Expired {
                path: path.clone(),
                not_after: not_after.to_string(),
            });
        }
        let key = read_key(&self.key)?;
        let key = CertifiedKey::from_der(certificates, key, &provider());
        let key = key.map_err(|error| match error {
            Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => CertificateError::Mismatch {
                certificate: path.clone(),
                key: self.key.clone(),
            },
            Error::InvalidCertificate(error) => invalid(path, what, &error),
            _ => CertificateError::UnsupportedKey(self.key.clone()),
        })?;
        Ok(Pair {
            key: Arc::new(key),
            expires_at,
        })
    }
}
