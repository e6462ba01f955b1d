#![allow(clippy::unwrap_used)]

mod copies;

use std::sync::Arc;

use squorum_log::LogId;
use squorum_meta::{ClusterId, Member};
use squorum_peer::Services;
use squorum_types::{Clock, GroupId, GroupMembership};
use tokio::task::JoinHandle;

use super::*;
use crate::incarnations::DiskState;
use crate::testing::{Network, ServerHandle, TestClock};
use crate::{
    AvailabilityProbe, ClusterRecord, DigestAt, DiskSpace, GroupReport, Introducer, Introduction,
    RejectedPeer, ReportSource, Stage,
};

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// A log entry that the members have just acknowledged to their leader. It does not appear in their
/// gossip reports yet.
const RECENTLY_ACKNOWLEDGED: (GroupId, LogId) = (GroupId(7), LogId { term: 4, index: 99 });

struct Source(NodeId);

impl ReportSource for Source {
    fn push(&self) -> Option<squorum_proto::push::PushReport> {
        None
    }

    fn state_failure(&self) -> Option<String> {
        None
    }

    fn acknowledged_by(&self, _: NodeId) -> Vec<(GroupId, LogId)> {
        vec![RECENTLY_ACKNOWLEDGED]
    }

    fn rejected(&self) -> Vec<RejectedPeer> {
        Vec::new()
    }

    fn master_keys(&self) -> Vec<String> {
        vec!["one/00ff00ff".to_owned()]
    }

    fn uses_peer_tls(&self) -> bool {
        true
    }

    fn encryption(&self) -> squorum_proto::cluster::EncryptionReport {
        Default::default()
    }

    fn space(&self) -> Option<squorum_proto::cluster::SpaceReport> {
        None
    }

    fn groups(&self) -> Vec<GroupReport> {
        let digest = |index| DigestAt {
            index,
            digest: self.0.0,
        };
        let group = |group| GroupReport {
            is_stalled: false,
            group,
            leader: Some(NodeId(2)),
            term: 4,
            applied_index: 1040,
            applied_term: 4,
            last_log_index: 1041,
            latest_digest: Some(digest(1040)),
            fixed_digests: vec![digest(1024)],
            membership: GroupMembership {
                voters: NODES.into(),
                ..GroupMembership::default()
            },
        };
        record().placement.iter().map(|(id, _)| group(id)).collect()
    }

    fn disk(&self) -> Option<DiskSpace> {
        Some(DiskSpace {
            free_bytes: 1,
            total_bytes: 2,
        })
    }

    fn usable_bytes(&self) -> Option<u64> {
        Some(1)
    }

    fn has_started(&self) -> bool {
        true
    }

    fn stored_feature_level(&self) -> u32 {
        1
    }

    fn reachable_members(&self) -> BTreeSet<NodeId> {
        NODES.into()
    }
}

struct Node {
    view: ClusterView,
    reporter: Reporter,
    peers: Peers,
    incarnations: Incarnations,
    gossip: JoinHandle<()>,
    _server: ServerHandle,
}

fn address(node: NodeId) -> String {
    format!("node{node}:9326")
}

fn record() -> ClusterRecord {
    let members = NODES.map(|node| Member::active(node, address(node)));
    ClusterRecord {
        limits: Default::default(),
        cluster_id: ClusterId([1; 16]),
        members: members.to_vec(),
        shard_count: 1,
        bootstrap_node: NodeId(1),
        stage: Stage::Started,
        membership_version: 1,
        feature_level: 1,
        placement: crate::testing::derived(NODES.map(|node| node.0), 1),
    }
}

/// Starts a node that listens on the given address. If `advertise` is `true`, the node includes
/// that address in its reports.
fn start(network: &Network, node: NodeId, at: &str, advertise: bool) -> Node {
    start_with_disk(network, node, at, advertise, DiskState::default())
}

fn start_with_disk(
    network: &Network,
    node: NodeId,
    at: &str,
    advertise: bool,
    disk_state: DiskState,
) -> Node {
    let peers = network.peers(node);
    let incarnations = Incarnations::after(disk_state, &peers);
    peers.set_cluster([1; 16]);
    for other in NODES.into_iter().filter(|other| *other != node) {
        peers.set_address(other, address(other));
    }
    let clock = TestClock {
        created_at: Instant::now(),
        ahead_ms: node.0 * 10_000,
    };
    let own_address = advertise.then(|| at.to_owned());
    let clock: Arc<dyn Clock> = Arc::new(clock);
    let reporter = Reporter {
        name: String::new(),
        zone: String::new(),
        node,
        address: own_address.clone(),
        feature_level: 2,
        clock: Arc::clone(&clock),
        source: Arc::new(Source(node)),
    };
    let introducer = Introducer::new(Introduction {
        limits: Default::default(),
        node,
        address: own_address,
        seeds: Seeds::default(),
        shard_count: 1,
        replication_factor: squorum_meta::ReplicationFactor::Three,
        zone: String::new(),
        name: String::new(),
        feature_level: 1,
        record: Some(record()),
        replaces: None,
        root_keys_digest: bytes::Bytes::new(),
    });
    let services = Services::new()
        .for_any_incarnation(Gossip::service(
            peers.clone(),
            reporter.clone(),
            incarnations.clone(),
        ))
        .for_anyone(introducer.service());
    let server = network.serve(&peers, at, services);
    let view = ClusterView::new(node, &record().membership(), Default::default());
    let gossip = Gossip {
        peers: peers.clone(),
        view: view.clone(),
        clocks: ClusterClock::new(clock, view.clone()),
        reporter: reporter.clone(),
        incarnations: incarnations.clone(),
        seeds: Seeds::new(NODES.map(address).iter().chain([&"new:1".to_owned()])),
    };
    Node {
        view,
        reporter,
        peers,
        incarnations,
        gossip: tokio::spawn(gossip.run()),
        _server: server,
    }
}

