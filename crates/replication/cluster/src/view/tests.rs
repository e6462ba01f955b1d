use squorum_meta::{GroupPlacement, MemberState};

use super::*;
use crate::testing::{membership_of, placed, report_of};

const LIVENESS_TIMEOUT: Duration = squorum_types::TimeLimits::DEFAULT.liveness();

const OFFSET: ClockOffset = ClockOffset {
    offset_ms: 3,
    uncertainty_ms: 1,
};

fn report(node: u64) -> NodeReport {
    NodeReport {
        version: "1".to_owned(),
        feature_level: 2,
        stored_feature_level: 2,
        ..report_of(node)
    }
}

fn view(node: u64, members: &[u64]) -> ClusterView {
    ClusterView::new(
        NodeId(node),
        &membership_of(members.iter().copied()),
        Default::default(),
    )
}

fn respond(view: &ClusterView, node: u64) {
    view.record_response(NodeId(node), Instant::now(), report(node), OFFSET);
}

async fn advance(milliseconds: u64) {
    tokio::time::advance(Duration::from_millis(milliseconds)).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_alone_is_never_cut_off() {
    let view = view(1, &[1]);
    advance(1_000_000).await;
    assert!(!view.is_cut_off() && view.is_alive(NodeId(1)));
    let never = tokio::time::timeout(Duration::from_secs(3600), view.cut_off());
    assert!(never.await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_node_is_cut_off_a_second_after_it_last_reached_a_majority() {
    let view = view(2, &[1, 2, 3]);
    assert!(!view.is_alive(NodeId(1)) && !view.is_cut_off());
    advance(900).await;
    respond(&view, 3);
    assert!(view.is_alive(NodeId(3)) && !view.is_alive(NodeId(1)));
    advance(600).await;
    respond(&view, 1);
    advance(900).await;
    // Node 3 has timed out, but this node and node 1 still form a majority.
    assert!(!view.is_alive(NodeId(3)) && !view.is_cut_off());
    let before = Instant::now();
    view.cut_off().await;
    assert_eq!(before.elapsed().as_millis(), 100);
    assert!(view.is_cut_off());
    respond(&view, 3);
    assert!(!view.is_cut_off());
}

#[tokio::test(start_paused = true)]
async fn a_resumed_node_waits_for_one_poll_before_requests_fail() {
    for (response_ms, expected) in [(150, (false, 150)), (600, (true, 500))] {
        let view = view(1, &[1, 2, 3]);
        view.tick();
        advance(3_000).await;
        assert!(view.is_cut_off());
        let resumed_at = Instant::now();
        let gossip = async {
            for elapsed_ms in (50..).step_by(50) {
                tokio::time::sleep(Duration::from_millis(50)).await;
                view.tick();
                if elapsed_ms == response_ms {
                    respond(&view, 2);
                }
            }
        };
        let remains_cut_off = tokio::select! {
            biased;
            () = gossip => unreachable!(),
            () = view.cut_off() => true,
            remains = view.remains_cut_off() => remains,
        };
        let waited_ms = resumed_at.elapsed().as_millis();
        assert_eq!((remains_cut_off, waited_ms), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn requests_fail_after_the_ticks_have_ended() {
    let view = view(1, &[1, 2, 3]);
    view.tick();
    advance(3_000).await;
    let limit = Duration::from_secs(1);
    assert!(tokio::time::timeout(limit, view.cut_off()).await.is_ok());
    let remains = tokio::time::timeout(limit, view.remains_cut_off()).await;
    assert_eq!(remains, Ok(true));
}

/// Simulates a paused process that reads a buffered response long after it sent the request.
#[tokio::test(start_paused = true)]
async fn a_delayed_response_does_not_make_a_member_alive() {
    let view = view(1, &[1, 2]);
    let sent_at = Instant::now();
    advance(30_000).await;
    view.record_response(NodeId(2), sent_at, report(2), OFFSET);
    assert!(view.is_cut_off() && !view.is_alive(NodeId(2)));
}

/// A member that has not responded yet gets a grace period. Without it, a node that has just
/// started would consider all of its peers unreachable, and would let an operator treat a
/// running member as lost.
#[tokio::test(start_paused = true)]
async fn a_member_that_never_responded_times_out_after_a_second() {
    let view = view(1, &[1, 2, 3]);
    let elapsed_ms = async |node| {
        let before = Instant::now();
        view.wait_until_unreachable(NodeId(node)).await;
        before.elapsed().as_millis()
    };
    advance(400).await;
    view.set_membership(&membership_of(1..=4));
    assert_eq!(elapsed_ms(2).await, 600);
    assert_eq!(elapsed_ms(4).await, 400);
    respond(&view, 3);
    let responses = async {
        advance(700).await;
        respond(&view, 3);
    };
    let (unreachable_after, ()) = tokio::join!(elapsed_ms(3), responses);
    assert_eq!(unreachable_after, 1_700);
    assert_eq!(elapsed_ms(9).await, 0);
    let never = tokio::time::timeout(
        Duration::from_secs(3600),
        view.wait_until_unreachable(NodeId(1)),
    );
    assert!(never.await.is_err());
}

#[tokio::test(start_paused = true)]
async fn watchers_are_notified_of_liveness_changes() {
    let view = view(1, &[1, 2]);
    let mut alive = view.watch_alive();
    respond(&view, 2);
    assert_eq!(alive.borrow_and_update().len(), 2);
    advance(1_000).await;
    view.publish_alive();
    assert_eq!(alive.borrow_and_update().len(), 1);
    let member = &view.observed(report(1))[1];
    assert_eq!(member.last_seen, Some(LIVENESS_TIMEOUT));
    assert!(!member.is_alive && member.report.is_some());
    respond(&view, 2);
    assert!(alive.has_changed().unwrap_or(false));
}

#[tokio::test(start_paused = true)]
async fn only_active_members_count_for_a_majority() {
    let view = view(4, &[1, 2, 3]);
    let mut membership = membership_of(1..=4);
    membership.members[3].state = MemberState::Joining;
    view.set_membership(&membership);
    advance(900).await;
    respond(&view, 1);
    advance(200).await;
    // This node is still joining and does not count toward the majority, so it must reach two
    // of the three active members.
    assert!(view.is_cut_off());
    respond(&view, 2);
    assert!(!view.is_cut_off());
    membership.members.remove(1);
    view.set_membership(&membership);
    assert!(!view.is_alive(NodeId(2)) && view.is_cut_off());
    respond(&view, 3);
    assert!(!view.is_cut_off());
}

/// Returns the view of node 4 in a cluster of six, in which nodes 1 to 3 are the metadata voters.
fn placed_view() -> ClusterView {
    ClusterView::new(
        NodeId(4),
        &placed(6, &[&[1, 2, 3], &[1, 5, 6]]),
        Default::default(),
    )
}

fn respond_reaching(view: &ClusterView, node: u64, reachable: &[u64]) {
    let report = NodeReport {
        reachable_members: reachable.iter().copied().map(NodeId).collect(),
        ..report(node)
    };
    view.record_response(NodeId(node), Instant::now(), report, OFFSET);
}

#[tokio::test(start_paused = true)]
async fn with_a_placement_the_metadata_voters_define_the_majority() {
    let view = placed_view();
    advance(2_000).await;
    for node in [1, 5, 6] {
        respond(&view, node);
    }
    assert!(view.is_cut_off());
    advance(2_000).await;
    for node in [1, 2] {
        respond(&view, node);
    }
    assert!(!view.is_cut_off());
}

#[tokio::test(start_paused = true)]
async fn a_distant_member_is_alive_while_a_voter_reaches_it() {
    let (view, distant) = (placed_view(), NodeId(5));
    respond(&view, 5);
    advance(5_000).await;
    respond_reaching(&view, 6, &[5]);
    assert!(!view.is_alive(distant), "node 6 is not a voter");
    respond_reaching(&view, 1, &[5]);
    assert!(view.is_alive(distant));
    respond_reaching(&view, 1, &[]);
    assert!(!view.is_alive(distant));
    respond_reaching(&view, 1, &[5]);
    advance(1_199).await;
    assert!(view.is_alive(distant));
    advance(1).await;
    assert!(!view.is_alive(distant), "the voter has stopped responding");
}

#[tokio::test(start_paused = true)]
async fn a_failed_poll_overrides_the_voters_and_is_repeated_soon() {
    let (view, distant) = (placed_view(), NodeId(5));
    respond_reaching(&view, 5, &[5]);
    advance(5_000).await;
    respond_reaching(&view, 1, &[5]);
    assert_ne!(view.pace(distant), Pace::Constant);
    view.record_failure(distant);
    assert!(!view.is_alive(distant));
    assert_eq!(view.pace(distant), Pace::Constant);
    respond_reaching(&view, 1, &[]);
    assert_ne!(view.pace(distant), Pace::Constant);
}

#[tokio::test(start_paused = true)]
async fn a_group_is_available_while_a_majority_of_its_replicas_is_alive() {
    let (view, shard) = (placed_view(), GroupId(1));
    assert!(view.is_group_available(shard), "the node has just started");
    advance(1_200).await;
    for node in [1, 2, 3] {
        respond(&view, node);
    }
    assert!(view.is_group_available(GroupId::META) && !view.is_group_available(shard));

    // The nodes that are still receiving a replica do not count.
    let mut membership = placed(6, &[&[1, 2, 3], &[1, 5, 6]]);
    let groups = membership.placement.groups.iter_mut();
    groups.for_each(|it| GroupPlacement::move_to(it, [1, 2, 3].map(NodeId).into(), None));
    view.set_membership(&membership);
    assert!(!view.is_group_available(shard));
    respond(&view, 6);
    assert!(view.is_group_available(shard));
}

#[tokio::test(start_paused = true)]
async fn a_voter_makes_the_others_poll_a_distant_member_whose_disk_has_filled() {
    let (view, distant) = (placed_view(), NodeId(5));
    respond_reaching(&view, 5, &[5]);
    let voter = ClusterView::new(
        NodeId(1),
        &placed(6, &[&[1, 2, 3], &[1, 5, 6]]),
        Default::default(),
    );
    for (usable_bytes, is_polled_constantly) in [(1 << 40, false), (0, true), (1 << 40, false)] {
        let disk = NodeReport {
            usable_bytes: Some(usable_bytes),
            ..report(5)
        };
        voter.record_response(distant, Instant::now(), disk, OFFSET);
        let relayed = NodeReport {
            reachable_members: [distant].into(),
            members_to_watch: voter.members_to_watch(),
            ..report(1)
        };
        view.record_response(NodeId(1), Instant::now(), relayed, OFFSET);
        assert_eq!(view.pace(distant) == Pace::Constant, is_polled_constantly);
    }
}
