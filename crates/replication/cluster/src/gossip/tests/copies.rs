//! Tests that copies of members are rejected and that restarted members are admitted.

use squorum_peer::Incarnation;

use super::*;

const fn start(count: u64, number: u64) -> Option<Incarnation> {
    Some(Incarnation { count, number })
}

/// A test node that, like the real server, starts participating only if no member rejects it.
struct Begun {
    node: Node,
    progress: watch::Receiver<Option<String>>,
    settling: JoinHandle<()>,
}

/// Starts all three members, each with a boot count of five.
fn begin_all(network: &Network) -> [Begun; 3] {
    NODES.map(|node| begin(network, node, &address(node), past(start(5, node.0))))
}

fn past(start: Option<Incarnation>) -> Past {
    Past {
        start,
        ..Past::default()
    }
}

fn begin(network: &Network, node: NodeId, at: &str, past: Past) -> Begun {
    let begun = start_after(network, node, at, true, past);
    let others = NODES.into_iter().filter(|other| *other != node).collect();
    let (starts, (progress, watching)) = (begun.starts.clone(), watch::channel(None));
    Begun {
        node: begun,
        progress: watching,
        settling: tokio::spawn(async move { starts.settle(&others, &progress).await }),
    }
}

impl Begun {
    /// Asserts that the node reports `reason` and does not start participating.
    async fn is_refused(&mut self, reason: &str) {
        let says = |progress: &Option<String>| {
            let progress = progress.as_deref();
            progress.is_some_and(|progress| progress.contains(reason))
        };
        self.progress.wait_for(says).await.unwrap();
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert!(!self.settling.is_finished() && self.node.view.is_cut_off());
    }

    fn end(self) {
        self.settling.abort();
        self.node.gossip.abort();
    }
}

async fn are_alive(nodes: &[Begun; 3]) {
    for begun in nodes {
        begun.node.sees_alive(&[1, 2, 3]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_copy_beside_the_member_is_refused_however_much_it_has() {
    let network = Network::default();
    let members = begin_all(&network);
    are_alive(&members).await;
    let rejected = || members[0].node.starts.claims.rejected();
    for is_old in [false, true] {
        let past = Past {
            is_old,
            ..past(start(6, 30))
        };
        let mut copy = begin(&network, NodeId(3), "copy:1", past);
        copy.is_refused("the original is running at node0000000000000003:9326")
            .await;
        are_alive(&members).await;
        assert_eq!(rejected().len(), 1);
        assert_eq!(rejected()[0].address, "copy:1");
        copy.end();
        tokio::time::sleep(Duration::from_secs(6)).await;
        assert_eq!(rejected(), []);
    }
}

/// The copy stays rejected after the original stops, even though the copy has all of the original's
/// data.
#[tokio::test(start_paused = true)]
async fn who_was_seen_beside_the_member_stays_a_copy() {
    let network = Network::default();
    let members = begin_all(&network);
    are_alive(&members).await;
    let [first, second, third] = members;
    let mut copy = begin(&network, NodeId(3), "copy:1", past(start(6, 30)));
    copy.is_refused("the original is running").await;
    third.end();
    copy.is_refused("the original is running").await;
    for member in [&first, &second] {
        assert!(!member.node.view.is_alive(NodeId(3)));
    }
}

#[tokio::test(start_paused = true)]
async fn an_old_copy_is_refused_while_the_member_is_down() {
    let network = Network::default();
    let members = begin_all(&network);
    are_alive(&members).await;
    let [first, second, third] = members;
    third.end();
    for (at, started, reason) in [
        ("copy:1", start(6, 30), "missing entry 1040 of meta"),
        ("copy:2", start(5, 31), "has been restarted since"),
        ("copy:3", start(4, 32), "has been restarted since"),
        // This copy runs at the member's own address.
        ("node0000000000000003:9326", start(6, 33), "missing entry"),
    ] {
        let past = Past {
            is_old: true,
            ..past(started)
        };
        let mut copy = begin(&network, NodeId(3), at, past);
        copy.is_refused(reason).await;
        for member in [&first, &second] {
            assert!(!member.node.view.is_alive(NodeId(3)), "{at}");
            let asked_for = &member.node.starts.notes()[&NodeId(3)].acknowledged;
            assert_eq!(asked_for.get(&LATELY.0), Some(&LATELY.1));
        }
        copy.end();
    }
    let third = begin(&network, NodeId(3), &address(NodeId(3)), past(start(6, 3)));
    are_alive(&[first, second, third]).await;
}

/// Complete copies of all members start at the same time as the members themselves.
#[tokio::test(start_paused = true)]
async fn members_that_restart_at_once_are_never_refused() {
    let network = Network::default();
    let mut members = begin_all(&network);
    for round in 6..12 {
        are_alive(&members).await;
        let notes = members.each_ref().map(|begun| begun.node.starts.notes());
        members.into_iter().for_each(Begun::end);
        tokio::time::sleep(Duration::from_millis((round - 6) * 500)).await;
        let after = |node: NodeId, number| Past {
            notes: notes[node.0 as usize - 1].clone(),
            log_end: 1040,
            ..past(start(round, number))
        };
        let copy = |node: NodeId| {
            let at = format!("copy{node}:1");
            begin(&network, node, &at, after(node, 10 * round + node.0))
        };
        let mut copies = NODES.map(copy);
        let back = |node| begin(&network, node, &address(node), after(node, node.0));
        members = NODES.map(back);
        are_alive(&members).await;
        copies[0].is_refused("rejected this node").await;
        copies.into_iter().for_each(Begun::end);
    }
}

/// Each node is restored from a backup taken at a different time. No node is rejected, because none
/// has committed anything since it started.
#[tokio::test(start_paused = true)]
async fn a_cluster_that_was_restored_comes_up() {
    let network = Network::default();
    let members = begin_all(&network);
    are_alive(&members).await;
    let notes = members.each_ref().map(|begun| begun.node.starts.notes());
    members.into_iter().for_each(Begun::end);
    let restored = NODES.map(|node| {
        let past = Past {
            start: start(node.0, 40),
            notes: notes[node.0 as usize - 1].clone(),
            log_end: 1040,
            is_old: true,
        };
        begin(&network, node, &address(node), past)
    });
    are_alive(&restored).await;
}
