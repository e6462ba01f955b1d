use std::time::{Duration, Instant};

use squorum_consensus::{ProposeError, Timings, TransferError};
use squorum_types::NodeId;

use crate::cluster::{Cluster, IDS, LONG_LEASE, LeaseWatch, long_timeouts};
use crate::harness::{entry, wait_until};
use crate::partitions::{Load, assert_has_entries};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_transferred_to_the_target() {
    let cluster = Cluster::with(long_timeouts).await;
    let leases = LeaseWatch::start(&cluster);
    let load = Load::start(&cluster, 100);
    for round in 0..6 {
        load.progress().await;
        let old = cluster.leader().await;
        let to = IDS[(IDS.iter().position(|id| *id == old).unwrap() + 1 + round % 2) % 3];
        cluster.wait_for_successor(old, to).await;
        let begun = Instant::now();
        let group = cluster.group(old).clone();
        let transfer = tokio::spawn(async move { group.transfer_leadership(NodeId(to)).await });
        let group = cluster.group(old);
        wait_until("the old leader to stop serving", || {
            !group.leadership().ready_to_serve && !group.can_serve_locally()
        })
        .await;
        assert_eq!(transfer.await.unwrap(), Ok(()));
        let new = cluster.leader().await;
        println!(
            "transferred leadership from {old} to {new} in {:?}",
            begun.elapsed()
        );
        assert_eq!(new, to);
    }
    let acknowledged = load.end().await;
    cluster.converge().await;
    leases.end().await;
    for member in cluster.members.values() {
        assert_has_entries(&member.node, &acknowledged);
    }
    cluster.shutdown().await;
}

/// Transfers leadership to a node whose disk is so slow that the third member's election timeout
/// expires during the transfer. The target must still win on its first attempt.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_to_a_slow_disk_takes_one_election() {
    let cluster = Cluster::with(|options| {
        options.timings = Timings {
            heartbeat_interval_ms: 100,
            election_timeout_min_ms: 400,
            election_timeout_max_ms: 500,
        };
    })
    .await;
    cluster.propose(&entry(1), None).await;
    cluster.converge().await;
    let old = cluster.leader().await;
    let term = cluster.group(old).leadership().term;
    let to = IDS.into_iter().find(|id| *id != old).unwrap();
    cluster.wait_for_successor(old, to).await;
    // Saving a vote takes two syncs.
    cluster.log(to).slow_down(Duration::from_millis(750));
    let transferred = cluster.group(old).transfer_leadership(NodeId(to)).await;
    assert!(
        matches!(transferred, Ok(()) | Err(TransferError::TimedOut)),
        "{transferred:?}"
    );
    cluster.propose(&entry(2), Some(old)).await;
    assert_eq!(cluster.leader().await, to);
    assert_eq!(cluster.group(to).leadership().term, term + 1);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_transfers_are_rejected() {
    let mut cluster = Cluster::with(long_timeouts).await;
    let leader = cluster.leader().await;
    let [follower, other] = IDS
        .into_iter()
        .filter(|id| *id != leader)
        .collect::<Vec<_>>()[..]
    else {
        panic!("expected three members")
    };
    let transfer = async |from: u64, to: u64| {
        let group = cluster.group(from);
        group.transfer_leadership(NodeId(to)).await
    };
    let rejected = transfer(follower, other).await;
    assert_eq!(
        rejected,
        Err(TransferError::NotLeader {
            leader: Some(NodeId(leader))
        })
    );
    let rejected = transfer(leader, leader).await;
    assert_eq!(rejected, Err(TransferError::NotAVoter(NodeId(leader))));
    let rejected = transfer(leader, 77).await;
    assert_eq!(rejected, Err(TransferError::NotAVoter(NodeId(77))));
    // The rejected transfers must not have affected the leader.
    assert_eq!(cluster.leader().await, leader);

    cluster.kill(other).await;
    let group = cluster.group(leader).clone();
    wait_until("the leader to detect the unresponsive member", || {
        let progress = group.replication();
        let other = progress.iter().find(|p| p.node == NodeId(other)).unwrap();
        other.last_ack_age.is_none_or(|ago| ago > LONG_LEASE)
    })
    .await;
    let rejected = group.transfer_leadership(NodeId(other)).await;
    assert_eq!(rejected, Err(TransferError::NotCaughtUp(NodeId(other))));
    assert!(group.propose(entry(1)).await.is_ok());
    cluster.shutdown().await;
}

/// A leader gives up its lease when it starts a transfer. It must not serve requests again in the
/// same term, even if the transfer request never reaches the target.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_transfer_never_leaves_two_nodes_serving() {
    let cluster = Cluster::new().await;
    let leases = LeaseWatch::start(&cluster);
    for _ in 0..3 {
        let leader = cluster.leader().await;
        let to = IDS.into_iter().find(|id| *id != leader).unwrap();
        let group = cluster.group(leader).clone();
        cluster.wait_for_successor(leader, to).await;
        let term = group.leadership().term;
        cluster.links.cut(leader, to);
        let result = group.transfer_leadership(NodeId(to)).await;
        println!("{result:?}");
        let rejected = group.propose(entry(1)).await;
        let now = group.leadership();
        assert!(
            now.term > term || matches!(rejected, Err(ProposeError::NotLeader { .. })),
            "{rejected:?}"
        );
        assert!(now.term > term || !(now.ready_to_serve || group.can_serve_locally()));
        cluster.links.heal();
        cluster.propose(&entry(2), None).await;
        cluster.converge().await;
    }
    leases.end().await;
    cluster.shutdown().await;
}