impl Node {
    async fn sees_alive(&self, nodes: &[u64]) {
        let wanted = nodes.iter().map(|node| NodeId(*node)).collect();
        let mut alive = self.view.watch_alive();
        alive.wait_for(|alive| *alive == wanted).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn members_receive_each_others_reports() {
    let network = Network::default();
    let nodes = NODES.map(|node| start(&network, node, &address(node), false));
    for node in &nodes {
        node.sees_alive(&[1, 2, 3]).await;
        assert!(!node.view.is_cut_off());
    }
    let observed = nodes[0].view.observed(nodes[0].reporter.report());
    let second = observed[1].report.as_ref().unwrap();
    assert_eq!(second.groups, Source(NodeId(2)).groups());
    assert_eq!(second.disk, Source(NodeId(2)).disk());
    assert_eq!(second.usable_bytes, Some(1));
    assert_eq!(second.version, env!("CARGO_PKG_VERSION"));
    assert_eq!((second.feature_level, second.stored_feature_level), (2, 1));
    assert_eq!(
        second.reachable_members,
        Source(NodeId(2)).reachable_members()
    );
    for (observed, offset_ms) in observed[1..].iter().zip([10_000, 20_000]) {
        let offset = observed.clock_offset.unwrap();
        let error_ms = (offset.offset_ms - offset_ms).unsigned_abs();
        assert!(error_ms <= offset.uncertainty_ms, "{offset:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_member_failure_and_recovery_are_detected() {
    let network = Network::default();
    let [first, second, third] = NODES.map(|node| start(&network, node, &address(node), false));
    first.sees_alive(&[1, 2, 3]).await;
    third.gossip.abort();
    drop(third);
    first.sees_alive(&[1, 2]).await;
    assert!(!first.view.is_cut_off());
    second.gossip.abort();
    drop(second);
    first.view.cut_off().await;
    assert!(first.view.is_cut_off());
    let _second = start(&network, NodeId(2), &address(NodeId(2)), false);
    first.sees_alive(&[1, 2]).await;
}

/// If a node can accept connections but cannot open any, its gossip requests never get a response.
/// The node must therefore consider itself cut off from the cluster.
#[tokio::test(start_paused = true)]
async fn a_node_with_only_incoming_connections_is_cut_off() {
    let network = Network::default();
    network.isolate(NodeId(1), true);
    let nodes = NODES.map(|node| start(&network, node, &address(node), false));
    nodes[1].sees_alive(&[1, 2, 3]).await;
    nodes[0].view.cut_off().await;
    assert!(!nodes[0].view.is_alive(NodeId(2)));
    network.isolate(NodeId(1), false);
    nodes[0].sees_alive(&[1, 2, 3]).await;
}

#[tokio::test(start_paused = true)]
async fn a_member_is_found_at_its_new_address() {
    for advertise in [true, false] {
        let network = Network::default();
        let [first, second, third] = NODES.map(|node| start(&network, node, &address(node), false));
        first.sees_alive(&[1, 2, 3]).await;
        third.gossip.abort();
        drop(third);
        first.sees_alive(&[1, 2]).await;
        let third = start(&network, NodeId(3), "new:1", advertise);
        if !advertise {
            // Stop the node's own gossip so that the other members have to search for it.
            third.gossip.abort();
        }
        for node in [&first, &second] {
            node.sees_alive(&[1, 2, 3]).await;
            assert_eq!(node.peers.address(NodeId(3)).as_deref(), Some("new:1"));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_overlong_address_is_ignored() {
    let network = Network::default();
    let [first, _second, third] = NODES.map(|node| start(&network, node, &address(node), false));
    first.sees_alive(&[1, 2, 3]).await;
    third.gossip.abort();
    drop(third);
    first.sees_alive(&[1, 2]).await;
    let long = format!("{}:9326", "x".repeat(300));
    let _third = start(&network, NodeId(3), &long, true);
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(first.peers.address(NodeId(3)), Some(address(NodeId(3))));
}

#[tokio::test(start_paused = true)]
async fn a_stopped_node_can_check_whether_the_cluster_is_available() {
    let network = Network::default();
    let request_gossip = async || {
        let (node, seeds) = (NodeId(1), NODES.map(address));
        let others = AvailabilityProbe::new(node, address(node), &seeds, network.dialer(node));
        others.check_available_without_node().await
    };
    let start = |node| start(&network, node, &address(node), false);
    let _second = start(NodeId(2));
    let reason = request_gossip().await.unwrap_err();
    assert!(
        reason.contains("node0000000000000003:9326 is not responding"),
        "{reason}"
    );
    let _third = start(NodeId(3));
    assert_eq!(request_gossip().await, Ok(()));
}
