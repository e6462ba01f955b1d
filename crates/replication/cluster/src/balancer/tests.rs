#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use futures::FutureExt;
use parking_lot::Mutex;
use squorum_meta::plan::STEADY_MS_MIN;
use squorum_types::Clock;

use super::*;
use crate::report::{GroupReport, NodeReport};
use crate::testing::{TestClock, membership_of, report_of};
use crate::view::ClockOffset;
use crate::{Fitness, MembershipSender};

/// A mock of four Raft groups that are replicated on nodes 1, 2 and 3. Node 1 initially leads all
/// of them.
#[derive(Clone, Default)]
struct Groups {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Default)]
struct Inner {
    transferred: Vec<(Instant, Transfer)>,
    attempts: Vec<(Instant, Transfer)>,
    /// The group for which leadership transfers fail, if any.
    fails: Option<GroupId>,
}

impl Leaderships for Groups {
    fn led(&self) -> Vec<LedGroup> {
        let inner = self.inner.lock();
        let groups = (0..4).map(GroupId);
        let led = groups.filter(|group| inner.transferred.iter().all(|(_, t)| t.group != *group));
        let led = led.map(|group| LedGroup {
            group,
            followers: vec![NodeId(2), NodeId(3)],
        });
        led.collect()
    }

    fn transfer(&self, transfer: Transfer) -> BoxFuture<'_, Result<(), TransferError>> {
        async move {
            let mut inner = self.inner.lock();
            let attempt = (Instant::now(), transfer);
            inner.attempts.push(attempt);
            if inner.fails == Some(transfer.group) {
                return Err(TransferError::NotCaughtUp(transfer.to));
            }
            inner.transferred.push(attempt);
            Ok(())
        }
        .boxed()
    }
}

impl Groups {
    fn transferred(&self) -> Vec<(u32, u64)> {
        let inner = self.inner.lock();
        let transferred = inner.transferred.iter();
        transferred
            .map(|(_, transfer)| (transfer.group.0, transfer.to.0))
            .collect()
    }
}

fn start(groups: &Groups) -> ClusterView {
    start_with_clocks(groups, [0, 0, 0])
}

/// Starts a balancer. `ahead_ms` contains the offset of each member's wall clock.
fn start_with_clocks(groups: &Groups, ahead_ms: [u64; 3]) -> ClusterView {
    let membership = membership_of(1..=3);
    let view = ClusterView::new(NodeId(1), &membership, Default::default());
    let clock = |ahead_ms| TestClock {
        created_at: Instant::now(),
        ahead_ms,
    };
    let clocks = ClusterClock::new(Arc::new(clock(ahead_ms[0])), view.clone());
    for (node, ahead_ms) in (1..).zip(ahead_ms).skip(1) {
        clocks.record_response(NodeId(node), &(0..0), clock(ahead_ms).now());
    }
    let balancer = Balancer {
        membership: MembershipSender::new(membership).watch(),
        view: view.clone(),
        clocks,
        leaderships: groups.clone(),
    };
    tokio::spawn(balancer.run());
    view
}

/// Advances time while the given nodes respond to gossip.
async fn advance(view: &ClusterView, nodes: &[u64], milliseconds: u64) {
    let reports: Vec<_> = nodes.iter().map(|node| (*node, APPLIED)).collect();
    advance_with_reports(view, &reports, milliseconds).await;
}

/// Like `advance`, but each node also reports the given applied index for an extra group that node
/// 1 does not lead.
async fn advance_with_reports(view: &ClusterView, nodes: &[(u64, u64)], milliseconds: u64) {
    advance_with_standings(view, nodes, |_| Standing::Eligible, milliseconds).await;
}

