//! Tests how a node handles programs that are not cluster members, such as a proxy at a peer's
//! address or an outside client on the peer port.

use std::convert::Infallible;
use std::future::ready;
use std::net::SocketAddr;

use http::{Response, StatusCode};
use hyper::server::conn::http2::Builder;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use squorum_peer::{CallError, Lane};
use squorum_types::NodeId;
use tokio::net::TcpListener;

use crate::echo::{CLUSTER, CONNECTIONS_MAX, Node, echo_as_non_member, echo_call, peers};

/// Starts a mock proxy that responds to every request with `status` and `headers`.
async fn non_member(status: u16, headers: &'static [(&'static str, &'static str)]) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (stream, _) = listener.accept().await.unwrap();
        let service = service_fn(move |_| {
            let mut response = Response::new(String::new());
            *response.status_mut() = StatusCode::from_u16(status).unwrap();
            for (name, value) in headers {
                response.headers_mut().insert(*name, value.parse().unwrap());
            }
            ready(Ok::<_, Infallible>(response))
        });
        let connection = Builder::new(TokioExecutor::new());
        let _ = connection
            .serve_connection(TokioIo::new(stream), service)
            .await;
    });
    address
}

#[tokio::test]
async fn a_proxy_error_means_an_unknown_outcome_and_no_removal() {
    const GRPC: (&str, &str) = ("content-type", "application/grpc");
    let responses: [(u16, &[(&str, &str)]); 6] = [
        (403, &[]),
        (502, &[]),
        (504, &[]),
        // A gRPC response with neither a status nor a message.
        (200, &[GRPC]),
        (
            200,
            &[
                GRPC,
                ("grpc-status", "7"),
                ("grpc-message", "RBAC: access denied"),
            ],
        ),
        (200, &[GRPC, ("grpc-status", "14")]),
    ];
    for (status, headers) in responses {
        let peers = peers(1, Some(CLUSTER));
        peers.set_address(NodeId(2), non_member(status, headers).await.to_string());
        let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
        let error = echo_call(&connection, "hello").await.unwrap_err();
        assert!(
            matches!(error, CallError::UnknownSender { .. }),
            "{error:?}"
        );
        assert!(error.may_have_been_processed(), "{status} {headers:?}");
        assert!(!error.reports_removal_of(NodeId(1)), "{status} {headers:?}");
    }
}

#[tokio::test]
async fn non_members_cannot_exhaust_the_port() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let connect = |id, cluster| {
        let peers = peers(id, cluster);
        peers.set_address(NodeId(2), node.address.to_string());
        (peers.connection(NodeId(2), Lane::Request).unwrap(), peers)
    };
    let mut non_members = Vec::new();
    for id in (100..).take(CONNECTIONS_MAX) {
        let (connection, peers) = connect(id, None);
        // Send a request so that the server does not close the connection for being unused.
        assert!(echo_as_non_member(&connection, "hello").await.is_ok());
        non_members.push((connection, peers));
    }
    let (member, _peers) = connect(1, Some(CLUSTER));
    assert!(echo_call(&member, "hello").await.is_ok());
}
