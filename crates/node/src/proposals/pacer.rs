//! Decides when a session submits its next batch, and when a proposer proposes its next entry.
//!
//! The *round* is the time from a submission to its response. Part of it is *idle*, because the batch
//! is on the wire or waits for a disk. The rest is the *gap*. One batch is at work at a time, so a
//! batch leaves when none is in flight, or one gap after the previous one. Load lengthens the gap,
//! and the batches then grow by themselves. See ADR 18.

use std::time::Duration;

use tokio::time::Instant;

/// The gap is at least this fraction of the round.
const GAPS_PER_ROUND_MAX: u32 = 8;
/// Maximum number of batches in flight. It is only reached if their responses are overdue.
const IN_FLIGHT_MAX: usize = 2 * GAPS_PER_ROUND_MAX as usize;
/// Batches overlap if at least this fraction of the round is idle.
const IDLE_FRACTION_MIN: u32 = 3;

const LINGER_MAX: Duration = Duration::from_millis(20);
/// Lingering is only worthwhile if at least this many commands are outstanding.
const LINGER_COMMANDS_MIN: usize = 4;
/// Maximum number of commands to wait for. A larger batch would barely reduce the cost per command.
const LINGER_COMMANDS_MAX: usize = 64;
/// If lingering times out this many times in a row, the clients are probably sending at a fixed rate
/// instead of waiting for responses. Lingering is then turned off for [`SKIPPED_ROUNDS`].
const TIMEOUTS_MAX: usize = 3;
const SKIPPED_ROUNDS: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    Now,
    /// Ask again after the next response, at the time `until`, or once this many `commands` are
    /// waiting, whichever comes first.
    Wait {
        until: Option<Instant>,
        commands: Option<usize>,
    },
}

#[derive(Debug)]
pub(crate) struct Pacer {
    round: Duration,
    idle: Duration,
    submitted_at: Instant,
    /// The time to linger is the round divided by this value, unless batches overlap.
    linger_divisor: u32,
    /// The number of commands to linger for, and the time at which to give up.
    linger: Option<(usize, Instant)>,
    /// Number of consecutive times that lingering has timed out.
    timeouts: usize,
    skips_left: usize,
}

impl Pacer {
    pub(crate) fn for_session(now: Instant) -> Pacer {
        Pacer {
            round: Duration::ZERO,
            idle: Duration::ZERO,
            submitted_at: now,
            linger_divisor: 1,
            linger: None,
            timeouts: 0,
            skips_left: 0,
        }
    }

    /// A proposer lingers for less time than a session, because it delays the whole shard.
    pub(crate) fn for_proposer(now: Instant) -> Pacer {
        Pacer {
            linger_divisor: 2,
            ..Pacer::for_session(now)
        }
    }

    pub(crate) fn round(&self) -> Duration {
        self.round
    }

    pub(crate) fn gap(&self) -> Duration {
        let busy = self.round.saturating_sub(self.idle);
        busy.max(self.round / GAPS_PER_ROUND_MAX)
    }

    fn overlaps(&self) -> bool {
        !self.idle.is_zero() && self.idle * IDLE_FRACTION_MIN >= self.round
    }

    /// Decides whether a batch may leave, given the batches in flight and the commands `waiting`.
    pub(crate) fn pace(&mut self, in_flight: usize, waiting: usize, now: Instant) -> Pace {
        let due_at = self.submitted_at + self.gap();
        let (until, commands) = match in_flight {
            0 => match self.keep_lingering(waiting, now) {
                Some((target, until)) => (Some(until), Some(target)),
                None => return Pace::Now,
            },
            _ if !self.overlaps() || in_flight >= IN_FLIGHT_MAX => (None, None),
            _ if now >= due_at => return Pace::Now,
            _ if waiting == 0 => (None, Some(1)),
            _ => (Some(due_at), None),
        };
        Pace::Wait { until, commands }
    }

    pub(crate) fn record_submission(&mut self, now: Instant) {
        self.submitted_at = now;
    }

    /// Records a round in which the batch was committed at the first attempt.
    pub(crate) fn record_round(&mut self, took: Duration, idle: Duration) {
        self.round = match self.round.is_zero() {
            true => took,
            false => (self.round * 7 + took) / 8,
        };
        self.idle = idle;
    }

    /// Records any response. `commands` counts those that it completed and those that are waiting.
    ///
    /// Clients that get their responses together send their next requests at nearly the same time.
    /// The first of them would form a tiny batch and make the others wait, so the pacer *lingers*
    /// until most of them are back.
    pub(crate) fn record_response(&mut self, commands: usize, took: Duration, now: Instant) {
        let time = match self.overlaps() {
            true => self.gap(),
            false => took / self.linger_divisor,
        };
        let target = (commands * 9 / 10).min(LINGER_COMMANDS_MAX);
        let lingers = self.skips_left == 0 && commands >= LINGER_COMMANDS_MIN;
        self.linger = lingers.then(|| (target, now + time.min(LINGER_MAX)));
        self.skips_left = self.skips_left.saturating_sub(1);
    }

