//! Tests for adding, removing and replacing nodes while clients are sending.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use squorum_management::AdministrationError;
use squorum_node::{ClusterStatus, MembershipStatus, Removal};
use squorum_types::NodeId;
use squorum_types::service::QueueInfo;

use crate::cluster::{Client, Cluster, NODES, TIMEOUT, block_on};

/// A background thread that sends numbered messages to a queue until it is stopped.
struct Load {
    ends: Arc<AtomicBool>,
    thread: JoinHandle<Vec<String>>,
}

impl Load {
    fn begin(client: Client, queue: Arc<QueueInfo>, round: usize) -> Load {
        let ends = Arc::new(AtomicBool::new(false));
        let thread = {
            let ends = Arc::clone(&ends);
            std::thread::spawn(move || {
                block_on(async {
                    let mut sent = Vec::new();
                    while !ends.load(Ordering::Relaxed) {
                        let body = format!("{round}-{:05}", sent.len());
                        client.send(&queue, "group", &body).await.unwrap();
                        sent.push(body);
                        tokio::time::sleep(Duration::from_millis(5)).await;
                    }
                    sent
                })
            })
        };
        Load { ends, thread }
    }

    /// Stops the thread and returns the bodies of the acknowledged messages.
    fn end(self) -> Vec<String> {
        self.ends.store(true, Ordering::Relaxed);
        self.thread.join().unwrap()
    }
}

/// Waits until the cluster's active members are exactly `nodes`, and every Raft group has the same
/// nodes as its voters.
fn wait_for_members(cluster: &Cluster, observer: usize, nodes: &[NodeId]) -> ClusterStatus {
    let expected: BTreeSet<_> = nodes.iter().map(ToString::to_string).collect();
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let status = cluster.node(observer).observer.status();
        let members = status.nodes.iter();
        let active = members.filter(|node| node.membership == MembershipStatus::Active);
        let active: BTreeSet<_> = active.map(|node| node.id.clone()).collect();
        let voters_are_expected = status.groups.iter().all(|group| {
            let voters = group.replicas.iter().filter(|replica| replica.is_voter);
            voters.map(|r| r.node.clone()).collect::<BTreeSet<_>>() == expected
        });
        if active == expected && status.nodes.len() == nodes.len() && voters_are_expected {
            return status;
        }
        assert!(Instant::now() < deadline, "{status:#?}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

fn wait_for_join_request(cluster: &Cluster, observer: usize, node: NodeId) {
    let deadline = Instant::now() + TIMEOUT;
    let waits = |status: ClusterStatus| status.waiting.iter().any(|one| one.id == node.to_string());
    while !waits(cluster.node(observer).observer.status()) {
        assert!(
            Instant::now() < deadline,
            "node {node} did not request to join"
        );
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn a_node_whose_disk_is_lost_is_replaced_under_load() {
    let mut cluster = Cluster::start();
    let queue = block_on(Client(cluster.node(0)).create("ordered.fifo"));
    // Replace every node in turn. Each node is the leader of some groups at the time when it is
    // killed.
    for victim in 0..NODES {
        let survivor = (victim + 1) % NODES;
        let load = Load::begin(Client(cluster.node(survivor)), queue.clone(), victim);
        std::thread::sleep(Duration::from_millis(100));
        let lost = cluster.id(victim);
        cluster.kill(victim);
        let new = cluster.start_empty(victim, None);
        wait_for_join_request(&cluster, survivor, new);
        let replace = || {
            block_on(
                cluster
                    .node(survivor)
                    .administration
                    .replace_node(lost, None),
            )
        };
        assert_eq!(replace().unwrap(), new);
        assert_eq!(replace().unwrap(), new);
        cluster.finish(victim);
        let ids: Vec<_> = (0..NODES).map(|index| cluster.id(index)).collect();
        for observer in 0..NODES {
            wait_for_members(&cluster, observer, &ids);
        }
        let sent = load.end();
        let bodies = block_on(Client(cluster.node(victim)).drain(&queue, sent.len()));
        assert_eq!(bodies, sent);
    }
    assert_eq!(cluster.failures(), Vec::<String>::new());
}

#[test]
fn a_node_that_lost_its_log_rejoins_automatically() {
    let mut cluster = Cluster::start();
    let lost = cluster.id(2);
    cluster.kill(2);
    cluster.start_empty(2, Some(lost));
    cluster.finish(2);
    let ids: Vec<_> = (0..NODES).map(|index| cluster.id(index)).collect();
    wait_for_members(&cluster, 0, &ids);
    assert_ne!(cluster.id(2), lost);
    assert_eq!(cluster.failures(), Vec::<String>::new());
}

#[test]
fn a_node_joins_and_another_is_drained() {
    let mut cluster = Cluster::start();
    let queue = block_on(Client(cluster.node(0)).create("ordered.fifo"));
    let load = Load::begin(Client(cluster.node(1)), queue.clone(), 0);
    let new = cluster.start_empty(NODES, None);
    wait_for_join_request(&cluster, 1, new);
    let nobody = block_on(cluster.node(1).administration.add_node(NodeId(77))).unwrap_err();
    assert!(matches!(nobody, AdministrationError::NotWaiting(_)));
    assert_eq!(
        block_on(cluster.node(1).administration.add_node(new)).unwrap(),
        new
    );
    cluster.finish(NODES);
    let all: Vec<_> = (0..=NODES).map(|index| cluster.id(index)).collect();
    wait_for_members(&cluster, NODES, &all);

    let leaving = cluster.node(0);
    block_on(
        cluster
            .node(1)
            .administration
            .drain_node(cluster.id(0), squorum_management::FewerReplicas::Rejected),
    )
    .unwrap();
    wait_for_members(&cluster, NODES, &all[1..]);
    assert_eq!(block_on(leaving.removed()), Removal::WhileRunning);
    let sent = load.end();
    let bodies = block_on(Client(cluster.node(NODES)).drain(&queue, sent.len()));
    assert_eq!(bodies, sent);
    assert_eq!(cluster.failures(), Vec::<String>::new());
}

#[test]
fn a_removed_node_is_rejected_when_it_restarts() {
    let mut cluster = Cluster::start();
    let lost = cluster.id(0);
    let alive = block_on(
        cluster
            .node(1)
            .administration
            .remove_node(lost, squorum_management::FewerReplicas::Rejected),
    )
    .unwrap_err();
    assert!(matches!(alive, AdministrationError::IsAlive(_)));
    cluster.kill(0);
    block_on(
        cluster
            .node(1)
            .administration
            .remove_node(lost, squorum_management::FewerReplicas::Rejected),
    )
    .unwrap();
    let rest = [cluster.id(1), cluster.id(2)];
    wait_for_members(&cluster, 1, &rest);
    // The list of removed nodes must survive a restart.
    for index in [1, 2] {
        cluster.kill(index);
        cluster.restart(index);
        cluster.wait_ready();
    }
    cluster.restart(0);
    let removed = cluster.node(0);
    assert_eq!(block_on(removed.removed()), Removal::WhileOffline);
    assert!(!removed.health().ready);
    wait_for_members(&cluster, 1, &rest);
}
