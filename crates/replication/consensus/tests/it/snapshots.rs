use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use squorum_consensus::GroupOptions;
use squorum_peer::{Lane, call};
use squorum_proto::raft as wire;
use squorum_proto::raft::install_snapshot_request::Part;
use squorum_proto::raft::raft_client::RaftClient;
use squorum_types::NodeId;

use crate::cluster::{Cluster, IDS, LONG_LEASE, inline, long_timeouts};
use crate::harness::{GROUP, TIMEOUT, entry, wait_until};
use crate::partitions::{Load, assert_has_entries};

fn follower_of(leader: u64) -> u64 {
    IDS.into_iter().find(|id| *id != leader).unwrap()
}

/// Kills a follower, appends `entries` entries of 10 kB each, and purges the log on the other
/// members. Returns the IDs of the leader and the follower.
async fn make_follower_lag(cluster: &mut Cluster, entries: u64) -> (u64, u64) {
    let leader = cluster.leader().await;
    let follower = follower_of(leader);
    cluster.converge().await;
    cluster.kill(follower).await;
    for number in 0..entries {
        let mut body = entry(number).to_vec();
        body.resize(10_000, 5);
        cluster.propose(&body.into(), Some(follower)).await;
    }
    let leader = cluster.leader().await;
    let missing = cluster.members[&follower]
        .node
        .log
        .state(GROUP)
        .last
        .unwrap()
        .index
        + 1;
    for id in IDS.into_iter().filter(|id| *id != follower) {
        cluster.checkpoint(id).await;
        let node = &cluster.members[&id].node;
        wait_until("the purge", || node.purged_index() >= Some(missing)).await;
    }
    (leader, follower)
}

async fn catches_up_by_snapshot(configure: fn(&mut GroupOptions)) {
    let mut cluster = Cluster::with(configure).await;
    for number in 0..20 {
        cluster.propose(&entry(number), None).await;
    }
    let (_, follower) = make_follower_lag(&mut cluster, 300).await;
    let load = Load::start(&cluster, 500);
    load.progress().await;
    cluster.start(follower).await;
    let snapshot = || cluster.group(follower).applied_index() >= Some(300);
    wait_until("the snapshot", snapshot).await;
    load.progress().await;
    let acknowledged = load.end().await;
    let summary = cluster.converge().await;
    assert!(summary.0 >= 320 + acknowledged.len() as u64);
    assert_has_entries(&cluster.members[&follower].node, &acknowledged);
    assert!(cluster.wait_for_snapshots(follower).await >= 1);
    assert!(cluster.transport(follower).snapshots().installed_bytes > 3_000_000);

    // The installed snapshot survives a restart.
    cluster.kill(follower).await;
    cluster.start(follower).await;
    assert_eq!(cluster.converge().await, summary);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lagging_follower_catches_up_by_snapshot_under_load() {
    catches_up_by_snapshot(|_| {}).await;
}

#[tokio::test]
async fn a_lagging_follower_catches_up_by_snapshot_without_threads() {
    catches_up_by_snapshot(inline).await;
}

/// Kills the leader while a follower is still building table files from a snapshot. The follower
/// must be able to vote for a new leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_can_vote_while_receiving_a_snapshot() {
    let mut cluster = Cluster::with(long_timeouts).await;
    let (leader, follower) = make_follower_lag(&mut cluster, 300).await;
    let store = cluster.members[&follower].node.store.clone();
    store.hold_preparing(true);
    cluster.start(follower).await;
    let sent = || cluster.transport(leader).snapshots().sent_bytes > 3_000_000;
    wait_until("all chunks to be sent", sent).await;
    cluster.kill(leader).await;
    let other = cluster.running().find(|id| *id != follower).unwrap();
    let group = cluster.group(other);
    let elected = || group.leadership().leader == Some(NodeId(other));
    wait_until("the follower's vote", elected).await;
    assert_eq!(cluster.transport(follower).snapshots().installed, 0);
    store.hold_preparing(false);
    cluster.propose(&entry(1), None).await;
    cluster.converge().await;
    cluster.shutdown().await;
}

