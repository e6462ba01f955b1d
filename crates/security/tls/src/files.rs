//! Reads certificates and private keys in PEM or DER format.

use std::fs::File;
use std::path::Path;

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use squorum_encryption::secret_file::{decode, read_bytes};
use x509_parser::asn1_rs::{Any, Class, Oid, Tag, oid};
use x509_parser::prelude::{FromDer, X509Certificate};

use crate::CertificateError;
use crate::pem::{Block, blocks};

const CERTIFICATE: &str = "certificate";
const KEY: &str = "private key";
const SERVER_AUTHENTICATION: Oid<'static> = oid!(1.3.6.1.5.5.7.3.1);
const ANY_PURPOSE: Oid<'static> = oid!(2.5.29.37.0);

/// Returns the certificates in a file, in order. Fails if the file contains none.
pub(crate) fn read_certificates(
    path: &Path,
) -> Result<Vec<CertificateDer<'static>>, CertificateError> {
    let bytes = read(path)?;
    if matches!(X509Certificate::from_der(&bytes), Ok(([], _))) {
        return Ok(vec![bytes.to_vec().into()]);
    }
    let text = decode(&bytes);
    let blocks = blocks(&text).map_err(|reason| invalid(path, CERTIFICATE, &reason))?;
    let mut certificates = Vec::new();
    for block in &blocks {
        let der = || {
            let der = block.decode::<CertificateDer<'static>>("CERTIFICATE");
            der.map_err(|_| invalid(path, CERTIFICATE, &"it is not valid base64"))
        };
        match block.label {
            "CERTIFICATE" | "X509 CERTIFICATE" => certificates.push(der()?),
            "TRUSTED CERTIFICATE" => certificates.extend(trusted_for_servers(&der()?)),
            _ => {}
        }
    }
    match certificates.is_empty() {
        true => Err(missing(path, CERTIFICATE, &bytes, &blocks)),
        false => Ok(certificates),
    }
}

/// Extracts the certificate from an OpenSSL `TRUSTED CERTIFICATE` block, which also contains trust
/// settings. Returns `None` if those settings do not allow server authentication, or if they list
/// any rejected uses.
fn trusted_for_servers(der: &[u8]) -> Option<CertificateDer<'static>> {
    let (settings, _) = Any::from_der(der).ok()?;
    let certificate = der[..der.len() - settings.len()].to_vec().into();
    if settings.is_empty() {
        return Some(certificate);
    }
    let (_, settings) = Any::from_der(settings).ok()?;
    for setting in elements(settings.data) {
        let is_allowed = match (setting.class(), setting.tag()) {
            (Class::Universal, Tag::Sequence) => elements(setting.data).any(|purpose| {
                purpose.data == SERVER_AUTHENTICATION.as_bytes()
                    || purpose.data == ANY_PURPOSE.as_bytes()
            }),
            (Class::ContextSpecific, Tag(0)) => false,
            _ => true,
        };
        if !is_allowed {
            return None;
        }
    }
    Some(certificate)
}

fn elements(mut der: &[u8]) -> impl Iterator<Item = Any<'_>> {
    std::iter::from_fn(move || {
        let (rest, element) = Any::from_der(der).ok()?;
        der = rest;
        Some(element)
    })
}

/// Returns the first private key in a file.
pub(crate) fn read_key(path: &Path) -> Result<PrivateKeyDer<'static>, CertificateError> {
    let bytes = read(path)?;
    if let Ok(key) = PrivateKeyDer::try_from(&bytes[..]) {
        return Ok(key.clone_key());
    }
    let text = decode(&bytes);
    let blocks = blocks(&text).map_err(|reason| invalid(path, KEY, &reason))?;
    for block in &blocks {
        if block.label == "ENCRYPTED PRIVATE KEY" || block.body.contains("4,ENCRYPTED") {
            return Err(CertificateError::EncryptedKey(path.to_owned()));
        }
        if let "PRIVATE KEY" | "RSA PRIVATE KEY" | "EC PRIVATE KEY" = block.label {
            let key = block.decode(block.label);
            return key.map_err(|_| invalid(path, KEY, &"it is not valid base64"));
        }
    }
    Err(missing(path, KEY, &bytes, &blocks))
}

fn read(path: &Path) -> Result<impl std::ops::Deref<Target = Vec<u8>>, CertificateError> {
    let bytes = File::open(path).and_then(|file| read_bytes(&file));
    bytes.map_err(|error| CertificateError::Read {
        path: path.to_owned(),
        error,
    })
}

/// Returns the error for a file that lacks the expected certificate or key. The message describes
/// what the file contains instead.
fn missing(
    path: &Path,
    what: &'static str,
    bytes: &[u8],
    blocks: &[Block<'_>],
) -> CertificateError {
    let found = match (blocks.first().map(|block| block.label), bytes) {
        (Some("PKCS7"), _) => {
            "it is a PKCS #7 bundle; convert it with `openssl pkcs7 -print_certs`".to_owned()
        }
        (Some("TRUSTED CERTIFICATE"), _) if what == CERTIFICATE => {
            "its trust settings exclude TLS servers".to_owned()
        }
        (Some(label), _) => format!("its first block is labeled {label}"),
        (None, []) => "it is empty".to_owned(),
        (None, [0x30, 0x80..=0x84, ..]) => {
            "it is in a binary format; convert a PKCS #12 (.pfx) file with `openssl pkcs12 -nodes`"
                .to_owned()
        }
        (None, _) if bytes.starts_with(b"LS0tLS1CRUdJTi") => {
            "the whole file is encoded in base64; decode it with `base64 -d`".to_owned()
        }
        (None, _) => "it has no BEGIN line".to_owned(),
    };
    CertificateError::Missing {
        path: path.to_owned(),
        what,
        found,
    }
}

pub(crate) fn invalid(path: &Path, what: &'static str, reason: &impl ToString) -> CertificateError {
    CertificateError::Invalid {
        path: path.to_owned(),
        what,
        reason: reason.to_string(),
    }
}
