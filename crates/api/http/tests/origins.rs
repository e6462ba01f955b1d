//! Tests for multiple listeners and for load balancers that use the PROXY protocol.

#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use ppp::{v1, v2};
use squorum_http::{Connection, Handler, Ingress, Limits, Listener, ResponseBody, Server};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// A generous timeout that expires only if a test fails.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const NEVER: Duration = Duration::from_secs(86_400);
const LIMITS: Limits = Limits {
    connections_max: 1,
    connections_per_address_max: None,
    eviction_grace: NEVER,
    body_bytes_max: 0,
    discarded_bytes_max: 0,
    request_bytes_max: 0,
    response_bytes_max: 1 << 10,
    idle_timeout: NEVER,
    head_timeout: NEVER,
    body_timeout: NEVER,
    body_bytes_per_second_min: 1,
    write_timeout: NEVER,
    connection_time_max: None,
    shutdown_grace: NEVER,
};
const REQUEST: &[u8] = b"GET / HTTP/1.0\r\n\r\n";

/// A handler that responds with the origin of the request.
struct Echo;

impl Handler for Echo {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        connection.read_body(body).await.unwrap();
        let origin = connection.origin(&head.headers);
        let text = format!("{} {}", origin.address, origin.endpoint.unwrap());
        Response::new(connection.body(text.into(), None).unwrap())
    }
}

/// Starts a server that allows one connection. Returns the addresses of a plain listener and of a
/// listener that requires PROXY headers.
async fn serve(trusted_proxies: &[&str], limits: Limits) -> [SocketAddr; 2] {
    let listener = |name: &str| Listener {
        name: Some(name.into()),
        requires_proxy_header: name == "behind",
        ..SocketAddr::from(([127, 0, 0, 1], 0)).into()
    };
    let ingress = Ingress {
        listeners: vec![listener("plain"), listener("behind")],
        trusted_proxies: trusted_proxies
            .iter()
            .map(|network| network.parse().unwrap())
            .collect(),
        ..Ingress::default()
    };
    let server = Server::bind(ingress, limits).await.unwrap();
    let addresses = server.handle().local_addresses().try_into().unwrap();
    tokio::spawn(server.run(Arc::new(Echo), std::future::pending()));
    addresses
}

/// Sends each part in a separate packet, then reads until the connection closes. Returns the
/// response body if the request succeeded, and the raw response otherwise.
async fn response_to(address: SocketAddr, parts: impl IntoIterator<Item = &[u8]>) -> String {
    let mut client = TcpStream::connect(address).await.unwrap();
    client.set_nodelay(true).unwrap();
    for part in parts {
        // Ignore write errors, because the server may have closed the connection already.
        let _ = client.write_all(part).await;
        tokio::task::yield_now().await;
    }
    let mut bytes = Vec::new();
    let read = timeout(TEST_TIMEOUT, client.read_to_end(&mut bytes)).await;
    // Ignore read errors, because the server may close the connection with a reset.
    let _ = read.expect("the server should close the connection");
    let text = String::from_utf8(bytes).unwrap();
    match text.split_once("\r\n\r\n") {
        Some((head, body)) if head.contains(" 200 ") => body.to_owned(),
        _ => text,
    }
}

fn version_1() -> Vec<u8> {
    v1::Addresses::from(ends()).to_string().into_bytes()
}

fn version_2(command: v2::Command) -> Vec<u8> {
    let command = v2::Version::Two | command;
    v2::Builder::with_addresses(command, v2::Protocol::Stream, ends())
        .build()
        .unwrap()
}

fn ends() -> (SocketAddr, SocketAddr) {
    (
        "192.0.2.1:1234".parse().unwrap(),
        "192.0.2.2:80".parse().unwrap(),
    )
}

#[tokio::test]
async fn a_proxy_header_identifies_the_client() {
    let [plain, behind] = serve(&["127.0.0.0/8"], LIMITS).await;
    assert_eq!(response_to(plain, [REQUEST]).await, "127.0.0.1 plain");
    for (header, address) in [
        (version_1(), "192.0.2.1"),
        (version_2(v2::Command::Proxy), "192.0.2.1"),
        (version_2(v2::Command::Local), "127.0.0.1"),
    ] {
        let all = [&header, REQUEST].concat();
        let expected = format!("{address} behind");
        assert_eq!(response_to(behind, [all.as_slice()]).await, expected);
        assert_eq!(response_to(behind, all.chunks(1)).await, expected);
    }
}

#[tokio::test]
async fn a_connection_without_a_required_header_is_closed() {
    let soon = Limits {
        head_timeout: Duration::from_millis(50),
        ..LIMITS
    };
    let [plain, behind] = serve(&["127.0.0.0/8"], soon).await;
    let begun = &version_1()[..20];
    for bytes in [REQUEST, b"PROXY TCP4\r\n", begun, b""] {
        assert_eq!(
            response_to(behind, [bytes]).await,
            "",
            "{}",
            bytes.escape_ascii()
        );
    }
    // Check that the rejected connections have released the server's only slot. Then check that a
    // plain listener does not accept a PROXY header.
    assert_eq!(response_to(plain, [REQUEST]).await, "127.0.0.1 plain");
    let header = [&version_1(), REQUEST].concat();
    let rejected = response_to(plain, [header.as_slice()]).await;
    assert!(rejected.starts_with("HTTP/1.1 400"), "{rejected}");
}

#[tokio::test]
async fn proxy_headers_are_accepted_only_from_trusted_proxies() {
    let header = [&version_1(), REQUEST].concat();
    let [_, behind] = serve(&[], LIMITS).await;
    assert_eq!(response_to(behind, [header.as_slice()]).await, "");
    let [_, behind] = serve(&["10.0.0.0/8"], LIMITS).await;
    assert_eq!(response_to(behind, [header.as_slice()]).await, "");
}