/// A follower that stays offline must not make the leader's log grow.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_stays_bounded_while_a_follower_is_offline() {
    let mut cluster = Cluster::with(|options| options.log_bytes_kept = 300_000).await;
    let leader = cluster.leader().await;
    cluster.kill(follower_of(leader)).await;
    for _ in 0..5 {
        for number in 0..100 {
            let mut body = entry(number).to_vec();
            body.resize(10_000, 5);
            cluster.propose(&body.into(), None).await;
        }
        cluster.checkpoint(leader).await;
        let node = &cluster.members[&leader].node;
        let last = cluster.group(leader).last_log_index().unwrap();
        wait_until("the purge", || node.purged_index() >= Some(last - 50)).await;
        assert!(node.purged_index() <= Some(last - 29));
    }
    cluster.shutdown().await;
}

/// The leader must keep the entries that it appends while sending a snapshot. Otherwise, the
/// follower would need another snapshot as soon as it had installed the first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_after_a_snapshot_are_retained_during_the_transfer() {
    let mut cluster = Cluster::with(|options| options.log_bytes_kept = 300_000).await;
    let (_, follower) = make_follower_lag(&mut cluster, 300).await;
    let leader = cluster.leader().await;
    // With this delay, the 3 MB snapshot takes about ten seconds to send.
    cluster.links.set(leader, follower, |link| {
        link.delay = Duration::from_millis(50);
    });
    cluster.start(follower).await;
    let sending = || cluster.transport(leader).snapshots().sent_bytes > 0;
    wait_until("the snapshot to begin", sending).await;
    let begun = cluster.group(leader).last_log_index();
    for number in 0..100 {
        let mut body = entry(number).to_vec();
        body.resize(10_000, 5);
        cluster.propose(&body.into(), Some(follower)).await;
    }
    cluster.checkpoint(leader).await;
    // Wait long enough for a purge to happen if one were allowed.
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(cluster.members[&leader].node.purged_index() <= begun);
    assert_eq!(cluster.transport(follower).snapshots().installed, 0);
    cluster.links.heal();
    cluster.converge().await;
    assert_eq!(cluster.wait_for_snapshots(follower).await, 1);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_that_is_interrupted_is_sent_again() {
    let mut cluster = Cluster::new().await;
    let (leader, follower) = make_follower_lag(&mut cluster, 800).await;
    // The snapshot is 8 MB, so each connection is closed halfway through.
    cluster
        .links
        .set(leader, follower, |link| link.bytes_max = Some(4_000_000));
    cluster.start(follower).await;
    let links = std::sync::Arc::clone(&cluster.links);
    wait_until("connections to break", || links.broken() >= 3).await;
    assert!(cluster.group(follower).applied_index() < Some(800));
    cluster.links.heal();
    wait_until("the snapshot", || {
        cluster.group(follower).applied_index() >= Some(800)
    })
    .await;
    cluster.converge().await;
    let metrics = cluster.transport(cluster.leader().await).snapshots();
    println!("{metrics:?}");
    assert!(metrics.failed >= 2 || cluster.leader().await != leader);
    cluster.shutdown().await;
}

async fn send_snapshot(cluster: &Cluster, to: u64, parts: Vec<Part>) -> Result<(), tonic::Status> {
    let connection = cluster
        .peers(1)
        .connection(NodeId(to), Lane::Snapshot)
        .unwrap();
    let mut client = RaftClient::new(connection.clone());
    let requests = parts
        .into_iter()
        .map(|part| wire::InstallSnapshotRequest { part: Some(part) });
    let response = client.install_snapshot(tokio_stream::iter(requests.collect::<Vec<_>>()));
    let response = tokio::time::timeout(TIMEOUT, response).await.unwrap();
    response.map(drop)
}

