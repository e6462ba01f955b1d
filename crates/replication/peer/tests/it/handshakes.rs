use squorum_peer::{CallError, Lane};
use squorum_types::NodeId;
use tonic::Code;

use crate::echo::{CLUSTER, Node, echo_as_non_member, echo_call, peers};

fn rejection(result: Result<String, CallError>) -> String {
    match result {
        Err(CallError::Rejected {
            code: Code::FailedPrecondition,
            message,
        }) => message,
        other => panic!("expected a rejection, got {other:?}"),
    }
}

#[tokio::test]
async fn the_server_identifies_the_caller_on_every_lane() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let peers = peers(1, Some(CLUSTER));
    assert!(peers.connection(NodeId(2), Lane::Control).is_err());
    peers.set_address(NodeId(2), node.address.to_string());
    for lane in [Lane::Control, Lane::Append, Lane::Snapshot, Lane::Request] {
        let connection = peers.connection(NodeId(2), lane).unwrap();
        assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
    }
}

#[tokio::test]
async fn non_members_can_call_only_open_services() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let address = node.address.to_string();
    let foreign = peers(1, Some([8; 16]));
    foreign.set_address(NodeId(2), address.clone());
    let connection = foreign.connection(NodeId(2), Lane::Request).unwrap();
    assert!(rejection(echo_call(&connection, "hello").await).contains("in cluster"));
    assert_eq!(
        echo_as_non_member(&connection, "hello").await.unwrap(),
        "1:hello"
    );

    let without_cluster = peers(3, None);
    let connection = without_cluster.connection_to(&address);
    assert!(rejection(echo_call(&connection, "hello").await).contains("not in a cluster"));
    assert_eq!(
        echo_as_non_member(&connection, "hello").await.unwrap(),
        "3:hello"
    );
    // Once the caller joins the cluster, its requests include the cluster ID. They are still
    // rejected, because this connection does not specify a target node.
    without_cluster.set_cluster(CLUSTER);
    assert!(
        rejection(echo_call(&connection, "hello").await).contains("does not specify a target node")
    );
}

#[tokio::test]
async fn a_request_for_another_node_is_rejected() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let misaddressed = peers(1, Some(CLUSTER));
    misaddressed.set_address(NodeId(9), node.address.to_string());
    let connection = misaddressed.connection(NodeId(9), Lane::Request).unwrap();
    assert!(
        rejection(echo_call(&connection, "hello").await).contains("this is node 0000000000000002")
    );
    assert!(
        rejection(echo_as_non_member(&connection, "hello").await)
            .contains("this is node 0000000000000002")
    );
    assert_eq!(node.echo.calls.load(std::sync::atomic::Ordering::SeqCst), 0);
}

#[tokio::test]
async fn a_removed_member_is_notified_of_its_removal() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let former = peers(1, Some(CLUSTER));
    former.set_address(NodeId(2), node.address.to_string());
    let connection = former.connection(NodeId(2), Lane::Request).unwrap();
    assert_eq!(echo_call(&connection, "hello").await.unwrap(), "1:hello");
    node.peers.set_address(NodeId(1), "there:1".to_owned());
    node.peers.mark_removed(NodeId(1));
    assert_eq!(node.peers.address(NodeId(1)), None);
    let rejected = echo_call(&connection, "hello").await.unwrap_err();
    assert!(rejected.reports_removal_of(NodeId(1)), "{rejected}");
    // A removed member can still call services that are open to non-members.
    let response = echo_as_non_member(&connection, "hello").await;
    assert_eq!(response.unwrap(), "1:hello");
}
