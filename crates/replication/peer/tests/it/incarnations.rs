//! Tests that only the admitted incarnation of a member is accepted.

use squorum_peer::{CallError, Incarnation, Lane};
use squorum_types::NodeId;
use tonic::Code;

use crate::echo::{CLUSTER, Node, ask, ask_as_anyone, peers};

const fn start(number: u64) -> Incarnation {
    Incarnation { count: 1, number }
}

#[tokio::test]
async fn a_caller_by_another_start_is_served_only_what_is_for_anyone() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let caller = peers(1, Some(CLUSTER));
    caller.set_start(start(1));
    caller.set_address(NodeId(2), node.address.to_string());
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    // Any incarnation is accepted until one has been admitted.
    assert_eq!(ask(&connection, "hello").await.unwrap(), "1:hello");
    node.peers.admit(NodeId(1), start(2));
    let rejected = ask(&connection, "hello").await.unwrap_err();
    let is_refused = |error: &CallError| {
        matches!(
            error,
            CallError::Rejected {
                code: Code::Unavailable,
                ..
            }
        )
    };
    assert!(is_refused(&rejected), "{rejected:?}");
    assert!(!rejected.may_have_been_processed());
    let answer = ask_as_anyone(&connection, "hello").await;
    assert_eq!(answer.unwrap(), "1:hello");
    node.peers.admit(NodeId(1), start(1));
    assert_eq!(ask(&connection, "hello").await.unwrap(), "1:hello");
}

#[tokio::test]
async fn an_answer_by_another_start_does_not_count() {
    let node = Node::start(2, Some(CLUSTER)).await;
    node.peers.set_start(start(1));
    let caller = peers(1, Some(CLUSTER));
    caller.set_address(NodeId(2), node.address.to_string());
    caller.admit(NodeId(2), start(2));
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    let error = ask(&connection, "hello").await.unwrap_err();
    assert!(matches!(error, CallError::OtherStart), "{error:?}");
    assert!(error.may_have_been_processed() && !error.is_of_connection());
    let to_any_start = connection.clone().to_any_start();
    assert_eq!(ask(&to_any_start, "hello").await.unwrap(), "1:hello");
    caller.admit(NodeId(2), start(1));
    assert_eq!(ask(&connection, "hello").await.unwrap(), "1:hello");
}

/// Version 0.1.0 does not send an incarnation.
#[tokio::test]
async fn the_first_release_counts_until_all_tell_their_starts() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let caller = peers(1, Some(CLUSTER));
    caller.set_address(NodeId(2), node.address.to_string());
    let connection = caller.connection(NodeId(2), Lane::Request).unwrap();
    node.peers.admit(NodeId(1), start(1));
    caller.admit(NodeId(2), start(1));
    assert_eq!(ask(&connection, "hello").await.unwrap(), "1:hello");
    node.peers.expect_starts();
    assert!(ask(&connection, "hello").await.is_err());
}
