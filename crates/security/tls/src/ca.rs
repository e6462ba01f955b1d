//! A simple CA that issues node certificates, for clusters that do not have their own CA.

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, SanType,
};
use thiserror::Error;
use time::{Duration, OffsetDateTime};

use crate::files::{read_certificates, read_key};
use crate::node_identity::is_valid_node_name;
use crate::{CertificateError, PairFiles};

const CA: &str = "ca.pem";
const CA_KEY: &str = "ca-key.pem";
const NODE: &str = "node.pem";
const NODE_KEY: &str = "node-key.pem";
const CA_VALIDITY: Duration = Duration::days(3650);
const CERTIFICATE_VALIDITY: Duration = Duration::days(365);
/// Certificates are backdated by this much, so that they are accepted by machines whose clocks are
/// behind.
const CLOCK_SKEW_MAX: Duration = Duration::days(1);

/// An error from creating a CA or issuing a certificate.
#[derive(Debug, Error)]
pub enum CaError {
    #[error("{} contains only one of {CA} and {CA_KEY}; restore the missing file, or remove the \
         other one to create a new CA", .0.display())]
    Incomplete(PathBuf),
    #[error("cannot load the CA in {}: {reason}", path.display())]
    Invalid { path: PathBuf, reason: String },
    #[error("{0:?} is not a valid host name or IP address")]
    Host(String),
    #[error(
        "{0:?} is not a valid node name: use 1 to 63 letters, digits, hyphens, underscores or \
         dots"
    )]
    Name(String),
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("cannot generate a certificate: {0}")]
    Generate(#[from] rcgen::Error),
}

/// A CA that is stored in a directory. Each node's certificate is written to its own subdirectory.
#[derive(Debug)]
pub struct CertificateAuthority {
    directory: PathBuf,
    issuer: Issuer<'static, KeyPair>,
    certificate: String,
    pub expires_at: OffsetDateTime,
    pub is_new: bool,
}

/// The location and expiry time of a newly issued node certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuedCertificate {
    /// The directory that contains `ca.pem`, `node.pem` and `node-key.pem`.
    pub directory: PathBuf,
    pub expires_at: OffsetDateTime,
}

impl CertificateAuthority {
    /// Loads the CA from `directory`, or creates a new CA there if none exists.
    pub fn open(directory: &Path, now: OffsetDateTime) -> Result<CertificateAuthority, CaError> {
        let files = PairFiles {
            certificate: directory.join(CA),
            key: directory.join(CA_KEY),
        };
        match (files.certificate.exists(), files.key.exists()) {
            (false, false) => CertificateAuthority::create(directory, now),
            (true, true) => CertificateAuthority::read(directory, &files, now),
            _ => Err(CaError::Incomplete(directory.to_owned())),
        }
    }

    fn create(directory: &Path, now: OffsetDateTime) -> Result<CertificateAuthority, CaError> {
        let key = KeyPair::generate()?;
        let mut parameters = authority_parameters("Squorum CA", &key);
        parameters.not_before = now - CLOCK_SKEW_MAX;
        parameters.not_after = now + CA_VALIDITY;
        let certificate = parameters.self_signed(&key)?.pem();
        create_directory(directory)?;
        // Write the key before the certificate. If the process stops between the two writes, the
        // next run will find only the key and report that the CA is incomplete.
        write(&directory.join(CA_KEY), &key.serialize_pem())?;
        write(&directory.join(CA), &certificate)?;
        Ok(CertificateAuthority {
            directory: directory.to_owned(),
            expires_at: parameters.not_after,
            issuer: Issuer::new(parameters, key),
            certificate,
            is_new: true,
        })
    }

    fn read(
        directory: &Path,
        files: &PairFiles,
        now: OffsetDateTime,
    ) -> Result<CertificateAuthority, CaError> {
        let pair = files.read(now)?;
        let invalid = |reason: &dyn ToString| CaError::Invalid {
            path: directory.to_owned(),
            reason: reason.to_string(),
        };
        let key = KeyPair::try_from(&read_key(&files.key)?).map_err(|error| invalid(&error))?;
        let bundle = squorum_encryption::secret_file::read_text(&files.certificate);
        let bundle = bundle.map_err(|error| invalid(&error))?;
        if !bundle.contains("-----BEGIN ") {
            return Err(invalid(&format!("{CA} must be in PEM format")));
        }
        let certificates = read_certificates(&files.certificate)?;
        let issuer = Issuer::from_ca_cert_der(&certificates[0], key);
        Ok(CertificateAuthority {
            directory: directory.to_owned(),
            issuer: issuer.map_err(|error| invalid(&error))?,
            certificate: bundle.as_str().to_owned(),
            expires_at: pair.expires_at,
            is_new: false,
        })
    }

