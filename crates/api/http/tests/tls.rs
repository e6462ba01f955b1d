//! Tests for serving TLS and plain HTTP on the same port.

#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use squorum_http::{Connection, Handler, Ingress, Limits, ResponseBody, Server};
use squorum_tls::{
    CertificateAuthority, PairFiles, ServedCertificate, client_config, server_config,
};
use time::OffsetDateTime;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const SOON: Duration = Duration::from_millis(100);
const REQUEST: &[u8] = b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
const LIMITS: Limits = Limits {
    connections_max: 64,
    connections_per_address_max: None,
    eviction_grace: Duration::from_secs(86_400),
    body_bytes_max: 1 << 10,
    discarded_bytes_max: 1 << 10,
    request_bytes_max: 1 << 20,
    response_bytes_max: 64 << 20,
    idle_timeout: TEST_TIMEOUT,
    head_timeout: SOON,
    body_timeout: TEST_TIMEOUT,
    body_bytes_per_second_min: 1,
    write_timeout: TEST_TIMEOUT,
    connection_time_max: None,
    shutdown_grace: TEST_TIMEOUT,
};
/// The size of a body that is too large to fit in the client's and the server's socket buffers.
const BODY_BYTES: usize = 32 << 20;

/// A handler that reports whether a request was encrypted, and signals when its response has been
/// sent.
struct TlsReporter(mpsc::UnboundedSender<()>);

impl Handler for TlsReporter {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        connection.read_body(body).await.unwrap();
        let origin = connection.origin(&head.headers);
        let mut text = match (
            connection.violates_tls_requirement(&origin),
            origin.is_secure,
        ) {
            (true, false) => "refused",
            (false, true) => "encrypted",
            (false, false) => "plain",
            (true, true) => unreachable!(),
        }
        .to_owned();
        if head.uri.path() == "/large" {
            text = "x".repeat(BODY_BYTES);
        }
        let sent = self.0.clone();
        let on_sent = Box::new(move || sent.send(()).unwrap());
        Response::new(connection.body(text.into(), Some(on_sent)).unwrap())
    }
}

struct Served {
    address: SocketAddr,
    ca: PathBuf,
    sent: mpsc::UnboundedReceiver<()>,
    _directory: tempfile::TempDir,
}

async fn serve(requires_tls: bool) -> Served {
    let directory = tempfile::tempdir().unwrap();
    let now = OffsetDateTime::now_utc();
    let ca = CertificateAuthority::open(directory.path(), now).unwrap();
    let issued = ca.issue("node1", &["127.0.0.1".to_owned()], now);
    let issued = issued.unwrap().directory;
    let certificate = ServedCertificate::open(PairFiles {
        certificate: issued.join("node.pem"),
        key: issued.join("node-key.pem"),
    });
    let tls = server_config(certificate.unwrap()).unwrap();
    let address = SocketAddr::from(([127, 0, 0, 1], 0));
    let ingress = Ingress {
        tls: Some(tls.into()),
        requires_tls,
        ..address.into()
    };
    let server = Server::bind(ingress, LIMITS).await.unwrap();
    let address = server.handle().local_address();
    let (sender, sent) = mpsc::unbounded_channel();
    tokio::spawn(server.run(Arc::new(TlsReporter(sender)), std::future::pending()));
    Served {
        address,
        ca: issued.join("ca.pem"),
        sent,
        _directory: directory,
    }
}

impl Served {
    async fn encrypted(&self) -> impl AsyncRead + AsyncWrite + Unpin + use<> {
        let connector = TlsConnector::from(client_config(Some(&self.ca)).unwrap());
        let stream = TcpStream::connect(self.address).await.unwrap();
        let name = ServerName::try_from("127.0.0.1").unwrap();
        connector.connect(name, stream).await.unwrap()
    }
}

async fn response_to(mut stream: impl AsyncRead + AsyncWrite + Unpin) -> String {
    stream.write_all(REQUEST).await.unwrap();
    let mut text = String::new();
    stream.read_to_string(&mut text).await.unwrap();
    text.rsplit("\r\n\r\n").next().unwrap().to_owned()
}

#[tokio::test]
async fn one_port_serves_tls_and_plain_http() {
    for (requires_tls, plain) in [(false, "plain"), (true, "refused")] {
        let served = serve(requires_tls).await;
        let stream = TcpStream::connect(served.address).await.unwrap();
        assert_eq!(response_to(stream).await, plain);
        assert_eq!(response_to(served.encrypted().await).await, "encrypted");
    }
}

#[tokio::test]
async fn the_callback_runs_only_after_the_whole_response_is_written() {
    let mut served = serve(false).await;
    let mut stream = served.encrypted().await;
    let request = b"GET /large HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    stream.write_all(request).await.unwrap();
    let mut some = vec![0; 1 << 20];
    stream.read_exact(&mut some).await.unwrap();
    assert!(timeout(SOON, served.sent.recv()).await.is_err());
    let mut rest = Vec::new();
    stream.read_to_end(&mut rest).await.unwrap();
    assert!(some.len() + rest.len() > BODY_BYTES);
    assert_eq!(served.sent.recv().await, Some(()));

    let mut stream = served.encrypted().await;
    stream.write_all(request).await.unwrap();
    stream.read_exact(&mut some).await.unwrap();
    drop(stream);
    assert!(timeout(SOON, served.sent.recv()).await.is_err());
}

#[tokio::test]
async fn a_stalled_handshake_times_out() {
    let served = serve(false).await;
    let mut stream = TcpStream::connect(served.address).await.unwrap();
    // Send the start of a TLS record, but never the rest.
    stream.write_all(&[22, 3, 1, 2, 0, 1]).await.unwrap();
    let mut byte = [0];
    let ended = timeout(TEST_TIMEOUT, stream.read(&mut byte)).await.unwrap();
    assert_eq!(ended.unwrap_or(0), 0);
}
