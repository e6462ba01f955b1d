//! Tests which certificates are accepted on peer connections.

#![allow(clippy::unwrap_used)]

use std::fs;
use std::io;
use std::path::Path;

use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, Issuer, KeyPair, SanType};
use rustls::ClientConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject};
use squorum_tls::{CertificateAuthority, ClusterSecrets, NodeIdentity};
use time::OffsetDateTime;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// Connects to `node` with the given client configuration. Returns the data that the node sends if
/// the handshake succeeds.
async fn handshake(
    node: &NodeIdentity,
    client: std::sync::Arc<ClientConfig>,
) -> io::Result<String> {
    let (dialled, accepted) = duplex(1 << 16);
    let acceptor = TlsAcceptor::from(node.server());
    let served = async {
        let mut stream = acceptor.accept(accepted).await?;
        stream.write_all(b"hello").await?;
        stream.shutdown().await
    };
    let received = async {
        let name = ServerName::try_from("node.squorum").unwrap();
        let mut stream = TlsConnector::from(client).connect(name, dialled).await?;
        let mut text = String::new();
        stream.read_to_string(&mut text).await?;
        Ok(text)
    };
    let (served, received): (io::Result<()>, io::Result<_>) = tokio::join!(served, received);
    // In TLS 1.3 the client finishes its handshake before the server has verified the client
    // certificate, so check that both sides agree on the outcome.
    assert_eq!(served.is_ok(), received.is_ok());
    received
}

fn is_alert(received: &io::Result<String>) -> bool {
    let error = received.as_ref().err().and_then(|error| error.get_ref());
    let error = error.and_then(|error| error.downcast_ref());
    matches!(error, Some(rustls::Error::AlertReceived(_)))
}

fn identity(directory: &Path, name: &str) -> NodeIdentity {
    let now = OffsetDateTime::now_utc();
    let authority = CertificateAuthority::open(directory, now).unwrap();
    let issued = authority.issue(name, &[], now).unwrap();
    NodeIdentity::open(&issued.directory).unwrap()
}

