#![allow(clippy::unwrap_used)]

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa,
    Issuer, KeyPair, NameConstraints,
};
use time::{Duration, OffsetDateTime};

use super::*;

/// Returns the parameters for a certificate with the CA flag set, like those that
/// `openssl req -x509` creates.
fn marked_as_ca(common_name: &str, hosts: &[&str]) -> CertificateParams {
    let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
    let mut parameters = CertificateParams::new(hosts).unwrap();
    let name = &mut parameters.distinguished_name;
    name.push(DnType::CommonName, common_name);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    parameters
}

fn self_signed(parameters: &CertificateParams) -> CertificateDer<'static> {
    let key = KeyPair::generate().unwrap();
    parameters.self_signed(&key).unwrap().into()
}

/// Signs `leaf` with a new CA. Returns the CA certificate and the server certificate.
fn issued(ca: CertificateParams, leaf: &CertificateParams) -> [CertificateDer<'static>; 2] {
    let (ca_key, key) = (KeyPair::generate().unwrap(), KeyPair::generate().unwrap());
    let root = ca.self_signed(&ca_key).unwrap();
    let leaf = leaf.signed_by(&key, &Issuer::new(ca, ca_key)).unwrap();
    [root.into(), leaf.into()]
}

fn accepts(trusted: &CertificateDer<'static>, leaf: &CertificateDer<'_>, host: &str) -> bool {
    let mut roots = RootCertStore::empty();
    roots.add(trusted.clone()).unwrap();
    let verifier = ServerVerifier {
        roots,
        trusted: vec![trusted.clone()],
        algorithms: crate::provider().signature_verification_algorithms,
    };
    let host = ServerName::try_from(host).unwrap();
    let verified = verifier.verify_server_cert(leaf, &[], &host, &[], UnixTime::now());
    verified.is_ok()
}

#[test]
fn a_self_signed_certificate_is_valid_only_for_its_names() {
    let named = self_signed(&marked_as_ca("other.test", &["sqs.test", "127.0.0.1"]));
    let unnamed = self_signed(&marked_as_ca("sqs.test", &[]));
    let wildcard = self_signed(&marked_as_ca("*.sqs.test", &[]));
    let address = self_signed(&marked_as_ca("127.0.0.1", &[]));
    for (certificate, host, is_accepted) in [
        (&named, "sqs.test", true),
        (&named, "127.0.0.1", true),
        (&named, "other.test", false),
        (&named, "127.0.0.2", false),
        (&unnamed, "SQS.test", true),
        (&unnamed, "a.sqs.test", false),
        (&wildcard, "a.sqs.test", true),
        (&wildcard, "sqs.test", false),
        (&wildcard, "a.b.sqs.test", false),
        (&address, "127.0.0.1", false),
    ] {
        assert_eq!(
            accepts(certificate, certificate, host),
            is_accepted,
            "{host}"
        );
    }
}

#[test]
fn a_self_signed_certificate_must_be_current_and_for_servers() {
    let (now, day) = (OffsetDateTime::now_utc(), Duration::days(1));
    let [mut expired, mut early, mut for_clients] =
        [(); 3].map(|()| marked_as_ca("a", &["sqs.test"]));
    expired.not_after = now - day;
    early.not_before = now + day;
    for_clients.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    for parameters in [expired, early, for_clients] {
        let certificate = self_signed(&parameters);
        assert!(!accepts(&certificate, &certificate, "sqs.test"));
    }
}

#[test]
fn the_same_subject_with_another_key_is_rejected() {
    let parameters = marked_as_ca("sqs.test", &["sqs.test"]);
    let (trusted, other) = (self_signed(&parameters), self_signed(&parameters));
    assert!(!accepts(&trusted, &other, "sqs.test"));
}

#[test]
fn name_constraints_cannot_be_bypassed() {
    let mut common_name_only = marked_as_ca("sqs.test", &[]);
    common_name_only.is_ca = IsCa::ExplicitNoCa;
    for leaf in [marked_as_ca("a", &["sqs.test"]), common_name_only] {
        let mut ca = marked_as_ca("CA", &[]);
        let [root, certificate] = issued(ca.clone(), &leaf);
        assert!(accepts(&root, &certificate, "sqs.test"));
        ca.name_constraints = Some(NameConstraints {
            permitted_subtrees: vec![GeneralSubtree::DnsName("other.test".to_owned())],
            excluded_subtrees: Vec::new(),
        });
        let [root, certificate] = issued(ca, &leaf);
        assert!(!accepts(&root, &certificate, "sqs.test"));
    }
}