    fn keep_lingering(&mut self, waiting: usize, now: Instant) -> Option<(usize, Instant)> {
        let (target, until) = self.linger?;
        if waiting >= target {
            (self.linger, self.timeouts) = (None, 0);
        } else if now >= until {
            (self.linger, self.timeouts) = (None, self.timeouts + 1);
            if self.timeouts >= TIMEOUTS_MAX {
                self.skips_left = SKIPPED_ROUNDS;
            }
        }
        self.linger
    }
}

impl Pace {
    /// Waits until the time to ask again, or forever if there is none.
    pub(crate) async fn elapsed(self) {
        match self {
            Pace::Wait {
                until: Some(until), ..
            } => tokio::time::sleep_until(until).await,
            _ => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AFTER_RESPONSE: Pace = Pace::Wait {
        until: None,
        commands: None,
    };

    fn ms(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    fn measured(round_ms: u64, idle_ms: u64, now: Instant) -> Pacer {
        let mut pacer = Pacer::for_session(now);
        pacer.record_round(ms(round_ms), ms(idle_ms));
        pacer
    }

    /// Returns how long the pacer lingers after a response if no more requests arrive.
    fn linger(pacer: &mut Pacer, commands: usize, took: Duration) -> Duration {
        let now = Instant::now();
        pacer.record_response(commands, took, now);
        let Pace::Wait {
            until: Some(until), ..
        } = pacer.pace(0, 0, now)
        else {
            return Duration::ZERO;
        };
        assert_eq!(pacer.pace(0, 0, until), Pace::Now);
        until - now
    }

    #[test]
    fn batches_leave_one_gap_apart() {
        let now = Instant::now();
        let mut pacer = measured(13, 10, now);
        let (until, commands) = (Some(now + ms(3)), None);
        assert_eq!(pacer.pace(1, 5, now), Pace::Wait { until, commands });
        assert_eq!(pacer.pace(1, 5, now + ms(3)), Pace::Now);
        assert_eq!(pacer.pace(0, 5, now), Pace::Now);
        assert_eq!(pacer.pace(IN_FLIGHT_MAX, 5, now + ms(3)), AFTER_RESPONSE);
        assert_eq!(measured(80, 79, now).gap(), ms(10));
    }

    #[test]
    fn load_lengthens_the_gap_until_batches_no_longer_overlap() {
        let now = Instant::now();
        let later = now + ms(100);
        assert_eq!(measured(30, 10, now).gap(), ms(20));
        assert_eq!(measured(30, 10, now).pace(1, 5, later), Pace::Now);
        assert_eq!(measured(31, 10, now).pace(1, 5, later), AFTER_RESPONSE);
        assert_eq!(Pacer::for_session(now).pace(1, 5, later), AFTER_RESPONSE);
    }

    #[test]
    fn lingering_ends_when_most_clients_have_sent_again() {
        let now = Instant::now();
        let mut pacer = Pacer::for_session(now);
        let wait_for = |count| Pace::Wait {
            until: Some(now + ms(4)),
            commands: Some(count),
        };
        pacer.record_response(20, ms(4), now);
        assert_eq!(pacer.pace(0, 17, now), wait_for(18));
        assert_eq!(pacer.pace(0, 18, now), Pace::Now);
        pacer.record_response(1_000, ms(4), now);
        assert_eq!(pacer.pace(0, 0, now), wait_for(LINGER_COMMANDS_MAX));
    }

    #[test]
    fn lingering_grows_with_work_but_not_with_distance() {
        let pacer = &mut Pacer::for_proposer(Instant::now());
        assert_eq!(linger(pacer, LINGER_COMMANDS_MIN - 1, ms(4)), ms(0));
        assert_eq!(linger(pacer, 10, ms(4)), ms(2));
        assert_eq!(linger(pacer, 10, ms(4_000)), LINGER_MAX);
        let distant = &mut measured(12, 10, Instant::now());
        assert_eq!(linger(distant, 10, ms(12)), ms(2));
    }

    #[test]
    fn fixed_rate_clients_rarely_cause_lingering() {
        let mut pacer = Pacer::for_session(Instant::now());
        let rounds = (0..40).filter(|_| !linger(&mut pacer, 10, ms(4)).is_zero());
        assert_eq!(Vec::from_iter(rounds), [0, 1, 2, 19, 36]);
    }
}
