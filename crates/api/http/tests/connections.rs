//! Tests for stalled clients, the connection limit and server shutdown.

#![allow(clippy::unwrap_used)]

use std::net::SocketAddr;
use std::sync::Arc;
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
const PATIENCE: Duration = Duration::from_secs(60);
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
    go_on: Notify,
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
            self.go_on.notified().await;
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
    async fn say(&self, text: &str) -> TcpStream {
        let mut client = TcpStream::connect(self.address).await.unwrap();
        client.write_all(text.as_bytes()).await.unwrap();
        client
    }
}

/// Reads from the connection until the server closes it.
async fn rest_of(mut client: TcpStream) -> String {
    let mut bytes = Vec::new();
    let read = timeout(PATIENCE, client.read_to_end(&mut bytes)).await;
    // A connection reset also counts as a close.
    let _ = read.expect("the server should close the connection");
    String::from_utf8(bytes).unwrap()
}

#[tokio::test]
async fn a_client_that_does_not_go_on_makes_room_for_others() {
    for limits in [
        Limits {
            head_timeout: SOON,
            ..UNBOUNDED
        },
        Limits {
            connection_time_max: Some(SOON),
            shutdown_grace: SOON,
            ..UNBOUNDED
        },
    ] {
        let port = serve_with(Limits {
            connections_max: 1,
            ..limits
        })
        .await;
        let half = port.say(HALF_A_HEAD).await;
        let whole = port.say("GET / HTTP/1.0\r\n\r\n").await;
        assert!(rest_of(whole).await.ends_with("immediate"), "{limits:?}");
        let answer = rest_of(half).await;
        assert!(!answer.starts_with("HTTP/1.1 200"), "{answer}");
    }
}

#[tokio::test]
async fn there_are_only_so_many_connections() {
    let port = serve_with(Limits {
        connections_max: 1,
        ..UNBOUNDED
    })
    .await;
    let first = port.say("GET /slow HTTP/1.0\r\n\r\n").await;
    port.handler.begun.notified().await;
    let second = port.say("GET /slow HTTP/1.0\r\n\r\n").await;
    let begun = timeout(SOON, port.handler.begun.notified());
    assert!(begun.await.is_err());
    port.handler.go_on.notify_one();
    assert!(rest_of(first).await.ends_with("delayed"));
    port.handler.begun.notified().await;
    port.handler.go_on.notify_one();
    assert!(rest_of(second).await.ends_with("delayed"));
}

#[tokio::test]
async fn at_the_end_requests_under_way_are_answered() {
    let port = serve_with(UNBOUNDED).await;
    let client = port.say("GET /slow HTTP/1.1\r\nHost: a\r\n\r\n").await;
    port.handler.begun.notified().await;
    port.end.send(()).unwrap();
    port.handler.go_on.notify_one();
    assert!(rest_of(client).await.ends_with("delayed"));
    timeout(PATIENCE, port.server).await.unwrap().unwrap();
}

#[tokio::test]
async fn nobody_keeps_the_port_from_ending() {
    let port = serve_with(Limits {
        shutdown_grace: SOON,
        ..UNBOUNDED
    })
    .await;
    let _half = port.say(HALF_A_HEAD).await;
    let _slow = port.say("GET /slow HTTP/1.1\r\nHost: a\r\n\r\n").await;
    port.handler.begun.notified().await;
    port.end.send(()).unwrap();
    timeout(PATIENCE, port.server).await.unwrap().unwrap();
}
