//! An authority for clusters that have none, and the certificates of their nodes.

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
use crate::node_identity::is_name;
use crate::{CertificateError, PairFiles};

const CA: &str = "ca.pem";
const CA_KEY: &str = "ca-key.pem";
const NODE: &str = "node.pem";
const NODE_KEY: &str = "node-key.pem";
const AUTHORITY_LIFE: Duration = Duration::days(3650);
const CERTIFICATE_LIFE: Duration = Duration::days(365);
/// Certificates begin in the past, for machines whose clocks are slow.
const CLOCK_DIFFERENCE_MAX: Duration = Duration::days(1);

/// Why certificates cannot be made.
#[derive(Debug, Error)]
pub enum CaError {
    #[error("{} has only one of {CA} and {CA_KEY}: both are needed, or neither", .0.display())]
    Half(PathBuf),
    #[error("the authority in {} is of no use: {reason}", path.display())]
    Damaged { path: PathBuf, reason: String },
    #[error("{0:?} is no name of a host")]
    Host(String),
    #[error("{0:?} is no name of a node: 1 to 63 letters, digits, hyphens, underscores and dots")]
    Name(String),
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("cannot make a certificate: {0}")]
    Generate(#[from] rcgen::Error),
}

/// A directory with an authority, and a folder of certificates for each node.
#[derive(Debug)]
pub struct CertificateAuthority {
    directory: PathBuf,
    issuer: Issuer<'static, KeyPair>,
    certificate: String,
    pub expires_at: OffsetDateTime,
    pub is_new: bool,
}

/// Certificates that were made for a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    /// With `ca.pem`, `node.pem` and `node-key.pem`.
    pub directory: PathBuf,
    pub expires_at: OffsetDateTime,
}

impl CertificateAuthority {
    /// Reads the authority in a directory, or makes it there.
    pub fn open(directory: &Path, now: OffsetDateTime) -> Result<CertificateAuthority, CaError> {
        let files = PairFiles {
            certificate: directory.join(CA),
            key: directory.join(CA_KEY),
        };
        match (files.certificate.exists(), files.key.exists()) {
            (false, false) => CertificateAuthority::make(directory, now),
            (true, true) => CertificateAuthority::read(directory, &files, now),
            _ => Err(CaError::Half(directory.to_owned())),
        }
    }

    fn make(directory: &Path, now: OffsetDateTime) -> Result<CertificateAuthority, CaError> {
        let key = KeyPair::generate()?;
        let mut parameters = CertificateParams::default();
        // Clients tell authorities apart by their names.
        let id = parameters.key_identifier(&key);
        let id: String = id
            .iter()
            .take(4)
            .map(|byte| format!("{byte:02x}"))
            .collect();
        parameters.distinguished_name = named(&format!("Squorum CA {id}"));
        parameters.not_before = now - CLOCK_DIFFERENCE_MAX;
        parameters.not_after = now + AUTHORITY_LIFE;
        // No other authority below it.
        parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let certificate = parameters.self_signed(&key)?.pem();
        make_directory(directory)?;
        // The key first: without its certificate the directory says that it has half an authority.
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
        let damaged = |reason: &dyn ToString| CaError::Damaged {
            path: directory.to_owned(),
            reason: reason.to_string(),
        };
        let key = KeyPair::try_from(&read_key(&files.key)?).map_err(|error| damaged(&error))?;
        let bundle = squorum_encryption::secret_file::read_text(&files.certificate);
        let bundle = bundle.map_err(|error| damaged(&error))?;
        if !bundle.contains("-----BEGIN ") {
            return Err(damaged(&format!("{CA} must be in PEM")));
        }
        let certificates = read_certificates(&files.certificate)?;
        let issuer = Issuer::from_ca_cert_der(&certificates[0], key);
        Ok(CertificateAuthority {
            directory: directory.to_owned(),
            issuer: issuer.map_err(|error| damaged(&error))?,
            certificate: bundle.as_str().to_owned(),
            expires_at: pair.expires_at,
            is_new: false,
        })
    }

    /// Makes a certificate for a node, in place of the one it may have. It proves who the node is to clients,
    /// by the hosts, and to other nodes, by its name.
    pub fn issue(
        &self,
        name: &str,
        hosts: &[String],
        now: OffsetDateTime,
    ) -> Result<Issued, CaError> {
        if !is_name(name) {
            return Err(CaError::Name(name.to_owned()));
        }
        let key = KeyPair::generate()?;
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name = named(name);
        parameters.not_before = now - CLOCK_DIFFERENCE_MAX;
        parameters.not_after = self.expires_at.min(now + CERTIFICATE_LIFE);
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        parameters.use_authority_key_identifier_extension = true;
        let hosts = hosts.iter().map(|host| subject(host));
        parameters.subject_alt_names = hosts.collect::<Result<_, _>>()?;
        let identity = format!("squorum://{name}");
        let identity = identity.as_str().try_into();
        let identity = identity.map_err(|_| CaError::Name(name.to_owned()))?;
        parameters.subject_alt_names.push(SanType::URI(identity));
        let certificate = parameters.signed_by(&key, &self.issuer)?.pem();
        let directory = self.directory.join(name);
        make_directory(&directory)?;
        write(&directory.join(CA), &self.certificate)?;
        write(&directory.join(NODE_KEY), &key.serialize_pem())?;
        write(&directory.join(NODE), &certificate)?;
        Ok(Issued {
            directory,
            expires_at: parameters.not_after,
        })
    }
}

fn named(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

/// An address, or a name that may begin with `*.`.
fn subject(host: &str) -> Result<SanType, CaError> {
    let wrong = || CaError::Host(host.to_owned());
    if let Ok(address) = host.trim_matches(['[', ']']).parse::<IpAddr>() {
        return Ok(SanType::IpAddress(address));
    }
    let is_label = |label: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        (1..=63).contains(&label.len()) && label.bytes().all(is_allowed)
    };
    let labels = host.strip_prefix("*.").unwrap_or(host);
    match host.len() <= 253 && labels.split('.').all(is_label) {
        true => Ok(SanType::DnsName(host.try_into().map_err(|_| wrong())?)),
        false => Err(wrong()),
    }
}

fn make_directory(path: &Path) -> Result<(), CaError> {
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
