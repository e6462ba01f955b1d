//! Tests for restarting a group that has lost its majority.

use squorum_consensus::{ForcedRestart, ReplicatedState};
use squorum_log::LogId;
use squorum_store::Store;
use squorum_types::NodeId;

use crate::cluster::{Cluster, IDS, long_timeouts};
use crate::harness::{GROUP, Node, entry, propose_all, ready, wait_until};

const POSITION: LogId = LogId {
    term: 1 << 32,
    index: 1 << 44,
};

async fn restart_alone(node: &Node) {
    let restart = ForcedRestart {
        group: GROUP,
        node: node.id,
        position: POSITION,
    };
    restart.enter_term(&node.log).await.unwrap();
    let mut ledger = node.ledger();
    let mut index = 1_000;
    let applied = restart.apply_log(&node.log, &node.store.handle(), |entry, txn| {
        index += 1;
        ledger.apply(index, &entry, false, txn).map(drop)
    });
    applied.unwrap();
    restart.finish(&node.store.handle(), |_| Ok(())).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_survivor_keeps_its_whole_log_and_rebuilds_an_old_replica() {
    let mut cluster = Cluster::with(long_timeouts).await;
    let survivor = cluster.leader().await;
    let others = Vec::from_iter(IDS.into_iter().filter(|id| *id != survivor));
    let group = cluster.group(survivor).clone();
    propose_all(&group, 0..10, 1).await;
    cluster.converge().await;
    // One more entry reaches the survivor's log, but is never committed.
    cluster.links.isolate(survivor, others.clone());
    let (last, proposer) = (group.last_log_index(), group.clone());
    tokio::spawn(async move { proposer.propose(entry(10)).await });
    wait_until("the entry to be synced", || group.synced_index() > last).await;
    for id in IDS {
        cluster.kill(id).await;
    }
    cluster.links.heal();

    restart_alone(&cluster.members[&survivor].node).await;
    for _ in 0..2 {
        cluster.start(survivor).await;
        ready(cluster.group(survivor)).await;
        cluster.kill(survivor).await;
    }
    cluster.start(survivor).await;
    cluster.start(others[0]).await;
    let outcome = cluster.propose(&entry(11), None).await;
    assert!(
        outcome.entries == 12 && outcome.index > POSITION.index,
        "{outcome:?}"
    );
    let learners = [NodeId(others[0])].into();
    cluster
        .group(survivor)
        .add_learners(learners)
        .await
        .unwrap();
    assert_eq!(cluster.converge().await.0, 12);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_without_a_survivor_restarts_empty_on_a_node_with_a_tombstone() {
    let node = Node::new();
    node.delete(500).await;
    node.start().await.shutdown().await;
    restart_alone(&node).await;
    let node = node.crash(1);
    let group = node.start().await;
    ready(&group).await;
    assert_eq!(propose_all(&group, 0..1, 1).await[0].0.entries, 1);
    group.shutdown().await;
}
