//! Tests that a network partition never loses an acknowledged entry, and never allows two members
//! to serve local reads at the same time.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use squorum_consensus::testing::Outcome;
use squorum_consensus::{Group, ProposeError};
use squorum_store::{Cursor, View};
use tokio::task::JoinSet;

use crate::cluster::{Cluster, IDS, LONG_LEASE, LeaseWatch, long_timeouts};
use crate::harness::{GROUP, Node, TIMEOUT, entry, wait_until};

/// A background workload that continuously proposes entries on every member.
pub(crate) struct Load {
    callers: JoinSet<Vec<(u64, u64)>>,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicU64>,
}

impl Load {
    pub(crate) fn start(cluster: &Cluster, entry_bytes: usize) -> Load {
        let stop = Arc::new(AtomicBool::new(false));
        let acknowledged = Arc::new(AtomicU64::new(0));
        let mut callers = JoinSet::new();
        for id in cluster.running() {
            for caller in 0..4 {
                let first = (id * 10 + caller) << 32;
                let group = cluster.group(id).clone();
                let (stop, acknowledged) = (Arc::clone(&stop), Arc::clone(&acknowledged));
                callers.spawn(call(group, first, entry_bytes, stop, acknowledged));
            }
        }
        Load {
            callers,
            stop,
            acknowledged,
        }
    }

    /// Waits until more proposals have been acknowledged.
    pub(crate) async fn progress(&self) {
        let before = self.acknowledged.load(Ordering::Relaxed);
        let acknowledged = || self.acknowledged.load(Ordering::Relaxed);
        wait_until("acknowledgements", || acknowledged() > before + 20).await;
    }

    /// Stops the workload and returns the log index and entry number of each acknowledged proposal.
    pub(crate) async fn end(self) -> Vec<(u64, u64)> {
        self.stop.store(true, Ordering::Relaxed);
        self.callers
            .join_all()
            .await
            .into_iter()
            .flatten()
            .collect()
    }
}

async fn call(
    group: Group<Outcome>,
    first: u64,
    entry_bytes: usize,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<AtomicU64>,
) -> Vec<(u64, u64)> {
    let mut outcomes = Vec::new();
    for number in first.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let mut body = number.to_le_bytes().to_vec();
        body.resize(entry_bytes.max(8), 1);
        match group.propose(Bytes::from(body)).await {
            Ok(outcome) => {
                acknowledged.fetch_add(1, Ordering::Relaxed);
                outcomes.push((outcome.index, number));
            }
            Err(ProposeError::NotLeader { .. } | ProposeError::OutcomeUnknown { .. }) => {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            Err(ProposeError::Stopped) => break,
            Err(error) => panic!("{error}"),
        }
    }
    outcomes
}

/// Asserts that `node` has every acknowledged entry at the index that was returned to its proposer.
pub(crate) fn assert_has_entries(node: &Node, acknowledged: &[(u64, u64)]) {
    let range = squorum_consensus::group_key_range(GROUP);
    let view = node.store.clone();
    let mut cursor = view.scan(&range.start..&range.end).unwrap();
    let mut rows = BTreeSet::new();
    while let Some((key, value)) = cursor.next().unwrap() {
        if key.len() == 13 && key[4] == 2 && value.len() >= 8 {
            let index = u64::from_be_bytes(key[5..].try_into().unwrap());
            rows.insert((index, u64::from_le_bytes(value[..8].try_into().unwrap())));
        }
    }
    for acknowledged in acknowledged {
        assert!(
            rows.contains(acknowledged),
            "acknowledged entry {acknowledged:?} was lost"
        );
    }
}

