use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// Why certificates are of no use.
#[derive(Debug, Error)]
pub enum CertificateError {
    #[error("cannot read {}: {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("{} has no {what} in PEM", path.display())]
    Missing { path: PathBuf, what: &'static str },
    #[error("{} has a {what} that cannot be read: {reason}", path.display())]
    Damaged {
        path: PathBuf,
        what: &'static str,
        reason: String,
    },
    #[error("the key in {} is not that of the certificate in {}", key.display(), certificate.display())]
    Mismatch { certificate: PathBuf, key: PathBuf },
    #[error("nodes that trust {} refuse the certificate in {}: {reason}", ca.display(), certificate.display())]
    Untrusted {
        certificate: PathBuf,
        ca: PathBuf,
        reason: String,
    },
    #[error("the certificate in {} ended on {ended}", path.display())]
    Expired { path: PathBuf, ended: String },
    #[error("the certificate in {} begins on {begins}: is the clock right?", path.display())]
    NotYetValid { path: PathBuf, begins: String },
    #[error("no certificate authority of this machine can be read; name one by --ca: {0}")]
    NoAuthorities(String),
}
