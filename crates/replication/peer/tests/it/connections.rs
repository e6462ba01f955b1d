use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use squorum_peer::{BACKOFF_MAX, CallError, Connection, Lane};
use squorum_types::NodeId;
use tonic::Code;

use crate::echo::{
    CLUSTER, Node, TIMEOUT, TestDialer, echo_call, echo_with_timeout, peers, peers_over,
};

/// Repeats a request until it succeeds, and returns the number of attempts.
async fn retry_until_success(connection: &Connection, timeout: Duration) -> u32 {
    let started = Instant::now();
    for attempts in 1.. {
        if echo_with_timeout(connection, "/test.Echo/Ask", "hello", timeout)
            .await
            .is_ok()
        {
            return attempts;
        }
        assert!(started.elapsed() < TIMEOUT);
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    unreachable!()
}

#[tokio::test]
async fn a_node_that_restarts_is_found_again() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let address = node.address;
    let peers = peers(1, Some(CLUSTER));
    peers.set_address(NodeId(2), address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    echo_call(&connection, "hello").await.unwrap();

    // A restart between two calls is invisible to the caller.
    node.stop().await;
    let node = Node::start_at(2, Some(CLUSTER), address).await;
    echo_call(&connection, "hello").await.unwrap();

    // Many failed calls must not increase the backoff beyond its maximum.
    node.stop().await;
    for _ in 0..200 {
        let error = echo_call(&connection, "hello").await.unwrap_err();
        assert!(!error.may_have_been_processed(), "{error}");
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    let node = Node::start_at(2, Some(CLUSTER), address).await;
    tokio::time::sleep(BACKOFF_MAX).await;
    echo_call(&connection, "hello").await.unwrap();
    assert_eq!(node.echo.calls.load(Ordering::SeqCst), 1);
}

#[tokio::test]
async fn a_connection_follows_an_address_change() {
    let first = Node::start(2, Some(CLUSTER)).await;
    let second = Node::start(2, Some(CLUSTER)).await;
    let dialer = TestDialer::default();
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), first.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    for _ in 0..3 {
        echo_call(&connection, "hello").await.unwrap();
        peers.set_address(NodeId(2), first.address.to_string());
    }
    assert_eq!(dialer.dials.load(Ordering::SeqCst), 1);
    peers.set_address(NodeId(2), second.address.to_string());
    echo_call(&connection, "hello").await.unwrap();
    assert_eq!(second.echo.calls.load(Ordering::SeqCst), 1);
}

/// A stopped process accepts connections but never responds. The client must back off instead of
/// reconnecting continuously, and the old connection must not block calls after the process
/// resumes.
#[tokio::test]
async fn an_unresponsive_connection_is_replaced() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let dialer = TestDialer::default();
    dialer.is_unresponsive.store(true, Ordering::SeqCst);
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), node.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Control).unwrap();
    let short = Duration::from_millis(10);
    let dials = || dialer.dials.load(Ordering::SeqCst);
    let started = Instant::now();
    let mut late = 0;
    while started.elapsed() < Duration::from_millis(500) || dials() < 2 {
        assert!(
            started.elapsed() < TIMEOUT,
            "the connection was not replaced"
        );
        match echo_with_timeout(&connection, "/test.Echo/Ask", "hello", short).await {
            // The call has timed out, or was in flight when an unanswered ping ended its connection.
            Err(error) if error.may_have_been_processed() => late += 1,
            Err(error) => assert!(matches!(error, CallError::Unreachable { .. }), "{error}"),
            Ok(response) => panic!("{response}"),
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    // Check that the client backed off. The delay starts small and doubles, so allow six quick
    // attempts, plus one more for every `BACKOFF_MAX` that has elapsed.
    let longest = started.elapsed().as_millis() / BACKOFF_MAX.as_millis();
    let dials = dials();
    assert!(u128::from(dials) <= 6 + longest, "{dials} dials");
    assert!(
        late >= dials,
        "every connection carried at least one request"
    );

    dialer.is_unresponsive.store(false, Ordering::SeqCst);
    retry_until_success(&connection, TIMEOUT).await;
}

/// The call fails long before its own timeout, because the peer does not respond to pings.
#[tokio::test]
async fn pings_detect_an_unresponsive_peer() {
    let dialer = TestDialer::default();
    dialer.is_unresponsive.store(true, Ordering::SeqCst);
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), "127.0.0.1:1".to_string());
    let connection = peers.connection(NodeId(2), Lane::Append).unwrap();
    let error = echo_call(&connection, "hello").await.unwrap_err();
    assert!(error.may_have_been_processed(), "{error}");
    assert!(matches!(error, CallError::Unreachable { .. }), "{error}");
}

