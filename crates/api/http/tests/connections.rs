//! Tests for stalled clients, the connection limit and server shutdown.

#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use squorum_http::{Connection, Handler, Limits, ResponseBody, Server};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// A generous timeout that expires only if a test fails.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const NEVER: Duration = Duration::from_secs(86_400);
const SOON: Duration = Duration::from_millis(50);
const UNBOUNDED: Limits = Limits {
    connections_max: 64,
    connections_per_address_max: None,
    eviction_grace: NEVER,
    body_bytes_max: 1 << 10,
    discarded_bytes_max: 1 << 10,
    request_bytes_max: 1 << 20,
    response_bytes_max: 1 << 20,
    idle_timeout: NEVER,
    head_timeout: NEVER,
    body_timeout: NEVER,
    body_bytes_per_second_min: 1,
    write_timeout: NEVER,
    connection_time_max: None,
    shutdown_grace: NEVER,
};
const HALF_A_HEAD: &str = "GET / HTTP/1.1\r\nHost:";

/// A handler that responds immediately, except to requests for `/slow`.
#[derive(Default)]
struct Slow {
    /// Notified when a slow request has started.
    begun: Notify,
    /// Notified by the test to let a slow request finish.
    resume: Notify,
}

impl Handler for Slow {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        connection.read_body(body).await.unwrap();
        let text = if head.uri.path() == "/slow" {
            self.begun.notify_one();
            self.resume.notified().await;
            "delayed"
        } else {
            "immediate"
        };
        Response::new(connection.body(text.into(), None).unwrap())
    }
}

struct Port {
    address: SocketAddr,
    handler: Arc<Slow>,
    end: oneshot::Sender<()>,
    server: JoinHandle<()>,
}

async fn serve_with(limits: Limits) -> Port {
    let server = Server::bind(SocketAddr::from(([127, 0, 0, 1], 0)), limits);
    let server = server.await.unwrap();
    let (end, ended) = oneshot::channel();
    let handler = Arc::new(Slow::default());
    let ended = async {
        let _ = ended.await;
    };
    Port {
        address: server.handle().local_address(),
        server: tokio::spawn(server.run(Arc::clone(&handler), ended)),
        handler,
        end,
    }
}

impl Port {
    async fn send(&self, text: &str) -> TcpStream {
        let mut client = TcpStream::connect(self.address).await.unwrap();
        client.write_all(text.as_bytes()).await.unwrap();
        client
    }
}

/// Reads from the connection until the server closes it.
async fn read_until_closed(mut client: TcpStream) -> String {
    let mut bytes = Vec::new();
    let read = timeout(TEST_TIMEOUT, client.read_to_end(&mut bytes)).await;
    // Ignore read errors, because the server may close the connection with a reset.
    let _ = read.expect("the server should close the connection");
    String::from_utf8(bytes).unwrap()
}

#[tokio::test]
async fn a_stalled_client_releases_its_slot() {
    for limits in [
        Limits {
            head_timeout: SOON,
            ..UNBOUNDED
        },
        Limits {
            connection_time_max: Some(SOON),
            write_timeout: SOON,
            shutdown_grace: SOON,
            ..UNBOUNDED
        },
    ] {
        let port = serve_with(Limits {
            connections_max: 1,
            ..limits
        })
        .await;
        let half = port.send(HALF_A_HEAD).await;
        let whole = port.send("GET / HTTP/1.0\r\n\r\n").await;
        assert!(
            read_until_closed(whole).await.ends_with("immediate"),
            "{limits:?}"
        );
        let response = read_until_closed(half).await;
        assert!(!response.starts_with("HTTP/1.1 200"), "{response}");
    }
}

#[tokio::test]
async fn the_connection_limit_is_enforced() {
    let port = serve_with(Limits {
        connections_max: 1,
        ..UNBOUNDED
    })
    .await;
    let first = port.send("GET /slow HTTP/1.0\r\n\r\n").await;
    port.handler.begun.notified().await;
    let second = port.send("GET /slow HTTP/1.0\r\n\r\n").await;
    let begun = timeout(SOON, port.handler.begun.notified());
    assert!(begun.await.is_err());
    port.handler.resume.notify_one();
    assert!(read_until_closed(first).await.ends_with("delayed"));
    port.handler.begun.notified().await;
    port.handler.resume.notify_one();
    assert!(read_until_closed(second).await.ends_with("delayed"));
}

#[tokio::test]
async fn pending_requests_complete_during_shutdown() {
    let port = serve_with(UNBOUNDED).await;
    let client = port.send("GET /slow HTTP/1.1\r\nHost: a\r\n\r\n").await;
    port.handler.begun.notified().await;
    port.end.send(()).unwrap();
    port.handler.resume.notify_one();
    assert!(read_until_closed(client).await.ends_with("delayed"));
    timeout(TEST_TIMEOUT, port.server).await.unwrap().unwrap();
}

#[tokio::test]
async fn clients_cannot_block_shutdown() {
    let port = serve_with(Limits {
        shutdown_grace: SOON,
        ..UNBOUNDED
    })
    .await;
    let _half = port.send(HALF_A_HEAD).await;
    let _slow = port.send("GET /slow HTTP/1.1\r\nHost: a\r\n\r\n").await;
    port.handler.begun.notified().await;
    port.end.send(()).unwrap();
    timeout(TEST_TIMEOUT, port.server).await.unwrap().unwrap();
}

/// A handler that closes its client's socket just before it responds, so that the runtime has no chance
/// to notice.
struct Abandoned(Mutex<Option<(std::net::TcpStream, oneshot::Sender<()>)>>);

impl Handler for Abandoned {
    async fn respond(
        &self,
        _: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (client, sent) = self.0.lock().unwrap().take().unwrap();
        drop(client);
        let on_sent = Box::new(move || sent.send(()).unwrap());
        Response::new(connection.body("late".into(), Some(on_sent)).unwrap())
    }
}

#[tokio::test]
async fn a_response_to_a_client_that_has_gone_is_not_reported_as_sent() {
    let server = Server::bind(SocketAddr::from(([127, 0, 0, 1], 0)), UNBOUNDED);
    let server = server.await.unwrap();
    let mut client = TcpStream::connect(server.handle().local_address())
        .await
        .unwrap();
    client
        .write_all(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        .await
        .unwrap();
    let (sent, was_sent) = oneshot::channel();
    let handler = Abandoned(Mutex::new(Some((client.into_std().unwrap(), sent))));
    tokio::spawn(server.run(Arc::new(handler), std::future::pending()));
    assert!(timeout(TEST_TIMEOUT, was_sent).await.unwrap().is_err());
}
