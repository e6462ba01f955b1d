//! Tests that once a process has been admitted as a member, other processes with the same node ID
//! are rejected.

use squorum_peer::{CallError, Incarnation, Lane};
use squorum_types::NodeId;
use tonic::Code;

use crate::echo::{CLUSTER, Node, echo_as_non_member, echo_call, peers};

const fn start(number: u64) -> Incarnation {
    Incarnation {
        boot_count: 1,
        nonce: number,
    }
}

#[tokio::test]
async fn an_unadmitted_incarnation_can_call_only_open_services() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let caller = peers(1, Some(CLUSTER));
    caller.set_incarnation(start(1));
    caller.set_address(NodeId(2), node.address.to_string());
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    // Any incarnation is accepted until one has been admitted.
    assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
    node.peers.admit(NodeId(1), start(2));
    let rejected = echo_call(&connection, "hello").await.unwrap_err();
    let is_rejected = |error: &CallError| {
        matches!(
            error,
            CallError::Rejected {
                code: Code::Unavailable,
                ..
            }
        )
    };
    assert!(is_rejected(&rejected), "{rejected:?}");
    assert!(!rejected.may_have_been_processed());
    let response = echo_as_non_member(&connection, "hello").await;
    assert_eq!(response.unwrap(), "1:hello");
    node.peers.admit(NodeId(1), start(1));
    assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
}

#[tokio::test]
async fn a_response_from_an_unadmitted_incarnation_is_rejected() {
    let node = Node::start(2, Some(CLUSTER)).await;
    node.peers.set_incarnation(start(1));
    let caller = peers(1, Some(CLUSTER));
    caller.set_address(NodeId(2), node.address.to_string());
    caller.admit(NodeId(2), start(2));
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    let error = echo_call(&connection, "hello").await.unwrap_err();
    assert!(
        matches!(error, CallError::UnadmittedIncarnation),
        "{error:?}"
    );
    assert!(error.may_have_been_processed() && !error.is_connection_failure());
    let to_any_incarnation = connection.clone().to_any_incarnation();
    assert_eq!(
        echo_call(&to_any_incarnation, "hello").await.unwrap(),
        "1:hello"
    );
    caller.admit(NodeId(2), start(1));
    assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
}

#[tokio::test]
async fn a_process_without_an_incarnation_cannot_act_as_an_admitted_member() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let caller = peers(1, Some(CLUSTER));
    caller.set_address(NodeId(2), node.address.to_string());
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
    node.peers.admit(NodeId(1), start(1));
    assert!(echo_call(&connection, "hello").await.is_err());
}