#[tokio::test]
async fn a_timeout_keeps_the_connection_and_its_other_calls() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let dialer = TestDialer::default();
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), node.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    echo_call(&connection, "hello").await.unwrap();
    let other = tokio::spawn({
        let connection = connection.clone();
        async move {
            echo_with_timeout(
                &connection,
                "/test.Echo/Ask",
                "sleep",
                Duration::from_millis(400),
            )
            .await
        }
    });
    let short = Duration::from_millis(50);
    let error = echo_with_timeout(&connection, "/test.Echo/Ask", "sleep", short)
        .await
        .unwrap_err();
    assert!(matches!(error, CallError::TimedOut { .. }), "{error}");
    assert!(error.may_have_been_processed());
    assert_eq!(retry_until_success(&connection, TIMEOUT).await, 1);
    assert_eq!(dialer.dials.load(Ordering::SeqCst), 1);
    let error = other.await.unwrap().unwrap_err();
    assert!(matches!(error, CallError::TimedOut { .. }), "{error}");
}

#[tokio::test]
async fn a_rejection_does_not_close_the_connection() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let dialer = TestDialer::default();
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), node.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    for _ in 0..3 {
        let error = echo_call(&connection, "refuse").await.unwrap_err();
        match error {
            CallError::Rejected { code, message } => {
                assert_eq!(
                    (code, message.as_str()),
                    (Code::ResourceExhausted, "rejected on request")
                );
            }
            other => panic!("{other}"),
        }
    }
    assert_eq!(dialer.dials.load(Ordering::SeqCst), 1);
}

/// Shutdown gives in-flight calls a short grace period but does not wait for them indefinitely.
#[tokio::test]
async fn shutdown_does_not_wait_for_stuck_calls() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let peers = peers(1, Some(CLUSTER));
    peers.set_address(NodeId(2), node.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    let sleeping = tokio::spawn(async move { echo_call(&connection, "sleep").await });
    while node.echo.calls.load(Ordering::SeqCst) == 0 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    tokio::time::timeout(TIMEOUT / 2, node.stop())
        .await
        .unwrap();
    let error = sleeping.await.unwrap().unwrap_err();
    assert!(error.may_have_been_processed(), "{error}");
}

#[tokio::test]
async fn only_an_idle_connection_is_closed() {
    let node = Node::start(2, Some(CLUSTER)).await;
    let dialer = TestDialer::default();
    let peers = peers_over(1, Some(CLUSTER), Arc::new(dialer.clone()));
    peers.set_address(NodeId(2), node.address.to_string());
    let connection = peers.connection(NodeId(2), Lane::Request).unwrap();
    let dials_after_checks = async |checks| {
        (0..checks).for_each(|_| peers.close_idle_connections());
        echo_call(&connection, "hello").await.unwrap();
        dialer.dials.load(Ordering::SeqCst)
    };
    assert_eq!(dials_after_checks(0).await, 1);
    assert_eq!(dials_after_checks(1).await, 1);
    assert_eq!(dials_after_checks(2).await, 2);

    // A call that is in progress keeps the connection open, however long it takes.
    tokio::select! {
        biased;
        response = echo_call(&connection, "sleep") => panic!("{response:?}"),
        dials = dials_after_checks(3) => assert_eq!(dials, 2),
    }
}

#[tokio::test]
async fn only_a_peers_own_address_counts_toward_its_wire_time() {
    let peer = Node::start(2, Some(CLUSTER)).await;
    let other = Node::start(3, Some(CLUSTER)).await;
    let peers = peers(1, Some(CLUSTER));
    peers.set_address(NodeId(2), peer.address.to_string());

    let search = peers.connection_at(NodeId(2), &other.address.to_string());
    echo_call(&search, "hello").await.unwrap_err();
    assert_eq!(peers.wire(NodeId(2)), Duration::ZERO);

    let poll = peers.connection_at(NodeId(2), &peer.address.to_string());
    echo_call(&poll, "hello").await.unwrap();
    assert!(peers.wire(NodeId(2)) > Duration::ZERO);
}
