use std::fmt;

use md5::{Digest, Md5};
use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair, PKCS_RSA_SHA256};
use squorum_proto::topic::{Signature, SigningKey};
use squorum_rsa::{self as rsa, PrivateKey};
use thiserror::Error;

/// The SNS signature version, which selects the digest algorithm used with RSA.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureVersion {
    Sha1 = 1,
    Sha256 = 2,
}

#[derive(Clone, Debug, Error)]
#[error("could not sign the notification: {0}")]
pub struct SigningError(String);

/// Signs notifications with the cluster's key.
pub struct Signer {
    key: PrivateKey,
    /// The signing certificate in PEM format.
    pub certificate: String,
    /// The URL path at which the SQS port serves the certificate.
    pub certificate_path: String,
}

impl Signer {
    /// The common prefix of all certificate paths.
    pub const PATH_PREFIX: &str = "/SimpleNotificationService-";

    /// Generates a 2,048-bit RSA key, which takes a few hundred milliseconds. The certificate never
    /// expires, because messages stored in queues refer to it.
    pub fn generate() -> Result<SigningKey, SigningError> {
        let key = KeyPair::generate_for(&PKCS_RSA_SHA256).map_err(failed)?;
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name = DistinguishedName::new();
        parameters
            .distinguished_name
            .push(DnType::CommonName, "Squorum topics");
        Ok(SigningKey {
            certificate: parameters.self_signed(&key).map_err(failed)?.pem(),
            private_key: key.serialize_der().into(),
            is_always_encrypted: false,
        })
    }

    /// Returns the path at which the SQS port serves a certificate.
    pub fn path_of(certificate: &str) -> String {
        let name = u128::from_be_bytes(Md5::digest(certificate).into());
        format!("{}{name:032x}.pem", Signer::PATH_PREFIX)
    }

    pub fn new(key: &SigningKey) -> Result<Signer, SigningError> {
        Ok(Signer {
            key: PrivateKey::from_pkcs8(&key.private_key).map_err(failed)?,
            certificate: key.certificate.clone(),
            certificate_path: Signer::path_of(&key.certificate),
        })
    }

    pub(crate) fn sign(
        &self,
        version: SignatureVersion,
        text: &str,
    ) -> Result<Signature, SigningError> {
        let digest = match version {
            SignatureVersion::Sha1 => rsa::Digest::Sha1,
            SignatureVersion::Sha256 => rsa::Digest::Sha256,
        };
        let value = self.key.sign(digest, text.as_bytes()).map_err(failed)?;
        Ok(Signature {
            version: version as u32,
            value: value.into(),
            certificate_path: self.certificate_path.clone(),
        })
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Signer")
            .field("certificate_path", &self.certificate_path)
            .finish_non_exhaustive()
    }
}

fn failed(error: impl fmt::Display) -> SigningError {
    SigningError(error.to_string())
}
