//! Mutual TLS between nodes. Each node presents a certificate that is signed by the cluster's CA
//! and contains a node name.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::RwLock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    ClientConfig, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, ServerConfig,
    SignatureScheme, version,
};
use time::{OffsetDateTime, PrimitiveDateTime};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

use crate::cluster_secret::{ClusterSecretError, is_derived};
use crate::files::{invalid, read_certificates};
use crate::node_certificates::NodeCertificates;
use crate::{CertificateError, ClusterSecrets, Pair, PairFiles, provider};

/// The prefix of the URI in a node certificate. The rest of the URI is the node name.
const SCHEME: &str = "squorum://";
const ALPN: &[u8] = b"squorum";

/// The TLS identity of this node. It consists of the node's own certificates and the CA
/// certificates that it uses to verify its peers, which come from a directory, from a cluster
/// secret file, or from both.
#[derive(Debug)]
pub struct NodeIdentity {
    directory: Option<PathBuf>,
    secret_file: Option<PathBuf>,
    // The lock is held only to clone or replace the value.
    configurations: RwLock<Configurations>,
    failed_reloads: AtomicU64,
}

#[derive(Clone, Debug)]
struct Configurations {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
    expires_at: OffsetDateTime,
}

impl NodeIdentity {
    /// Loads `ca.pem`, `node.pem` and `node-key.pem` from `directory`.
    pub fn open(directory: &Path) -> Result<NodeIdentity, CertificateError> {
        NodeIdentity::from_sources(Some(directory), None)
    }

    /// Loads a certificate directory, a cluster secret file or both. The directory's certificate
    /// is preferred, and then that of the first secret.
    pub fn from_sources(
        directory: Option<&Path>,
        secret_file: Option<&Path>,
    ) -> Result<NodeIdentity, CertificateError> {
        Ok(NodeIdentity {
            configurations: RwLock::new(read(directory, secret_file)?),
            directory: directory.map(Path::to_owned),
            secret_file: secret_file.map(Path::to_owned),
            failed_reloads: AtomicU64::new(0),
        })
    }

    /// Returns the paths of all the files that the identity is loaded from.
    pub fn files(&self) -> Vec<PathBuf> {
        let directory = self.directory.as_deref().map(files).into_iter();
        let directory = directory.flat_map(|(ca, pair)| [ca, pair.certificate, pair.key]);
        directory.chain(self.secret_file.clone()).collect()
    }

    /// Returns `true` if the identity comes from a cluster secret alone.
    pub fn is_derived(&self) -> bool {
        self.directory.is_none()
    }

    /// Returns the TLS configuration for outgoing peer connections.
    pub fn client(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.configurations.read().client)
    }

    /// Returns the TLS configuration for incoming peer connections.
    pub fn server(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.configurations.read().server)
    }

    /// Returns when the directory's certificate expires, or the end of time if there is none.
    pub fn expires_at(&self) -> OffsetDateTime {
        self.configurations.read().expires_at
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

    /// Reloads the files. On failure, the previous certificates stay in use.
    pub fn reload(&self) -> Result<(), CertificateError> {
        let configurations = read(self.directory.as_deref(), self.secret_file.as_deref())?;
        *self.configurations.write() = configurations;
        Ok(())
    }
}

fn files(directory: &Path) -> (PathBuf, PairFiles) {
    let pair = PairFiles {
        certificate: directory.join("node.pem"),
        key: directory.join("node-key.pem"),
    };
    (directory.join("ca.pem"), pair)
}

/// Returns the directory's CA certificates and its node certificate, which they must vouch for.
fn read_directory(directory: &Path) -> Result<(RootCertStore, Pair), CertificateError> {
    let (ca, files) = files(directory);
    let pair = files.read(OffsetDateTime::now_utc())?;
    let certificate = &files.certificate;
    let no_name = "it has no node name; use `squorum certificates` to issue a node certificate";
    if node_name(&pair.key.cert[0]).is_none() {
        return Err(invalid(certificate, "certificate", &no_name));
    }
    let mut roots = RootCertStore::empty();
    for authority in read_certificates(&ca)? {
        let added = roots.add(authority);
        added.map_err(|error| invalid(&ca, "certificate", &error))?;
    }
    let checked = NodeVerifier::new(roots.clone())?.check_own(&pair.key.cert);
    checked.map_err(|error| CertificateError::Untrusted {
        certificate: certificate.clone(),
        ca,
        reason: error.to_string(),
    })?;
    Ok((roots, pair))
}

