use squorum_store::Store;

use crate::harness::{Node, bootstrap, check, checkpoint, propose_all, ready, wait_until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_checkpoint_purges_exactly_what_was_applied_before_its_flush() {
    let node = Node::new();
    let group = node.start().await;
    bootstrap(&group).await;
    let mut summary = check((0, 0), &propose_all(&group, 0..300, 16).await);

    let mark = group.begin_checkpoint();
    assert_eq!(mark.index(), group.applied_index());
    // Apply more entries after the checkpoint has begun. They will be flushed too, but they must
    // not be purged.
    summary = check(summary, &propose_all(&group, 300..400, 16).await);
    node.store.flush().unwrap();
    let index = mark.index();
    assert_eq!(node.purged_index(), None);
    group.finish_checkpoint(mark.clone()).await.unwrap();
    wait_until("the purge", || node.purged_index() == index).await;
    // Completing the same checkpoint again has no effect.
    group.finish_checkpoint(mark).await.unwrap();

    checkpoint(&node, &group).await;
    let applied = group.applied_index();
    wait_until("the purge", || node.purged_index() == applied).await;
    summary = check(summary, &propose_all(&group, 400..450, 16).await);
    assert_eq!(node.purged_index(), applied);
    group.shutdown().await;

    let node = node.crash(7);
    let group = node.start().await;
    ready(&group).await;
    assert_eq!(node.ledger().summary(), summary);
    // The group must also be able to take a checkpoint after a restart. Everything in a freshly
    // opened store is already on disk and needs no further flush.
    checkpoint(&node, &group).await;
    check(summary, &propose_all(&group, 450..500, 16).await);
    group.shutdown().await;
    assert!(node.failures.lock().is_empty());
}

#[tokio::test]
async fn a_checkpoint_retains_the_configured_log_size() {
    let node = Node::new();
    let mut options = node.options();
    options.log_bytes_kept = 200_000;
    let log = std::sync::Arc::new(node.log.clone());
    let group = node.try_start(options, log).await.unwrap();
    bootstrap(&group).await;
    let body = bytes::Bytes::from(vec![7; 10_000]);
    for _ in 0..100 {
        group.propose(body.clone()).await.unwrap();
    }
    checkpoint(&node, &group).await;
    wait_until("the purge", || node.purged_index().is_some()).await;
    let kept = |node: &Node| group.last_log_index().unwrap() - node.purged_index().unwrap();
    assert!((20..=30).contains(&kept(&node)), "{} kept", kept(&node));
    // A second checkpoint purges nothing, because the same entries are still within the retention
    // limit.
    checkpoint(&node, &group).await;
    assert!((20..=30).contains(&kept(&node)), "{} kept", kept(&node));
    group.shutdown().await;

    // The sizes of old entries are unknown after a restart, so they are retained until enough new
    // entries have been appended.
    let node = node.crash(1);
    let mut options = node.options();
    options.log_bytes_kept = 200_000;
    let log = std::sync::Arc::new(node.log.clone());
    let group = node.try_start(options, log).await.unwrap();
    ready(&group).await;
    let purged = node.purged_index();
    group.propose(body.clone()).await.unwrap();
    checkpoint(&node, &group).await;
    assert_eq!(node.purged_index(), purged);
    for _ in 0..100 {
        group.propose(body.clone()).await.unwrap();
    }
    checkpoint(&node, &group).await;
    wait_until("the purge", || node.purged_index() > purged).await;
}