async fn finish(cluster: Cluster, leases: LeaseWatch, load: Load) {
    let acknowledged = load.end().await;
    cluster.converge().await;
    leases.end().await;
    for member in cluster.members.values() {
        assert_has_entries(&member.node, &acknowledged);
    }
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_leader_stops_serving_before_another_begins() {
    let cluster = Cluster::new().await;
    let leases = LeaseWatch::start(&cluster);
    let load = Load::start(&cluster, 100);
    for _ in 0..3 {
        load.progress().await;
        let old = cluster.leader().await;
        cluster.links.isolate(old, IDS);
        let cut = Instant::now();
        let lost = cluster.group(old).propose(entry(1));
        let new = cluster.leader_except(Some(old)).await;
        println!(
            "{new} became the leader {:?} after {old} was isolated",
            cut.elapsed()
        );
        assert!(!cluster.group(old).can_serve_locally());
        load.progress().await;
        cluster.links.heal();
        // The entry never reached a quorum. It was either overwritten or rejected before it was
        // appended.
        let lost = tokio::time::timeout(TIMEOUT, lost).await.unwrap();
        assert!(lost.is_err(), "{lost:?}");
        cluster.catch_up().await;
    }
    finish(cluster, leases, load).await;
}

/// A leader that can send but not receive must not block elections, and a leader that can receive
/// but not send must be replaced. In both cases, the group must recover once the partition heals.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_behind_a_one_way_partition_is_replaced() {
    let cluster = Cluster::new().await;
    let leases = LeaseWatch::start(&cluster);
    let load = Load::start(&cluster, 100);
    for can_receive in [false, true] {
        load.progress().await;
        let old = cluster.leader().await;
        for other in IDS.into_iter().filter(|id| *id != old) {
            let (from, to) = if can_receive {
                (old, other)
            } else {
                (other, old)
            };
            cluster.links.cut(from, to);
        }
        let cut = Instant::now();
        let new = cluster.leader_except(Some(old)).await;
        println!(
            "{new} became the leader {:?} after {old} was cut off (can receive: {can_receive})",
            cut.elapsed()
        );
        load.progress().await;
        cluster.links.heal();
        cluster.catch_up().await;
    }
    finish(cluster, leases, load).await;
}

/// When a follower acknowledges a message, the lease must run from the time that message was sent.
/// Any messages that the leader sent while waiting for the response must not extend the lease.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_response_does_not_extend_the_lease() {
    let cluster = Cluster::with(long_timeouts).await;
    let leader = cluster.leader().await;
    // Wait for the writes from the election to finish, so that the only write we delay is the next
    // entry.
    cluster.catch_up().await;
    let others: Vec<u64> = IDS.into_iter().filter(|id| *id != leader).collect();
    for other in &others {
        cluster.log(*other).hold();
    }
    let committed = cluster.group(leader).propose(entry(1));
    for other in &others {
        wait_until("the entry to arrive", || cluster.log(*other).held() > 0).await;
        cluster.links.cut(leader, *other);
    }
    let cut = Instant::now();
    tokio::time::sleep(LONG_LEASE / 3).await;
    cluster.log(others[0]).release();
    committed.await.unwrap();
    // By now the leader has sent a commit notification to the second follower. The link is cut, so
    // the follower has not received it.
    tokio::time::sleep(LONG_LEASE / 10).await;
    cluster.log(others[1]).release();
    tokio::time::sleep(LONG_LEASE.saturating_sub(cut.elapsed())).await;
    assert!(!cluster.group(leader).can_serve_locally());
    cluster.links.heal();
    cluster.shutdown().await;
}

/// A partitioned follower must not depose the leader when it reconnects, regardless of which
/// directions were cut.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partitioned_follower_does_not_depose_the_leader() {
    let cluster = Cluster::new().await;
    let leases = LeaseWatch::start(&cluster);
    let load = Load::start(&cluster, 100);
    let leader = cluster.leader().await;
    let follower = IDS.into_iter().find(|id| *id != leader).unwrap();
    for direction in 0..3 {
        for other in IDS.into_iter().filter(|id| *id != follower) {
            if direction != 0 {
                cluster.links.cut(follower, other);
            }
            if direction != 1 {
                cluster.links.cut(other, follower);
            }
        }
        load.progress().await;
        // Wait long enough for the follower's election timeout to expire.
        tokio::time::sleep(Duration::from_millis(600)).await;
        let reached = cluster.group(follower).leadership().term;
        let current = cluster.group(cluster.leader().await).leadership().term;
        assert!(
            reached <= current,
            "the follower started an election in term {reached}"
        );
        cluster.links.heal();
        load.progress().await;
        cluster.catch_up().await;
    }
    finish(cluster, leases, load).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_link_keeps_the_order() {
    let cluster = Cluster::new().await;
    let leases = LeaseWatch::start(&cluster);
    for (from, to) in [(1, 2), (2, 3), (3, 1)] {
        cluster
            .links
            .set(from, to, |link| link.delay = Duration::from_millis(7));
    }
    let load = Load::start(&cluster, 3_000);
    for _ in 0..5 {
        load.progress().await;
    }
    finish(cluster, leases, load).await;
}
