//! Derives a node's standing from its measurements.

use std::time::Duration;

use squorum_status::Standing;
use squorum_types::TimeLimits;
use tokio::time::Instant;

/// A node is slow if its cost exceeds both `COST_MIN` and `MEDIANS_MAX` times the voters' median.
const COST_MIN: Duration = Duration::from_millis(50);
const MEDIANS_MAX: u32 = 4;

/// The time without a problem after which a node may lead again. It doubles after each relapse, and
/// starts over once the node has been eligible for `PROBATION_MAX`.
const PROBATION_MIN: Duration = Duration::from_secs(30);
const PROBATION_MAX: Duration = Duration::from_secs(600);

/// Leaderships that are lost within this time of each other have the same cause.
const SAME_LOSS: Duration = Duration::from_secs(3);
/// A node that loses its leaderships twice within this time is unreliable, whatever its cost.
const REPEATED_LOSS: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Measurement {
    /// The average cost over the last two seconds.
    pub(super) cost: Duration,
    /// The part of `cost` for which the process did not run.
    pub(super) pause: Duration,
    /// The most recent sample of the cost.
    pub(super) sample: Duration,
    /// The median cost of comparable voters, if a majority reports one.
    pub(super) median: Option<Duration>,
    pub(super) is_badly_connected: bool,
    /// Whether another member has taken a leadership from this node since the last measurement.
    pub(super) has_lost_leadership: bool,
}

#[derive(Debug)]
pub(super) struct Assessor {
    limits: TimeLimits,
    standing: Standing,
    median: Option<Duration>,
    costly_since: Option<Instant>,
    lost_leadership_at: Option<Instant>,
    probation: Duration,
    /// The end of the current or most recent probation.
    eligible_at: Option<Instant>,
}

impl Assessor {
    pub(super) fn new(limits: TimeLimits) -> Assessor {
        Assessor {
            limits,
            standing: Standing::Eligible,
            median: None,
            costly_since: None,
            lost_leadership_at: None,
            probation: PROBATION_MIN,
            eligible_at: None,
        }
    }

    pub(super) fn assess(&mut self, measured: Measurement, now: Instant) -> Standing {
        // After a long pause of this process, all reports have expired through no fault of the others.
        let earlier = self.median.filter(|_| measured.pause > COST_MIN);
        self.median = measured.median.or(earlier);
        let limit = self.median.map(|it| COST_MIN.max(MEDIANS_MAX * it));
        let exceeds = |cost| limit.is_some_and(|limit| cost > limit);
        self.costly_since = exceeds(measured.cost).then(|| self.costly_since.unwrap_or(now));
        // When all nodes slow down or recover together, their reports arrive at different times.
        let has_lasted = |since| now - since >= self.limits.liveness();
        let is_costly = self.costly_since.is_some_and(has_lasted);
        // The average stays high for a while after an outage, which is no reason to raise an alarm.
        let is_slow = is_costly && (self.standing == Standing::Slow || exceeds(measured.sample));
        let is_unreliable = measured.has_lost_leadership && self.is_repeated_loss(now);
        let has_stalled = measured.sample
            > self
                .limits
                .election_timeout_min()
                .max(limit.unwrap_or_default());
        if is_costly || is_unreliable || measured.is_badly_connected {
            self.begin_probation(now);
        } else if has_stalled && self.standing != Standing::Eligible {
            self.eligible_at = self.eligible_at.max(Some(now + PROBATION_MIN));
        }
        self.standing = match () {
            () if is_slow => Standing::Slow,
            () if measured.is_badly_connected => Standing::BadlyConnected,
            () if self.eligible_at > Some(now) => Standing::Recovering,
            () => Standing::Eligible,
        };
        self.standing
    }

    fn is_repeated_loss(&mut self, now: Instant) -> bool {
        let previous = self.lost_leadership_at.replace(now);
        previous.is_some_and(|at| (SAME_LOSS..REPEATED_LOSS).contains(&(now - at)))
    }

