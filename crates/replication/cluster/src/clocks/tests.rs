#![allow(clippy::unwrap_used)]

use std::time::Duration;

use tokio::time::Instant;

use super::*;
use crate::log_clock::LogClock;
use crate::testing::{TestClock, membership_of};

const LIVENESS_TIMEOUT: Duration = squorum_types::TimeLimits::DEFAULT.liveness();

const HOUR_MS: u64 = 3_600_000;
/// The initial time of the local wall clock.
const OWN: Timestamp = Timestamp(1_000_000 + HOUR_MS);

fn members_clock(members: u64) -> ClusterClock {
    let clock = TestClock {
        created_at: Instant::now(),
        ahead_ms: HOUR_MS,
    };
    let view = ClusterView::new(NodeId(1), &membership_of(1..=members), Default::default());
    ClusterClock::new(Arc::new(clock), view)
}

fn report_time(clock: &ClusterClock, node: u64, wall: Timestamp) {
    let now_ms = clock.steady_ms();
    clock.record_response(NodeId(node), &(now_ms..now_ms), wall);
}

#[tokio::test(start_paused = true)]
async fn one_wrong_clock_of_three_is_ignored_even_while_members_are_down() {
    let clock = members_clock(3);
    assert_eq!(clock.wall(OWN), None);
    let right = Timestamp(1_000_000);
    report_time(&clock, 2, right);
    report_time(&clock, 3, right.plus_ms(2));
    assert_eq!(clock.wall(OWN), Some(right.plus_ms(2)));
    assert_eq!(clock.skewed_members(), BTreeSet::from([NodeId(1)]));
    // Let a day pass without a response from any member.
    let day = Duration::from_secs(24 * 3600);
    sleep(day).await;
    assert_eq!(clock.wall(OWN), Some(right.plus_ms(2 + 24 * HOUR_MS)));
}

#[tokio::test(start_paused = true)]
async fn the_earlier_of_two_clocks_is_used_unless_its_time_has_passed() {
    let clock = members_clock(2);
    report_time(&clock, 2, Timestamp(1_000_000));
    assert_eq!(clock.wall(Timestamp(0)), Some(Timestamp(1_000_000)));
    assert_eq!(clock.wall(Timestamp(2_000_000)), Some(OWN));
    assert_eq!(clock.skewed_members(), BTreeSet::new());
}

#[tokio::test(start_paused = true)]
async fn a_majority_is_enough_after_a_grace_period() {
    let clock = members_clock(3);
    report_time(&clock, 2, OWN);
    assert_eq!(clock.wall(OWN), None);
    clock.wait_until_known().await;
    assert_eq!(
        clock.wall(OWN),
        Some(OWN.plus_ms(LIVENESS_TIMEOUT.as_millis() as u64))
    );
    let alone = members_clock(3);
    sleep(2 * LIVENESS_TIMEOUT).await;
    assert_eq!(alone.wall(OWN), None);
}

#[tokio::test(start_paused = true)]
async fn the_log_clock_stays_known_when_a_member_is_added() {
    let clock = members_clock(3);
    report_time(&clock, 2, OWN);
    let log_clock = LogClock::new(clock.clone());
    log_clock.wait_until_known().await;
    clock.inner.view.set_membership(&membership_of(1..=4));
    assert_eq!(clock.wall(OWN), None);
    assert!(log_clock.stamp().now >= OWN);
}

#[test]
fn an_imprecise_reading_does_not_replace_a_consistent_precise_one() {
    let reading = |ahead_ms, uncertainty_ms| Reading {
        ahead_ms,
        uncertainty_ms,
    };
    assert_eq!(reading(100, 1).merge(reading(300, 250)), reading(100, 1));
    assert_eq!(reading(100, 1).merge(reading(103, 1)), reading(103, 1));
    assert_eq!(reading(300, 250).merge(reading(100, 1)), reading(100, 1));
}
