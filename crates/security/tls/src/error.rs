use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// An error from loading or validating a certificate or private key.
#[derive(Debug, Error)]
pub enum CertificateError {
    #[error("cannot read {}: {error}", path.display())]
    Read { path: PathBuf, error: io::Error },
    #[error("{} contains no PEM-encoded {what}: {found}", path.display())]
    Missing {
        path: PathBuf,
        what: &'static str,
        found: String,
    },
    #[error(
        "the private key in {} is encrypted with a passphrase, which Squorum does not support: \
         decrypt it with `openssl pkey -in FILE -out NEW_FILE`",
        .0.display()
    )]
    EncryptedKey(PathBuf),
    #[error(
        "the private key in {} is damaged or of an unsupported type: use RSA with 2048 to 8192 \
         bits, ECDSA with P-256, P-384 or P-521, or Ed25519",
        .0.display()
    )]
    UnsupportedKey(PathBuf),
    #[error(
        "the certificate in {} is X.509 version {version}, and Squorum requires version 3: issue \
         it again with a subjectAltName extension (`openssl x509 -req -extfile FILE`)",
        path.display()
    )]
    Version { path: PathBuf, version: u32 },
    #[error("{} contains an invalid {what}: {reason}", path.display())]
    Invalid {
        path: PathBuf,
        what: &'static str,
        reason: String,
    },
    #[error("the key in {} does not match the first certificate in {}", key.display(), certificate.display())]
    Mismatch { certificate: PathBuf, key: PathBuf },
    #[error("nodes that trust {} would reject the certificate in {}: {reason}", ca.display(), certificate.display())]
    Untrusted {
        certificate: PathBuf,
        ca: PathBuf,
        reason: String,
    },
    #[error("the certificate in {} expired on {not_after}", path.display())]
    Expired { path: PathBuf, not_after: String },
    #[error("the certificate in {} is not valid until {not_before}; check the system clock", path.display())]
    NotYetValid { path: PathBuf, not_before: String },
    #[error(
        "cannot load any CA certificates from the system trust store (use --ca to specify a CA \
         file): {0}"
    )]
    NoSystemCas(String),
    #[error(transparent)]
    Secret(#[from] crate::ClusterSecretError),
    #[error("cannot set up TLS between nodes: {0}")]
    Setup(String),
}
