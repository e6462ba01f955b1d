//! Tests that a node started from a copy of a member's data directory is rejected, and that a
//! member that simply restarts is admitted.

use squorum_peer::Incarnation;
use tokio::sync::watch;

use super::*;

const fn incarnation(count: u64, number: u64) -> Option<Incarnation> {
    Some(Incarnation {
        boot_count: count,
        nonce: number,
    })
}

/// A test node that follows the same startup procedure as the real server. It only starts
/// participating in the cluster if no member rejects it.
struct StartingNode {
    node: Node,
    progress: watch::Receiver<Option<String>>,
    admission: JoinHandle<()>,
}

/// Starts all three members, each with a boot count of five.
fn start_all(network: &Network) -> [StartingNode; 3] {
    NODES.map(|node| {
        start_node(
            network,
            node,
            &address(node),
            disk_state(incarnation(5, node.0)),
        )
    })
}

fn disk_state(incarnation: Option<Incarnation>) -> DiskState {
    DiskState {
        incarnation,
        ..DiskState::default()
    }
}

fn start_node(network: &Network, node: NodeId, at: &str, disk_state: DiskState) -> StartingNode {
    let starting = start_with_disk(network, node, at, true, disk_state);
    let others = NODES.into_iter().filter(|other| *other != node).collect();
    let (incarnations, (progress, watching)) =
        (starting.incarnations.clone(), watch::channel(None));
    StartingNode {
        node: starting,
        progress: watching,
        admission: tokio::spawn(async move {
            incarnations.wait_for_admission(&others, &progress).await
        }),
    }
}

impl StartingNode {
    /// Asserts that the node reports `reason` and does not start participating.
    async fn assert_rejected(&mut self, reason: &str) {
        let has_reason = |progress: &Option<String>| {
            let progress = progress.as_deref();
            progress.is_some_and(|progress| progress.contains(reason))
        };
        self.progress.wait_for(has_reason).await.unwrap();
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert!(!self.admission.is_finished() && self.node.view.is_cut_off());
    }

    fn stop(self) {
        self.admission.abort();
        self.node.gossip.abort();
    }
}

async fn wait_until_all_alive(nodes: &[StartingNode; 3]) {
    for starting in nodes {
        starting.node.sees_alive(&[1, 2, 3]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_copy_is_rejected_while_the_original_is_running() {
    let network = Network::default();
    let members = start_all(&network);
    wait_until_all_alive(&members).await;
    let rejected = || members[0].node.incarnations.claims.rejected();
    for is_old in [false, true] {
        let disk_state = DiskState {
            is_old,
            ..disk_state(incarnation(6, 30))
        };
        let mut copy = start_node(&network, NodeId(3), "copy:1", disk_state);
        copy.assert_rejected("the original is running at node0000000000000003:9326")
            .await;
        wait_until_all_alive(&members).await;
        assert_eq!(rejected().len(), 1);
        assert_eq!(rejected()[0].address, "copy:1");
        copy.stop();
        tokio::time::sleep(Duration::from_secs(6)).await;
        assert_eq!(rejected(), []);
    }
}

/// The copy stays rejected after the original stops, even though the copy has all of the original's
/// data.
#[tokio::test(start_paused = true)]
async fn a_copy_stays_rejected_after_the_original_stops() {
    let network = Network::default();
    let members = start_all(&network);
    wait_until_all_alive(&members).await;
    let [first, second, third] = members;
    let mut copy = start_node(
        &network,
        NodeId(3),
        "copy:1",
        disk_state(incarnation(6, 30)),
    );
    copy.assert_rejected("the original is running").await;
    third.stop();
    copy.assert_rejected("the original is running").await;
    for member in [&first, &second] {
        assert!(!member.node.view.is_alive(NodeId(3)));
    }
}

#[tokio::test(start_paused = true)]
async fn an_old_copy_is_rejected_while_the_member_is_down() {
    let network = Network::default();
    let members = start_all(&network);
    wait_until_all_alive(&members).await;
    let [first, second, third] = members;
    third.stop();
    for (at, started, reason) in [
        ("copy:1", incarnation(6, 30), "missing entry 1040 of meta"),
        ("copy:2", incarnation(5, 31), "was last restarted"),
        ("copy:3", incarnation(4, 32), "was last restarted"),
        // This copy runs at the member's own address.
        (
            "node0000000000000003:9326",
            incarnation(6, 33),
            "missing entry",
        ),
    ] {
        let disk_state = DiskState {
            is_old: true,
            ..disk_state(started)
        };
        let mut copy = start_node(&network, NodeId(3), at, disk_state);
        copy.assert_rejected(reason).await;
        for member in [&first, &second] {
            assert!(!member.node.view.is_alive(NodeId(3)), "{at}");
            let required = &member.node.incarnations.notes()[&NodeId(3)].acknowledged;
            assert_eq!(
                required.get(&RECENTLY_ACKNOWLEDGED.0),
                Some(&RECENTLY_ACKNOWLEDGED.1)
            );
        }
        copy.stop();
    }
    let third = start_node(
        &network,
        NodeId(3),
        &address(NodeId(3)),
        disk_state(incarnation(6, 3)),
    );
    wait_until_all_alive(&[first, second, third]).await;
}

/// Repeatedly restarts the whole cluster, and starts an up-to-date copy of each member at the same
/// time. The real members must be the ones that are admitted.
#[tokio::test(start_paused = true)]
async fn members_that_restart_together_are_never_rejected() {
    let network = Network::default();
    let mut members = start_all(&network);
    for round in 6..12 {
        wait_until_all_alive(&members).await;
        let notes = members
            .each_ref()
            .map(|starting| starting.node.incarnations.notes());
        members.into_iter().for_each(StartingNode::stop);
        tokio::time::sleep(Duration::from_millis((round - 6) * 500)).await;
        let after = |node: NodeId, number| DiskState {
            notes: notes[node.0 as usize - 1].clone(),
            log_end: 1040,
            ..disk_state(incarnation(round, number))
        };
        let copy = |node: NodeId| {
            let at = format!("copy{node}:1");
            start_node(&network, node, &at, after(node, 10 * round + node.0))
        };
        let mut copies = NODES.map(copy);
        let back = |node| start_node(&network, node, &address(node), after(node, node.0));
        members = NODES.map(back);
        wait_until_all_alive(&members).await;
        copies[0].assert_rejected("rejected this node").await;
        copies.into_iter().for_each(StartingNode::stop);
    }
}

/// Restores each node from a backup taken at a different time. The nodes must accept each other,
/// because the cluster has not committed any new entries since they started.
#[tokio::test(start_paused = true)]
async fn a_cluster_restored_from_backups_starts() {
    let network = Network::default();
    let members = start_all(&network);
    wait_until_all_alive(&members).await;
    let notes = members
        .each_ref()
        .map(|starting| starting.node.incarnations.notes());
    members.into_iter().for_each(StartingNode::stop);
    let restored = NODES.map(|node| {
        let disk_state = DiskState {
            incarnation: incarnation(node.0, 40),
            notes: notes[node.0 as usize - 1].clone(),
            log_end: 1040,
            is_old: true,
        };
        start_node(&network, node, &address(node), disk_state)
    });
    wait_until_all_alive(&restored).await;
}