    /// Issues a certificate for a node, replacing any existing one.
    ///
    /// Clients verify the certificate against `hosts`. Other nodes verify the node name, which is
    /// stored as a `squorum://` URI.
    pub fn issue(
        &self,
        name: &str,
        hosts: &[String],
        now: OffsetDateTime,
    ) -> Result<IssuedCertificate, CaError> {
        let mut parameters = node_parameters(name)?;
        let key = KeyPair::generate()?;
        parameters.not_before = now - CLOCK_SKEW_MAX;
        parameters.not_after = self.expires_at.min(now + CERTIFICATE_VALIDITY);
        for host in hosts {
            parameters.subject_alt_names.push(subject_alt_name(host)?);
        }
        let certificate = parameters.signed_by(&key, &self.issuer)?.pem();
        let directory = self.directory.join(name);
        create_directory(&directory)?;
        write(&directory.join(CA), &self.certificate)?;
        write(&directory.join(NODE_KEY), &key.serialize_pem())?;
        write(&directory.join(NODE), &certificate)?;
        Ok(IssuedCertificate {
            directory,
            expires_at: parameters.not_after,
        })
    }
}

/// Returns the parameters of a CA certificate, except for its validity.
pub(crate) fn authority_parameters(name: &str, key: &KeyPair) -> CertificateParams {
    let mut parameters = CertificateParams::default();
    // Clients identify a CA by its subject name, so include part of the key ID to make the name
    // unique.
    let id = parameters.key_identifier(key);
    let id = String::from_iter(id.iter().take(4).map(|byte| format!("{byte:02x}")));
    parameters.distinguished_name = common_name(&format!("{name} {id}"));
    // A path length of 0 forbids intermediate CAs.
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    parameters
}

/// Returns the parameters of a node certificate, except for its validity and its hosts.
pub(crate) fn node_parameters(name: &str) -> Result<CertificateParams, CaError> {
    let identity = format!("squorum://{name}").try_into().ok();
    let identity = identity.filter(|_| is_valid_node_name(name));
    let identity = identity.ok_or_else(|| CaError::Name(name.to_owned()))?;
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = common_name(name);
    parameters.subject_alt_names = vec![SanType::URI(identity)];
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters.extended_key_usages = vec![
        ExtendedKeyUsagePurpose::ServerAuth,
        ExtendedKeyUsagePurpose::ClientAuth,
    ];
    parameters.use_authority_key_identifier_extension = true;
    Ok(parameters)
}

fn common_name(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

/// Converts a host to a subject alternative name. The host is an IP address or a DNS name, which
/// may start with `*.`.
fn subject_alt_name(host: &str) -> Result<SanType, CaError> {
    let invalid_host = || CaError::Host(host.to_owned());
    if let Ok(address) = host.trim_matches(['[', ']']).parse::<IpAddr>() {
        return Ok(SanType::IpAddress(address));
    }
    let is_label = |label: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        (1..=63).contains(&label.len()) && label.bytes().all(is_allowed)
    };
    let labels = host.strip_prefix("*.").unwrap_or(host);
    match host.len() <= 253 && labels.split('.').all(is_label) {
        true => Ok(SanType::DnsName(
            host.try_into().map_err(|_| invalid_host())?,
        )),
        false => Err(invalid_host()),
    }
}

fn create_directory(path: &Path) -> Result<(), CaError> {
    std::fs::create_dir_all(path).map_err(|source| CaError::Write {
        path: path.to_owned(),
        source,
    })
}

fn write(path: &Path, text: &str) -> Result<(), CaError> {
    squorum_encryption::secret_file::write(path, text).map_err(|source| CaError::Write {
        path: path.to_owned(),
        source,
    })
}
