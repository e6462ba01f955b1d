//! Follows the progress of a leader during its term, and decides when it must give way.
//!
//! A leader that cannot commit must stop sending, because each of its messages renews the lease that
//! keeps a follower from voting for another candidate. It resumes after a while, in case no other
//! member can win an election.

use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::TimeLimits;
use tokio::sync::watch;
use tokio::time::Instant;

/// The current leadership of one group on this node, as sampled by the heartbeat ticker.
#[derive(Debug)]
pub(crate) struct Tenure {
    limits: TimeLimits,
    /// `None` while this node is not the leader.
    progress: Mutex<Option<Progress>>,
    is_paused: watch::Sender<bool>,
}

/// The state of a leader at one moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sample {
    pub(super) term: u64,
    pub(super) has_lease: bool,
    pub(super) applied_index: Option<u64>,
    pub(super) last_log_index: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Progress {
    term: u64,
    applied_index: Option<u64>,
    is_transferring: bool,
    /// When the leader was first seen in this term. The other times are never earlier.
    pub(super) since: Instant,
    /// When the leader last had its lease.
    pub(super) leased_at: Instant,
    /// When the leader last applied an entry.
    applied_at: Instant,
    /// When the leader last had no entry left to apply.
    idle_at: Instant,
}

impl Tenure {
    pub(crate) fn new(limits: TimeLimits) -> Tenure {
        Tenure {
            limits,
            progress: Mutex::default(),
            is_paused: watch::Sender::new(false),
        }
    }

    /// Ends the recorded leadership unless it is for `term`. Returns `true` if it ended without a
    /// transfer, which means that the other members elected a new leader.
    pub(super) fn end_unless_in(&self, term: Option<u64>) -> bool {
        let ended = self.progress.lock().take_if(|it| Some(it.term) != term);
        ended.is_some_and(|ended| {
            self.set_paused(false);
            !ended.is_transferring
        })
    }

    pub(super) fn record(&self, sample: Sample, now: Instant) -> Progress {
        let mut progress = self.progress.lock();
        let progress = progress.get_or_insert(Progress {
            term: sample.term,
            applied_index: sample.applied_index,
            is_transferring: false,
            since: now,
            leased_at: now,
            applied_at: now,
            idle_at: now,
        });
        if sample.has_lease {
            progress.leased_at = now;
        }
        if sample.applied_index > progress.applied_index {
            (progress.applied_index, progress.applied_at) = (sample.applied_index, now);
        }
        if sample.applied_index >= sample.last_log_index {
            progress.idle_at = now;
        }
        *progress
    }

    pub(crate) fn begin_transfer(&self) {
        if let Some(progress) = &mut *self.progress.lock() {
            progress.is_transferring = true;
        }
    }

    /// Returns `true` if this node is the leader, but has applied nothing for some time although it
    /// has pending entries or lacks the lease that it needs to accept any.
    pub(crate) fn is_stalled(&self) -> bool {
        self.progress.lock().is_some_and(|it| {
            it.leased_at.max(it.applied_at).elapsed() >= self.limits.tolerance()
                || it.idle_at.max(it.applied_at).elapsed() >= self.limits.stall()
        })
    }

    pub(super) fn set_paused(&self, is_paused: bool) {
        let update = |old: &mut bool| std::mem::replace(old, is_paused) != is_paused;
        self.is_paused.send_if_modified(update);
    }

    /// Returns `true` if the leader has given up, and must send neither heartbeats nor entries.
    pub(super) fn is_paused(&self) -> bool {
        *self.is_paused.borrow()
    }

    pub(super) async fn wait_while_paused(&self) {
        if self.is_paused() {
            // This cannot fail, because `self` owns the sender.
            let _ = self.is_paused.subscribe().wait_for(|it| !it).await;
        }
    }
}

/// Returns the part of `lease` during which the leader serves requests. The rest allows for clock
/// drift.
///
/// A leader must measure its progress by the same duration. Otherwise, a round trip between the two
/// would keep it from serving, but not make it give way.
pub(crate) fn usable_lease(lease: Duration) -> Duration {
    lease - lease / 10
}

/// Returns `true` if the leader should send heartbeats, given how long it has been unable to reach
/// a quorum.
pub(super) fn may_send_heartbeats(silent_for: Duration, lease: Duration) -> bool {
    // The other members start an election after one lease period plus one election timeout, which
    // is shorter than a lease period.
    !is_in_pause(silent_for, lease, 2 * lease)
}

/// Returns `true` if the leader should send nothing, given how long it has had neither a lease nor
/// a quorum that responds promptly.
pub(super) fn gives_up(ineffective_for: Duration, limits: TimeLimits) -> bool {
    // Allow for two elections, because the messages in flight delay the first.
    is_in_pause(ineffective_for, limits.give_up(), 4 * limits.lease())
}

/// Returns `true` during every second `period`, beginning with the one that starts at `start`.
fn is_in_pause(elapsed: Duration, start: Duration, period: Duration) -> bool {
    let periods = |time: Duration| time.as_nanos() / period.as_nanos().max(1);
    let since_start = elapsed.checked_sub(start);
    since_start.is_some_and(|time| periods(time).is_multiple_of(2))
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const LIMITS: TimeLimits = TimeLimits::DEFAULT;

    /// Returns how many seconds pass until a leader with the given samples is stalled, if it stalls.
    async fn seconds_until_stalled(sample: impl Fn(u64) -> (bool, u64, u64)) -> Option<u64> {
        let tenure = Tenure::new(LIMITS);
        for second in 0..10 {
            let (has_lease, applied, last) = sample(second);
            let sample = Sample {
                term: 1,
                has_lease,
                applied_index: Some(applied),
                last_log_index: Some(last),
            };
            tenure.record(sample, Instant::now());
            if tenure.is_stalled() {
                return Some(second);
            }
            advance(Duration::from_secs(1)).await;
        }
        None
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_is_stalled_only_if_it_applies_nothing() {
        assert_eq!(seconds_until_stalled(|_| (true, 5, 5)).await, None);
        assert_eq!(seconds_until_stalled(|_| (false, 5, 5)).await, Some(2));
        assert_eq!(seconds_until_stalled(|_| (true, 5, 6)).await, Some(3));
        assert_eq!(seconds_until_stalled(|it| (false, it, 99)).await, None);
    }

    #[test]
    fn a_configured_round_trip_fits_into_the_usable_lease_twice() {
        let configured = TimeLimits::ROUND_TRIP_MS.skip(1);
        for limits in configured.filter_map(TimeLimits::new) {
            assert!(usable_lease(limits.lease()) > 2 * limits.max_round_trip());
        }
    }

    #[test]
    fn an_isolated_leader_alternates_between_pausing_and_sending() {
        let may = |ms| may_send_heartbeats(Duration::from_millis(ms), LIMITS.lease());
        assert!(may(0) && may(199));
        assert!(!may(200) && !may(599));
        assert!(may(600) && may(999));
        assert!(!may(1000));
    }

    #[test]
    fn a_leader_without_a_lease_gives_up_and_tries_again() {
        let is_paused = |ms| gives_up(Duration::from_millis(ms), LIMITS);
        assert!(!is_paused(999));
        assert!(is_paused(1_000) && is_paused(1_799));
        assert!(!is_paused(1_800) && !is_paused(2_599));
        assert!(is_paused(2_600));
    }
}