/// Returns an opening message with a very high term, so that the snapshot can only be rejected
/// because of its chunks.
fn opening() -> Part {
    let vote = wire::Vote {
        term: 1_000,
        node: 1,
        committed: true,
    };
    Part::Opening(wire::SnapshotOpening {
        group: GROUP.0,
        vote: Some(vote),
    })
}

/// Encodes a chunk, which consists of a checksum, version, kind and body.
fn chunk(kind: u8, body: &[u8]) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_u8(1);
    bytes.put_u8(kind);
    bytes.put_slice(body);
    let mut whole = BytesMut::new();
    whole.put_u32_le(crc32c::crc32c(&bytes));
    whole.put_slice(&bytes);
    whole.freeze()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_corrupt_snapshot_is_rejected_and_changes_nothing() {
    let cluster = Cluster::new().await;
    cluster.propose(&entry(1), None).await;
    let summary = cluster.converge().await;
    let header = chunk(0, &[8, GROUP.0 as u8]);
    let mut flipped = chunk(1, &[1, 0, 0, 0, 0, 0, 0, 0, 9]).to_vec();
    flipped[8] ^= 4;
    let end_without_rows = chunk(2, &[8, 7]);
    let cases = [
        vec![
            opening(),
            Part::Chunk(header.clone()),
            Part::Chunk(flipped.into()),
        ],
        vec![
            opening(),
            Part::Chunk(header.clone()),
            Part::Chunk(end_without_rows),
        ],
        vec![opening(), Part::Chunk(header.clone())],
        vec![opening(), Part::Chunk(chunk(0, &[8, 99]))],
        vec![opening(), Part::Chunk(chunk(1, &[]))],
        vec![Part::Chunk(header)],
        vec![],
    ];
    for (case, parts) in cases.into_iter().enumerate() {
        let status = send_snapshot(&cluster, 2, parts).await.unwrap_err();
        println!("case {case}: {status}");
        let is_rejection = matches!(
            status.code(),
            tonic::Code::DataLoss | tonic::Code::InvalidArgument
        );
        assert!(is_rejection, "case {case}: {status}");
    }
    assert_eq!(cluster.converge().await, summary);
    cluster.shutdown().await;
}

/// openraft does not persist the leases that it grants, so a restarted node must wait before it
/// votes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_does_not_vote_until_the_lease_expires() {
    let mut cluster = Cluster::with(long_timeouts).await;
    cluster.propose(&entry(1), None).await;
    cluster.converge().await;
    let leader = cluster.leader().await;
    let follower = follower_of(leader);
    let term = cluster.group(leader).leadership().term;
    let candidate = IDS
        .into_iter()
        .find(|id| ![leader, follower].contains(id))
        .unwrap();
    cluster.kill(follower).await;
    // Cut the link so that the leader cannot renew its lease with the restarted follower.
    cluster.links.cut(leader, follower);
    cluster.start(follower).await;
    let connection = cluster
        .peers(candidate)
        .connection(NodeId(follower), Lane::Control)
        .unwrap();
    let request_pre_vote = async || {
        let request = wire::VoteRequest {
            transfer_from: None,
            group: GROUP.0,
            vote: Some(wire::Vote {
                term: term + 1,
                node: candidate,
                committed: false,
            }),
            last: Some(wire::LogId {
                term: term + 1,
                index: 1_000,
            }),
            leadership_transfer: false,
        };
        let mut client = RaftClient::new(connection.clone());
        call(&connection, TIMEOUT, client.pre_vote(request)).await
    };
    let rejection = request_pre_vote().await.unwrap_err().to_string();
    assert!(rejection.contains("restarted recently"), "{rejection}");
    tokio::time::sleep(LONG_LEASE).await;
    assert!(request_pre_vote().await.unwrap().granted);
    cluster.links.heal();
    cluster.converge().await;
    cluster.shutdown().await;
}
