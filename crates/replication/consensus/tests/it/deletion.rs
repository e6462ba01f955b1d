//! Tests for deleting a replica and creating it again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::{
    Comparison, History, InitializeError, StartError, applied_in, finish_deletions, holds_entry,
};
use squorum_log::{LogId, Tombstone};
use squorum_store::Store;
use squorum_types::NodeId;

use crate::cluster::{Cluster, IDS, long_timeouts};
use crate::harness::{GROUP, NODE, Node, bootstrap, checkpoint, entry, propose_all, wait_until};

fn nodes<const N: usize>(ids: [u64; N]) -> BTreeSet<NodeId> {
    ids.map(NodeId).into()
}

/// Returns the leader and the two other members.
async fn roles(cluster: &Cluster) -> [u64; 3] {
    let leader = cluster.leader().await;
    let mut ids = IDS;
    ids.sort_by_key(|id| *id != leader);
    ids
}

/// Returns a stopped node whose replica has a few flushed entries, and the ID of the last one.
async fn stopped_node() -> (Node, LogId) {
    let node = Node::new();
    let group = node.start().await;
    bootstrap(&group).await;
    propose_all(&group, 0..20, 2).await;
    checkpoint(&node, &group).await;
    let last = group.applied().unwrap();
    group.shutdown().await;
    (node, last)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_replica_leaves_only_its_vote_and_a_tombstone() {
    let (node, last) = stopped_node().await;
    let (group, vote) = (GROUP, node.log.state(GROUP).vote);
    let history = History {
        group,
        log: &node.log,
        store: &node.store.handle(),
    };
    let committed = history.last_committed().unwrap().unwrap();
    node.delete(30).await;
    // Repeating the deletion must not lose what the first one recorded.
    node.delete(0).await;

    let node = node.crash(1);
    let state = node.log.state(GROUP);
    assert_eq!(
        (state.vote, state.last, state.committed),
        (vote, None, None)
    );
    let tombstone = state.tombstone.unwrap();
    assert_eq!((tombstone.settled_index, tombstone.last), (30, Some(last)));
    assert_eq!(node.log.live_groups(), []);
    assert_eq!(applied_in(&node.store, GROUP).unwrap(), None);
    let holds = |id| holds_entry(GROUP, id, &node.log, &node.store).unwrap();
    assert!(holds(last) && !holds(LogId::new(last.term, last.index + 1)));
    let history = History {
        group,
        log: &node.log,
        store: &node.store.handle(),
    };
    assert_eq!(history.compare(committed).unwrap(), Comparison::Purged);

    let group = node.start().await;
    assert_eq!(node.log.live_groups(), [GROUP]);
    let again = group.initialize([NODE]).await;
    assert_eq!(again, Err(InitializeError::AlreadyInitialized));
    group.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_deletion_is_finished_before_the_group_starts() {
    let (node, _) = stopped_node().await;
    node.log
        .forget(GROUP, Tombstone::default(), Box::new(|_| ()))
        .unwrap();
    let node = node.crash(1);
    let started = node
        .try_start(node.options(), Arc::new(node.log.clone()))
        .await;
    assert_eq!(
        started.err(),
        Some(StartError::DeletionUnfinished { group: GROUP })
    );

    finish_deletions(&node.log, &node.store, &node.options().scratch).unwrap();
    let group = node.start().await;
    assert_eq!(group.applied_index(), None);
    group.shutdown().await;
}

/// B misses two configuration changes and the entries after them. If the empty replica on C voted,
/// B would be elected under the old configuration, and the group would have two histories.
#[tokio::test(flavor = "multi_thread")]
async fn a_recreated_replica_does_not_elect_a_member_with_an_old_configuration() {
    let mut cluster = Cluster::new().await;
    cluster.catch_up().await;
    let [_, b, _] = roles(&cluster).await;
    cluster.kill(b).await;
    let (a, c) = loop {
        let a = cluster.leader().await;
        if cluster.group(a).set_voters(nodes([a])).await.is_ok() {
            break (a, cluster.running().find(|id| *id != a).unwrap());
        }
    };
    let settled_index = cluster.propose(&entry(1), None).await.index;
    cluster.links.isolate(a, [b, c]);
    cluster.recreate(c, settled_index).await;
    let vote = cluster.members[&c].node.log.state(GROUP).vote;
    cluster.start(b).await;

    tokio::time::sleep(Duration::from_millis(1_500)).await;
    assert!(!cluster.group(b).leadership().ready_to_serve);
    assert_eq!(cluster.members[&c].node.log.state(GROUP).vote, vote);

    // Once it has caught up, the replica votes again. Here, no election can succeed without it.
    cluster.links.heal();
    cluster.group(a).add_learners(nodes([b, c])).await.unwrap();
    cluster.converge().await;
    assert_eq!(cluster.group(c).leadership().leader, Some(NodeId(a)));
    cluster.group(a).set_voters(nodes(IDS)).await.unwrap();
    cluster.catch_up().await;
    cluster.kill(cluster.leader().await).await;
    cluster.propose(&entry(2), None).await;
    cluster.shutdown().await;
}

/// A replica that is replaying the log may find itself as a voter in an old configuration.
#[tokio::test(flavor = "multi_thread")]
async fn a_recreated_replica_does_not_campaign_before_it_has_caught_up() {
    let mut cluster = Cluster::new().await;
    let [_, _, c] = roles(&cluster).await;
    cluster.recreate(c, 1_000).await;
    cluster.propose(&entry(1), None).await;
    cluster.converge().await;
    cluster.kill(cluster.leader().await).await;
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    let leaderships = cluster.leaderships();
    assert!(
        leaderships.iter().all(|(_, it)| !it.ready_to_serve),
        "{leaderships:?}"
    );
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_refills_a_replica_whose_deletion_it_did_not_notice() {
    let mut cluster = Cluster::with(long_timeouts).await;
    let [leader, _, c] = roles(&cluster).await;
    for needs_snapshot in [false, true] {
        propose_all(cluster.group(leader), 0..20, 2).await;
        let before = cluster.converge().await;
        if needs_snapshot {
            cluster.checkpoint(leader).await;
            let node = &cluster.members[&leader].node;
            wait_until("the log to be purged", || node.purged_index().is_some()).await;
        }
        cluster.recreate(c, 0).await;
        assert_eq!(cluster.converge().await, before);
    }
    assert_eq!(cluster.wait_for_snapshots(c).await, 1);
    cluster.shutdown().await;
}