async fn advance_with_standings(
    view: &ClusterView,
    nodes: &[(u64, u64)],
    standing: impl Fn(u64) -> Standing,
    milliseconds: u64,
) {
    let end = Instant::now() + Duration::from_millis(milliseconds);
    while Instant::now() < end {
        for (node, applied_index) in nodes {
            let group = GroupReport::from(squorum_proto::cluster::GroupReport {
                group: 9,
                applied_index: *applied_index,
                ..Default::default()
            });
            let report = NodeReport {
                groups: vec![group],
                fitness: Some(Fitness {
                    standing: standing(*node),
                    ..Fitness::default()
                }),
                ..report_of(*node)
            };
            let offset = ClockOffset {
                offset_ms: 0,
                uncertainty_ms: 0,
            };
            view.record_response(NodeId(*node), Instant::now(), report, offset);
        }
        view.record_progress(&[]);
        sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn leaderships_are_transferred_one_at_a_time() {
    let groups = Groups::default();
    let view = start(&groups);
    advance(&view, &[2, 3], STEADY_MS_MIN).await;
    assert_eq!(groups.transferred(), []);
    advance(&view, &[2, 3], 30_000).await;
    assert_eq!(groups.transferred(), [(1, 2), (2, 3)]);
    let inner = groups.inner.lock();
    assert!(inner.transferred[1].0 - inner.transferred[0].0 >= INTERVAL);
}

#[tokio::test(start_paused = true)]
async fn a_member_with_a_wrong_clock_leads_only_as_a_last_resort() {
    const HOUR_MS: u64 = 3_600_000;
    let groups = Groups::default();
    let view = start_with_clocks(&groups, [HOUR_MS, 0, 0]);
    advance(&view, &[], 30_000).await;
    assert_eq!(groups.transferred(), []);
    advance(&view, &[2, 3], 30_000).await;
    assert_eq!(groups.transferred(), [(0, 2), (1, 3), (2, 2), (3, 3)]);
    let groups = Groups::default();
    let view = start_with_clocks(&groups, [0, HOUR_MS, 0]);
    advance(&view, &[2, 3], 30_000).await;
    assert_eq!(groups.transferred(), [(1, 3), (3, 3)]);
}

#[tokio::test(start_paused = true)]
async fn an_outage_or_lag_resets_the_steady_time() {
    let groups = Groups::default();
    let view = start(&groups);
    advance(&view, &[2, 3], 4_000).await;
    // Node 2 briefly stops responding, and node 3 falls behind.
    advance_with_reports(&view, &[(3, APPLIED - 1)], 2_000).await;
    advance(&view, &[2, 3], STEADY_MS_MIN - 600).await;
    assert_eq!(groups.transferred(), []);
    advance(&view, &[2, 3], 3_000).await;
    assert_eq!(groups.transferred(), [(1, 2), (2, 3)]);
}

#[tokio::test(start_paused = true)]
async fn a_member_that_lags_in_another_group_gets_no_leadership() {
    let groups = Groups::default();
    let view = start(&groups);
    advance_with_reports(&view, &[(2, APPLIED - 1), (3, APPLIED)], 30_000).await;
    assert_eq!(groups.transferred(), [(2, 3)]);
    advance(&view, &[2, 3], STEADY_MS_MIN + 3_000).await;
    assert_eq!(groups.transferred(), [(2, 3), (1, 2)]);
}

/// The applied index of a current replica. Trailing it by a single entry for long is a lag.
const APPLIED: u64 = 40;

#[tokio::test(start_paused = true)]
async fn only_an_eligible_member_gets_leaderships() {
    for standing in [
        Standing::Recovering,
        Standing::BadlyConnected,
        Standing::Slow,
    ] {
        let groups = Groups::default();
        let view = start(&groups);
        let standings = |node| {
            if node == 2 {
                standing
            } else {
                Standing::Eligible
            }
        };
        advance_with_standings(&view, &[(2, APPLIED), (3, APPLIED)], standings, 30_000).await;
        assert_eq!(groups.transferred(), [(2, 3)]);
        advance(&view, &[2, 3], 1_000).await;
        assert_eq!(groups.transferred(), [(2, 3), (1, 2)]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_failed_transfer_pauses_only_its_own_group() {
    let groups = Groups::default();
    groups.inner.lock().fails = Some(GroupId(1));
    let view = start(&groups);
    advance(&view, &[2, 3], STEADY_MS_MIN + 5_000).await;
    assert_eq!(groups.transferred(), [(2, 3)]);
    assert_eq!(groups.inner.lock().attempts.len(), 2);
    groups.inner.lock().fails = None;
    advance(&view, &[2, 3], 10_000).await;
    assert_eq!(groups.transferred(), [(2, 3), (1, 2)]);
    let inner = groups.inner.lock();
    let tries = inner
        .attempts
        .iter()
        .filter(|(_, transfer)| transfer.group == GroupId(1));
    let tries: Vec<_> = tries.map(|(at, _)| *at).collect();
    assert!(tries[1] - tries[0] >= PAUSE_AFTER_FAILURE);
}