    fn begin_probation(&mut self, now: Instant) {
        if self.standing == Standing::Eligible {
            let is_relapse = self.eligible_at.is_some_and(|at| now - at < PROBATION_MAX);
            self.probation = match is_relapse {
                true => PROBATION_MAX.min(2 * self.probation),
                false => PROBATION_MIN,
            };
        }
        self.eligible_at = Some(now + self.probation);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Run {
        assessor: Assessor,
        now: Instant,
    }

    fn measured(cost_ms: u64, median_ms: u64) -> Measurement {
        Measurement {
            cost: Duration::from_millis(cost_ms),
            sample: Duration::from_millis(cost_ms),
            median: Some(Duration::from_millis(median_ms)),
            ..Measurement::default()
        }
    }

    impl Run {
        fn new() -> Run {
            Run {
                assessor: Assessor::new(TimeLimits::DEFAULT),
                now: Instant::now(),
            }
        }

        /// Repeats a measurement once per second, and returns the final standing.
        fn feed(&mut self, seconds: u64, measurement: Measurement) -> Standing {
            for _ in 0..seconds {
                self.now += Duration::from_secs(1);
                self.assessor.assess(measurement, self.now);
            }
            self.assessor.standing
        }

        fn seconds_until_eligible(&mut self) -> Option<u64> {
            (1..1_000).find(|_| self.feed(1, measured(2, 2)) == Standing::Eligible)
        }
    }

    #[test]
    fn a_node_is_slow_only_if_it_is_much_slower_than_most_voters() {
        let standing = |seconds, measurement| Run::new().feed(seconds, measurement);
        assert_eq!(standing(9, measured(50, 1)), Standing::Eligible);
        assert_eq!(standing(9, measured(400, 100)), Standing::Eligible);
        assert_eq!(standing(1, measured(51, 1)), Standing::Eligible);
        assert_eq!(standing(2, measured(51, 1)), Standing::Slow);
        let without_majority = Measurement {
            median: None,
            ..measured(5_000, 0)
        };
        assert_eq!(standing(9, without_majority), Standing::Eligible);
    }

    #[test]
    fn the_probation_doubles_after_each_relapse_and_starts_over_later() {
        let mut run = Run::new();
        for expected in [30, 60, 120, 240, 480, 600, 600] {
            run.feed(5, measured(200, 2));
            assert_eq!(run.seconds_until_eligible(), Some(expected));
        }
        run.feed(600, measured(2, 2));
        run.feed(5, measured(200, 2));
        assert_eq!(run.seconds_until_eligible(), Some(30));
    }

    #[test]
    fn a_node_that_keeps_freezing_is_slow_although_its_reports_expire() {
        let frozen = Measurement {
            pause: Duration::from_millis(300),
            median: None,
            ..measured(300, 0)
        };
        let mut run = Run::new();
        run.feed(1, measured(2, 2));
        assert_eq!(run.feed(2, frozen), Standing::Slow);
    }

    #[test]
    fn a_rare_stall_does_not_restart_a_long_probation() {
        let mut run = Run::new();
        for _ in 0..3 {
            run.seconds_until_eligible();
            run.feed(5, measured(200, 2));
        }
        run.feed(59, measured(2, 2));
        let stall = Measurement {
            sample: Duration::from_millis(400),
            ..measured(20, 2)
        };
        run.feed(1, stall);
        assert_eq!(run.seconds_until_eligible(), Some(60));
    }

    #[test]
    fn a_node_that_keeps_losing_leaderships_gets_none_until_it_stops_stalling() {
        let stall = |has_lost_leadership| Measurement {
            sample: Duration::from_millis(400),
            has_lost_leadership,
            ..measured(20, 2)
        };
        let mut run = Run::new();
        assert_eq!(run.feed(2, stall(true)), Standing::Eligible);
        run.feed(6, measured(2, 2));
        assert_eq!(run.feed(1, stall(true)), Standing::Recovering);
        for _ in 0..5 {
            assert_eq!(run.feed(25, measured(2, 2)), Standing::Recovering);
            run.feed(1, stall(false));
        }
        assert_eq!(run.seconds_until_eligible(), Some(30));
    }
}