#[tokio::test]
async fn nodes_accept_only_peers_from_the_same_ca() {
    let (own, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (one, two) = (identity(own.path(), "node1"), identity(own.path(), "node2"));
    assert_eq!(handshake(&one, two.client()).await.unwrap(), "hello");
    let foreign = identity(other.path(), "node2");
    assert!(handshake(&one, foreign.client()).await.is_err());
    assert!(handshake(&foreign, one.client()).await.is_err());
    // This client presents a certificate from another CA, but it trusts the node's CA. The client
    // therefore has no reason to abort the handshake, so any rejection must come from the node.
    let mut trusting = ClientConfig::clone(&one.client());
    trusting.client_auth_cert_resolver = foreign.client().client_auth_cert_resolver.clone();
    assert!(is_alert(&handshake(&one, trusting.into()).await));
}

#[tokio::test]
async fn reloading_rejects_a_certificate_from_another_ca() {
    let (own, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (one, two) = (identity(own.path(), "node1"), identity(own.path(), "node2"));
    identity(other.path(), "node1");
    for file in ["node1/node.pem", "node1/node-key.pem"] {
        fs::copy(other.path().join(file), own.path().join(file)).unwrap();
    }
    assert!(one.reload().is_err());
    assert_eq!(handshake(&one, two.client()).await.unwrap(), "hello");
}

/// Nodes connect if and only if they share a secret or a CA, whatever else each of them has.
#[tokio::test]
async fn nodes_connect_exactly_when_they_share_a_secret_or_a_ca() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::open(directory.path(), OffsetDateTime::now_utc());
    let issued = authority
        .unwrap()
        .issue("node", &[], OffsetDateTime::now_utc());
    let certificates = issued.unwrap().directory;
    let secrets = [(); 2].map(|()| ClusterSecrets::generate().unwrap());
    let mut nodes = Vec::new();
    for lines in [&[][..], &[0], &[1], &[0, 1], &[1, 0]] {
        let file = directory.path().join("secret");
        let text = String::from_iter(lines.iter().map(|line| secrets[*line].as_str()));
        squorum_encryption::secret_file::write(&file, &text).unwrap();
        let file = (!lines.is_empty()).then_some(&*file);
        for own in [Some(&*certificates), None] {
            if own.or(file).is_some() {
                let node = NodeIdentity::from_sources(own, file).unwrap();
                nodes.push((node, own.is_some(), lines));
            }
        }
    }
    for (server, server_has_ca, server_lines) in &nodes {
        for (client, client_has_ca, client_lines) in &nodes {
            let expected = *server_has_ca && *client_has_ca
                || server_lines.iter().any(|line| client_lines.contains(line));
            let connected = handshake(server, client.client()).await.is_ok();
            assert_eq!(connected, expected, "{server_lines:?} {client_lines:?}");
        }
    }
}

#[test]
fn paths_are_not_valid_node_names() {
    let (directory, now) = (tempfile::tempdir().unwrap(), OffsetDateTime::now_utc());
    let authority = CertificateAuthority::open(&directory.path().join("tls"), now).unwrap();
    for name in ["", ".", "..", "../node", "node 1"] {
        assert!(authority.issue(name, &[], now).is_err(), "{name}");
    }
}

/// The CA may also sign certificates for client connections. Those must not be accepted as node
/// certificates.
#[tokio::test]
async fn certificates_without_a_valid_node_uri_are_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let node = identity(directory.path(), "node1");
    let read = |file| fs::read_to_string(directory.path().join(file)).unwrap();
    let authority = KeyPair::from_pem(&read("ca-key.pem")).unwrap();
    let issuer = Issuer::from_ca_cert_pem(&read("ca.pem"), authority).unwrap();
    let uri = |text: &str| SanType::URI(text.try_into().unwrap());
    let host = |text: &str| SanType::DnsName(text.try_into().unwrap());
    for (names, is_node) in [
        (vec![uri("squorum://node2")], true),
        (vec![host("node2"), uri("squorum://node2")], true),
        (vec![], false),
        (vec![host("node2")], false),
        (vec![host("squorum.node2")], false),
        (vec![uri("squorum:node2")], false),
        (vec![uri("squorum:/node2")], false),
        (vec![uri("squorum://")], false),
        (vec![uri("SQUORUM://node2")], false),
        (vec![uri("https://node2")], false),
        (vec![uri("squorum://node2/x")], false),
        (vec![uri("squorum://node 2")], false),
        (vec![uri("xsquorum://node2")], false),
        (vec![uri("squorum://node2"), uri("squorum://node3")], false),
    ] {
        let key = KeyPair::generate().unwrap();
        let mut parameters = CertificateParams::default();
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        parameters.subject_alt_names = names.clone();
        let certificate = parameters.signed_by(&key, &issuer).unwrap();
        let mut config = ClientConfig::clone(&node.client());
        config.client_auth_cert_resolver = resolver(certificate.der(), &key);
        let received = handshake(&node, config.into()).await;
        assert_eq!(received.is_ok(), is_node, "{names:?}: {received:?}");
        assert_eq!(is_alert(&received), !is_node, "{names:?}: {received:?}");
    }
}

#[tokio::test]
async fn a_peer_without_a_certificate_is_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let node = identity(directory.path(), "node1");
    let mut config = ClientConfig::clone(&node.client());
    config.client_auth_cert_resolver = std::sync::Arc::new(NoCertificate);
    let rejected = handshake(&node, config.into()).await.unwrap_err();
    assert!(
        rejected.to_string().contains("CertificateRequired"),
        "{rejected}"
    );
}

#[derive(Debug)]
struct NoCertificate;

impl rustls::client::ResolvesClientCert for NoCertificate {
    fn resolve(
        &self,
        _: &[&[u8]],
        _: &[rustls::SignatureScheme],
    ) -> Option<std::sync::Arc<rustls::sign::CertifiedKey>> {
        None
    }

    fn has_certs(&self) -> bool {
        false
    }
}

fn resolver(
    certificate: &CertificateDer<'static>,
    key: &KeyPair,
) -> std::sync::Arc<dyn rustls::client::ResolvesClientCert> {
    let key = PrivateKeyDer::from_pem_slice(key.serialize_pem().as_bytes()).unwrap();
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let key = rustls::sign::CertifiedKey::from_der(vec![certificate.clone()], key, &provider);
    std::sync::Arc::new(rustls::sign::SingleCertAndKey::from(key.unwrap()))
}
