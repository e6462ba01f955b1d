use std::sync::Arc;

use bytes::Bytes;
use squorum_consensus::{FatalError, Group, ProposeError, ReplicatedState, UnknownReason};
use squorum_log::LogError;
use squorum_store::Store;
use squorum_store::memory::{Fault, Operation};
use squorum_store::{Overlay, StateStore, StoreError};

use crate::harness::{
    GROUP, NODE, Node, Proposed, TIMEOUT, bootstrap, entry, propose_all, standalone_transport,
    wait_until,
};

/// Asserts that the failure was reported exactly once, and that the group no longer serves reads or
/// accepts proposals.
async fn assert_failed<O: Send + std::fmt::Debug + 'static>(node: &Node, group: &Group<O>) {
    wait_until("the failure", || !node.failures.lock().is_empty()).await;
    assert!(!group.can_serve_locally());
    let outcome = group.propose(entry(1)).await;
    assert!(
        matches!(
            outcome,
            Err(ProposeError::Stopped | ProposeError::OutcomeUnknown { .. })
        ),
        "{outcome:?}"
    );
    group.clone().shutdown().await;
    let failures = node.failures.lock();
    assert!(
        matches!(failures.as_slice(), [FatalError { group: GROUP, .. }]),
        "{failures:?}"
    );
}

#[tokio::test]
async fn a_failed_commit_stops_the_group() {
    let node = Node::new();
    let group = node.start().await;
    bootstrap(&group).await;
    propose_all(&group, 0..10, 2).await;
    let applied = group.applied_index();
    node.store.inject(Fault {
        operation: Operation::Commit,
        after: 0,
        takes_effect: false,
    });
    let reason = UnknownReason::Stopped;
    assert_eq!(
        group.propose(entry(0)).await,
        Err(ProposeError::OutcomeUnknown { reason })
    );
    assert_failed(&node, &group).await;
    assert_eq!(group.applied_index(), applied);
}

#[tokio::test]
async fn a_failed_sync_stops_the_group() {
    let node = Node::new();
    let (group, log) = node.start_held(node.options()).await;
    log.hold();
    let proposals: Vec<_> = (0..3).map(|number| group.propose(entry(number))).collect();
    wait_until("the append", || log.held() > 0).await;
    log.fail(&LogError::Poisoned {
        reason: "broken".into(),
    });
    let outcomes: Vec<Proposed> = futures::future::join_all(proposals).await;
    let reason = UnknownReason::Stopped;
    assert!(
        outcomes
            .iter()
            .all(|o| *o == Err(ProposeError::OutcomeUnknown { reason }))
    );
    assert_failed(&node, &group).await;
}

#[tokio::test]
async fn a_dropped_completion_stops_the_group() {
    let node = Node::new();
    let (group, log) = node.start_held(node.options()).await;
    log.hold();
    let lost = group.propose(entry(0));
    wait_until("the append", || log.held() > 0).await;
    log.drop_completions();
    let reason = UnknownReason::Stopped;
    let lost = tokio::time::timeout(TIMEOUT, lost).await.unwrap();
    assert_eq!(lost, Err(ProposeError::OutcomeUnknown { reason }));
    assert_failed(&node, &group).await;
}

/// A state machine that panics when it applies an entry.
struct Broken;

impl ReplicatedState for Broken {
    type Outcome = ();

    fn apply(
        &mut self,
        _index: u64,
        _entry: &Bytes,
        _wants_outcome: bool,
        _txn: &mut Overlay<'_, StateStore>,
    ) -> Result<(), StoreError> {
        panic!("simulated invariant violation (this panic is expected)");
    }

    fn committed(&mut self, _index: u64) {}

    fn reload(&mut self, _store: &StateStore) -> Result<(), StoreError> {
        Ok(())
    }
}

#[tokio::test]
async fn a_panic_in_apply_stops_the_group() {
    let node = Node::new();
    let (log, store) = (Arc::new(node.log.clone()), node.store.clone());
    let group: Group<()> = Group::start(
        node.options(),
        log,
        store.handle(),
        Broken,
        standalone_transport(NODE),
        node.on_fatal(),
    )
    .await
    .unwrap();
    group.initialize([NODE]).await.unwrap();
    wait_until("the leader", || group.leadership().ready_to_serve).await;
    let reason = UnknownReason::Stopped;
    assert_eq!(
        group.propose(entry(0)).await,
        Err(ProposeError::OutcomeUnknown { reason })
    );
    assert_failed(&node, &group).await;
}
