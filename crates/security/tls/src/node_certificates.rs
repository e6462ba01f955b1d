//! Chooses the certificate that a node presents to another node.

use std::sync::Arc;

use rustls::client::ResolvesClientCert;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{DistinguishedName, SignatureScheme};

/// A node's certificates in order of preference, each with the names of the CAs that vouch for it.
///
/// Both sides of a handshake name the CAs that they trust. Presenting a certificate that the peer
/// trusts lets a cluster move between secrets and certificate directories one node at a time.
#[derive(Debug, Default)]
pub(crate) struct NodeCertificates(pub(crate) Vec<(Vec<DistinguishedName>, Arc<CertifiedKey>)>);

impl NodeCertificates {
    fn choose(&self, is_trusted: impl Fn(&[u8]) -> bool) -> Option<Arc<CertifiedKey>> {
        let mut all = self.0.iter();
        let trusted = all.find(|(names, _)| names.iter().any(|name| is_trusted(name.as_ref())));
        trusted.or(self.0.first()).map(|(_, key)| Arc::clone(key))
    }
}

impl ResolvesServerCert for NodeCertificates {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let trusted = hello.certificate_authorities().unwrap_or_default();
        self.choose(|name| trusted.iter().any(|it| it.as_ref() == name))
    }
}

impl ResolvesClientCert for NodeCertificates {
    fn resolve(&self, trusted: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.choose(|name| trusted.contains(&name))
    }

    fn has_certs(&self) -> bool {
        true
    }
}
