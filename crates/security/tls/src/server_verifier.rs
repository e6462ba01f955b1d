//! Verifies server certificates, with two exceptions to the Web PKI rules. These allow the
//! certificates that `openssl req -x509` produces by default:
//!
//! - A certificate that is marked as a CA is accepted if it is one of the trusted certificates, or
//!   if one of them signed it directly.
//! - If a certificate has no subject alternative names, its common name is used as a DNS name.
//!
//! The validity period, the extended key usage and the host name are always checked. Neither
//! exception applies if the CA has name constraints, because only the standard Web PKI verification
//! enforces them.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_parser::prelude::{FromDer, X509Certificate};

#[derive(Debug)]
pub(crate) struct ServerVerifier {
    pub(crate) roots: RootCertStore,
    /// The certificates from which `roots` was built.
    pub(crate) trusted: Vec<CertificateDer<'static>>,
    pub(crate) algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    /// Returns `true` if `leaf` is a trusted certificate or is directly signed by one.
    fn trusts_directly(&self, der: &CertificateDer<'_>, leaf: &X509Certificate<'_>) -> bool {
        let has_signed = |issuer: X509Certificate<'_>| {
            let key = &issuer.public_key().subject_public_key.data;
            let (signed, signature) = (leaf.tbs_certificate.as_ref(), &leaf.signature_value.data);
            let mut algorithms = self.algorithms.all.iter();
            issuer.subject().as_raw() == leaf.issuer().as_raw()
                && issuer.is_ca()
                && is_unconstrained(&issuer)
                && algorithms.any(|it| it.verify_signature(key, signed, signature).is_ok())
        };
        self.trusted.iter().any(|trusted| trusted == der)
            || self.trusted.iter().filter_map(parse).any(has_signed)
    }

    /// Returns `true` if none of the roots and intermediates has name constraints.
    fn has_no_name_constraints(&self, intermediates: &[CertificateDer<'_>]) -> bool {
        let is_free = |der| parse(der).is_some_and(|ca| is_unconstrained(&ca));
        let mut roots = self.roots.roots.iter();
        roots.all(|root| root.name_constraints.is_none()) && intermediates.iter().all(is_free)
    }
}

fn parse<'a>(der: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    let (_, certificate) = X509Certificate::from_der(der).ok()?;
    Some(certificate)
}

fn is_unconstrained(ca: &X509Certificate<'_>) -> bool {
    matches!(ca.name_constraints(), Ok(None))
}

/// Checks the validity period and the extended key usage.
fn check_usable(leaf: &X509Certificate<'_>, now: UnixTime) -> Result<(), CertificateError> {
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    if now < leaf.validity().not_before.timestamp() {
        return Err(CertificateError::NotValidYet);
    }
    if now > leaf.validity().not_after.timestamp() {
        return Err(CertificateError::Expired);
    }
    match leaf.extended_key_usage() {
        Ok(None) => Ok(()),
        Ok(Some(usage)) if usage.value.server_auth => Ok(()),
        _ => Err(CertificateError::InvalidPurpose),
    }
}

fn matches_common_name(leaf: &X509Certificate<'_>, server: &ServerName<'_>) -> bool {
    let (ServerName::DnsName(host), Ok(None)) = (server, leaf.subject_alternative_name()) else {
        return false;
    };
    let host: &str = host.as_ref();
    let parent = host.split_once('.').map(|(_, parent)| parent);
    let names = leaf.subject().iter_common_name();
    names
        .filter_map(|name| name.as_str().ok())
        .any(|name| match name.strip_prefix("*.") {
            Some(domain) if domain.contains('.') => {
                parent.is_some_and(|parent| parent.eq_ignore_ascii_case(domain))
            }
            _ => name.eq_ignore_ascii_case(host),
        })
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(end_entity)?;
        let leaf = parse(end_entity).ok_or(CertificateError::BadEncoding)?;
        if leaf.is_ca() {
            if !self.trusts_directly(end_entity, &leaf) {
                return Err(CertificateError::UnknownIssuer.into());
            }
            check_usable(&leaf, now)?;
        } else {
            let (roots, all) = (&self.roots, self.algorithms.all);
            verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, all)?;
        }
        if !(matches_common_name(&leaf, server_name) && self.has_no_name_constraints(intermediates))
        {
            verify_server_name(&parsed, server_name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests;
