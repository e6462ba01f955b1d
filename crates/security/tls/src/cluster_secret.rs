//! The cluster secret, from which every node derives the same CA and issues its own certificate.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use aws_lc_rs::signature::Ed25519KeyPair;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{CertifiedIssuer, KeyPair};
use rustls::pki_types::CertificateDer;
use rustls::sign::CertifiedKey;
use squorum_encryption::{MasterKeyError, read_private};
use thiserror::Error;
use x509_parser::prelude::{FromDer, X509Certificate};
use zeroize::Zeroizing;

use crate::ca::{authority_parameters, node_parameters};
use crate::provider;

const SECRET_BYTES: usize = 32;
const SECRETS_MAX: usize = 16;
/// The HKDF label of the CA's key. It is part of the protocol between nodes, as is the CA's name.
const CA_KEY_LABEL: &[u8] = b"squorum cluster secret: CA key";
const CA_NAME: &str = "Squorum cluster secret";

type Secret = Zeroizing<Vec<u8>>;

/// An error from reading or creating a cluster secret file. The messages never include a secret.
#[derive(Debug, Error)]
pub enum ClusterSecretError {
    #[error(transparent)]
    Read(#[from] MasterKeyError),
    #[error("cannot write {}: {error}", path.display())]
    Write { path: PathBuf, error: io::Error },
    #[error(
        "line {line} of {} is not a cluster secret, which is {SECRET_BYTES} random bytes in \
         base64. If you have appended one, check that it has its own line and that the file is in \
         UTF-8. A passphrase is not accepted, so create a secret with `squorum cluster-secret FILE`",
        path.display()
    )]
    Line { path: PathBuf, line: usize },
    #[error(
        "{} contains no cluster secret: copy the file from another node, or for a new cluster, \
         remove it and run `squorum cluster-secret FILE`",
        .0.display()
    )]
    Empty(PathBuf),
    #[error("{} contains more than {SECRETS_MAX} secrets: remove the old ones", .0.display())]
    TooMany(PathBuf),
    #[error("the peer has a different cluster secret")]
    Mismatch,
    #[error("cannot generate a secret or a certificate: {0}")]
    Generate(String),
}

/// The secrets in a cluster secret file, in order. There is at least one.
#[expect(missing_debug_implementations, reason = "it holds only secrets")]
pub struct ClusterSecrets(Vec<Secret>);

impl ClusterSecrets {
    /// Returns the text of a file that contains one new secret.
    pub fn generate() -> Result<Zeroizing<String>, ClusterSecretError> {
        let mut secret = Zeroizing::new([0; SECRET_BYTES]);
        aws_lc_rs::rand::fill(&mut *secret).map_err(failed)?;
        Ok(Zeroizing::new(STANDARD.encode(*secret) + "\n"))
    }

    /// Creates a private file with a new secret and returns `true`, or validates the existing file
    /// and returns `false`. If several processes try at once, one of them creates the file.
    pub fn create(path: &Path) -> Result<bool, ClusterSecretError> {
        let is_new = !path.exists()
            && write_new(path, &Self::generate()?).map_err(|error| {
                let path = path.to_owned();
                ClusterSecretError::Write { path, error }
            })?;
        Self::read(path).map(|_| is_new)
    }

    /// Reads a private file that has one secret on each line.
    pub fn read(path: &Path) -> Result<ClusterSecrets, ClusterSecretError> {
        let (text, path) = (read_private(path)?, path.to_owned());
        let mut secrets = Vec::new();
        let lines = (1..).zip(text.lines().map(str::trim));
        for (line, text) in lines.filter(|(_, text)| !text.is_empty() && !text.starts_with('#')) {
            match STANDARD.decode(text).map(Zeroizing::new) {
                Ok(secret) if secret.len() == SECRET_BYTES => secrets.push(secret),
                _ => return Err(ClusterSecretError::Line { path, line }),
            }
        }
        match secrets.len() {
            0 => Err(ClusterSecretError::Empty(path)),
            1..=SECRETS_MAX => Ok(ClusterSecrets(secrets)),
            _ => Err(ClusterSecretError::TooMany(path)),
        }
    }

    /// Returns the CA certificate of each secret, and a new node certificate that the CA signed.
    pub(crate) fn issue(
        &self,
    ) -> Result<Vec<(CertificateDer<'static>, CertifiedKey)>, ClusterSecretError> {
        let issued = self.0.iter().map(|secret| issue(secret).map_err(failed));
        issued.collect()
    }
}

/// The certificates keep the default validity, from 1975 to 4096. An expiry would protect nothing,
/// because anyone who has the secret can issue another certificate.
fn issue(
    secret: &[u8],
) -> Result<(CertificateDer<'static>, CertifiedKey), Box<dyn std::error::Error>> {
    let mut seed = Zeroizing::new([0; SECRET_BYTES]);
    let extracted = Salt::new(HKDF_SHA256, &[]).extract(secret);
    let expanded = extracted.expand(&[CA_KEY_LABEL], HKDF_SHA256)?;
    expanded.fill(&mut *seed)?;
    let ca_key = Ed25519KeyPair::from_seed_unchecked(&*seed)?.to_pkcs8v1()?;
    let ca_key = KeyPair::try_from(ca_key.as_ref())?;
    let ca = CertifiedIssuer::self_signed(authority_parameters(CA_NAME, &ca_key), ca_key)?;
    let key = KeyPair::generate()?;
    let certificate = node_parameters("node")?.signed_by(&key, &ca)?;
    let pair = CertifiedKey::from_der(vec![certificate.into()], key.into(), &provider())?;
    Ok((ca.der().clone(), pair))
}

/// Returns `true` if a certificate claims to be derived from a cluster secret.
pub(crate) fn is_derived(certificate: &CertificateDer<'_>) -> bool {
    let parsed = X509Certificate::from_der(certificate);
    parsed.is_ok_and(|(_, it)| it.issuer().to_string().contains(CA_NAME))
}

/// Creates a file atomically and durably with mode 0600. Returns `false` if the file exists.
fn write_new(path: &Path, text: &str) -> io::Result<bool> {
    let path = std::path::absolute(path)?;
    let directory = path.parent().unwrap_or(&path);
    let opened = File::open(directory)?;
    let mut draft = tempfile::NamedTempFile::new_in(directory)?;
    draft.write_all(text.as_bytes())?;
    draft.as_file().sync_all()?;
    match draft.persist_noclobber(&path) {
        Ok(_) => opened.sync_all().map(|()| true),
        Err(failure) if failure.error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
        Err(failure) => Err(failure.error),
    }
}

fn failed(error: impl std::fmt::Display) -> ClusterSecretError {
    ClusterSecretError::Generate(error.to_string())
}
