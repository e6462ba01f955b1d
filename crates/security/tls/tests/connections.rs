#![allow(clippy::unwrap_used)]

use std::io;
use std::path::Path;
use std::sync::Arc;

use rustls::pki_types::ServerName;
use squorum_tls::{
    CaError, CertificateAuthority, PairFiles, ServedCertificate, client_config, server_config,
};
use time::OffsetDateTime;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio_rustls::{TlsAcceptor, TlsConnector};

fn files(directory: &Path) -> PairFiles {
    PairFiles {
        certificate: directory.join("node.pem"),
        key: directory.join("node-key.pem"),
    }
}

/// Connects to a server that presents `certificate`, using a client that trusts `ca` and expects
/// `host`. Returns the data that the server sends.
async fn handshake(
    certificate: &Arc<ServedCertificate>,
    ca: &Path,
    host: &str,
) -> io::Result<String> {
    let acceptor = TlsAcceptor::from(server_config(Arc::clone(certificate)).unwrap());
    let connector = TlsConnector::from(client_config(Some(ca)).unwrap());
    let (client, server) = duplex(1 << 16);
    let served = async {
        let mut stream = acceptor.accept(server).await?;
        stream.write_all(b"hello").await?;
        stream.shutdown().await
    };
    let received = async {
        let name = ServerName::try_from(host.to_owned()).unwrap();
        let mut stream = connector.connect(name, client).await?;
        let mut text = String::new();
        stream.read_to_string(&mut text).await?;
        Ok(text)
    };
    let (_, text) = tokio::join!(served, received);
    text
}

#[tokio::test]
async fn a_certificate_is_valid_only_for_its_hosts_and_its_ca() {
    let directory = tempfile::tempdir().unwrap();
    let now = OffsetDateTime::now_utc();
    let authority = CertificateAuthority::open(directory.path(), now).unwrap();
    let hosts = ["sqs.internal", "10.0.0.7", "::1"].map(str::to_owned);
    let issued = authority.issue("node1", &hosts, now).unwrap();
    let certificate = ServedCertificate::open(files(&issued.directory)).unwrap();
    let ca = issued.directory.join("ca.pem");
    for host in ["sqs.internal", "10.0.0.7", "::1"] {
        assert_eq!(handshake(&certificate, &ca, host).await.unwrap(), "hello");
    }
    for host in ["internal", "x.sqs.internal", "10.0.0.8", "node1"] {
        assert!(handshake(&certificate, &ca, host).await.is_err(), "{host}");
    }
    let elsewhere = tempfile::tempdir().unwrap();
    CertificateAuthority::open(elsewhere.path(), now).unwrap();
    let foreign = elsewhere.path().join("ca.pem");
    let rejected = handshake(&certificate, &foreign, "sqs.internal").await;
    assert!(rejected.unwrap_err().to_string().contains("UnknownIssuer"));
}

#[tokio::test]
async fn a_failed_reload_keeps_the_previous_certificate() {
    let directory = tempfile::tempdir().unwrap();
    let now = OffsetDateTime::now_utc();
    let issue = |host: &str| {
        let authority = CertificateAuthority::open(directory.path(), now).unwrap();
        authority.issue("node1", &[host.to_owned()], now).unwrap()
    };
    let issued = issue("old.internal");
    let (files, ca) = (files(&issued.directory), issued.directory.join("ca.pem"));
    let certificate = ServedCertificate::open(files.clone()).unwrap();
    let old_key = std::fs::read(&files.key).unwrap();

    issue("new.internal");
    std::fs::write(&files.key, old_key).unwrap();
    assert!(certificate.reload().is_err());
    assert!(handshake(&certificate, &ca, "old.internal").await.is_ok());

    issue("new.internal");
    certificate.reload().unwrap();
    assert!(handshake(&certificate, &ca, "new.internal").await.is_ok());
    assert!(handshake(&certificate, &ca, "old.internal").await.is_err());
}

#[test]
fn invalid_input_produces_specific_errors() {
    let directory = tempfile::tempdir().unwrap();
    let (path, now) = (directory.path(), OffsetDateTime::now_utc());
    let authority = CertificateAuthority::open(path, now).unwrap();
    assert!(authority.is_new && !CertificateAuthority::open(path, now).unwrap().is_new);
    for host in ["", "a b", "a..b", "http://a", &"a".repeat(64)] {
        let rejected = authority.issue("node1", &[host.to_owned()], now);
        assert!(matches!(rejected, Err(CaError::Host(_))), "{host}");
    }
    let files = files(&authority.issue("node1", &[], now).unwrap().directory);
    let error = |now| files.read(now).unwrap_err().to_string();
    let year = time::Duration::days(366);
    assert!(error(now + year).contains(" expired on "));
    assert!(error(now - year).contains("check the system clock"));
    let swapped = PairFiles {
        certificate: files.key.clone(),
        key: files.certificate.clone(),
    };
    let rejected = swapped.read(now).unwrap_err().to_string();
    assert!(
        rejected.ends_with(
            "node-key.pem contains no PEM-encoded certificate: its first block is labeled \
             PRIVATE KEY"
        ),
        "{rejected}"
    );
    std::fs::remove_file(path.join("ca-key.pem")).unwrap();
    let incomplete = CertificateAuthority::open(path, now);
    assert!(matches!(incomplete, Err(CaError::Incomplete(_))));
}