fn read(
    directory: Option<&Path>,
    secret_file: Option<&Path>,
) -> Result<Configurations, CertificateError> {
    let (mut roots, mut own) = (RootCertStore::empty(), NodeCertificates::default());
    let mut expires_at = PrimitiveDateTime::MAX.assume_utc();
    if let Some((authorities, pair)) = directory.map(read_directory).transpose()? {
        own.0.push((authorities.subjects(), pair.key));
        (roots, expires_at) = (authorities, pair.expires_at);
    }
    if let Some(file) = secret_file {
        for (authority, key) in ClusterSecrets::read(file)?.issue()? {
            let known = roots.len();
            roots.add(authority).map_err(failed)?;
            own.0.push((roots.subjects().split_off(known), key.into()));
        }
    }
    let (verifier, resolver) = (Arc::new(NodeVerifier::new(roots)?), Arc::new(own));
    let mut client = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&version::TLS13])
        .map_err(failed)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::clone(&verifier) as Arc<dyn ServerCertVerifier>)
        .with_client_cert_resolver(resolver.clone());
    client.alpn_protocols = vec![ALPN.to_vec()];
    let mut server = ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&version::TLS13])
        .map_err(failed)?
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(resolver);
    server.alpn_protocols = vec![ALPN.to_vec()];
    Ok(Configurations {
        client: Arc::new(client),
        server: Arc::new(server),
        expires_at,
    })
}

fn failed(error: impl std::fmt::Display) -> CertificateError {
    CertificateError::Setup(error.to_string())
}

/// Returns the node name in a certificate. The subject alternative names must include exactly one
/// URI, and it must start with [`SCHEME`]. The comparison is case-sensitive.
fn node_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    let names = certificate.subject_alternative_name().ok()??;
    let mut uris = names
        .value
        .general_names
        .iter()
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
    let name = uris.next()?.strip_prefix(SCHEME)?;
    (is_valid_node_name(name) && uris.next().is_none()).then(|| name.to_owned())
}

/// Returns `true` if `name` is a valid node name. The name must also be safe to use for the
/// directory that holds the node's certificate.
pub(crate) fn is_valid_node_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    (1..=63).contains(&name.len()) && name.bytes().all(is_allowed) && !matches!(name, "." | "..")
}

/// Verifies the certificates of other nodes. A certificate is accepted if it is signed by the
/// cluster's CA and contains a node name.
#[derive(Debug)]
struct NodeVerifier {
    chain: Arc<dyn ClientCertVerifier>,
    roots: Arc<RootCertStore>,
}

impl NodeVerifier {
    fn new(roots: RootCertStore) -> Result<NodeVerifier, CertificateError> {
        let roots = Arc::new(roots);
        let chain = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider());
        let chain = chain.build().map_err(failed)?;
        Ok(NodeVerifier { chain, roots })
    }

    /// Checks that other nodes will accept this node's certificate chain, both when it acts as a
    /// client and when it acts as a server.
    fn check_own(&self, chain: &[CertificateDer<'_>]) -> Result<(), Error> {
        let (own, intermediates) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
        let (any_host, now) = (ServerName::from(Ipv4Addr::UNSPECIFIED), UnixTime::now());
        self.verify_client_cert(own, intermediates, now)?;
        self.verify_server_cert(own, intermediates, &any_host, &[], now)?;
        Ok(())
    }
}

fn check_name(certificate: &CertificateDer<'_>) -> Result<(), Error> {
    match node_name(certificate) {
        Some(_) => Ok(()),
        None => Err(rustls::CertificateError::ApplicationVerificationFailure.into()),
    }
}

impl ServerCertVerifier for NodeVerifier {
    fn root_hint_subjects(&self) -> Option<&[DistinguishedName]> {
        Some(self.chain.root_hint_subjects())
    }

    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let algorithms = provider().signature_verification_algorithms.all;
        let parsed = ParsedCertificate::try_from(end_entity)?;
        verify_server_cert_signed_by_trust_anchor(
            &parsed,
            &self.roots,
            intermediates,
            now,
            algorithms,
        )
        .map_err(|error| match is_derived(end_entity) {
            true => {
                let mismatch = rustls::OtherError(Arc::new(ClusterSecretError::Mismatch));
                rustls::CertificateError::Other(mismatch).into()
            }
            false => error,
        })?;
        check_name(end_entity)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}

impl ClientCertVerifier for NodeVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chain.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self
            .chain
            .verify_client_cert(end_entity, intermediates, now)?;
        check_name(end_entity)?;
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}
