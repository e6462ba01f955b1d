//! Decides how long to wait for more commands before submitting a batch. This wait is called
//! lingering, and both sessions and proposers use it.
//!
//! Clients that receive their responses together tend to send their next requests at nearly the
//! same time. Without lingering, the first request would form a tiny batch, and the other requests
//! would have to wait a full round trip for that batch to be applied. Lingering only helps if it
//! takes less time than such a round trip. We therefore limit it to a fraction of the previous
//! round-trip time, which also adapts the limit to the speed of the machine and its disk.

use std::time::Duration;

use tokio::time::Instant;

/// Maximum time to linger, regardless of how long the previous round trip took.
const WAIT_MAX: Duration = Duration::from_millis(20);
/// We only linger if at least this many commands are outstanding. With fewer, waiting is not
/// worthwhile.
const COMMANDS_MIN: usize = 4;
/// Maximum number of commands to wait for. A larger batch would barely reduce the cost per command.
const COMMANDS_MAX: usize = 64;
/// If lingering times out this many times in a row, we assume that the clients are sending at a
/// fixed rate rather than waiting for responses.
const TIMEOUTS_MAX: usize = 3;
/// After too many consecutive timeouts, lingering is turned off for this many round trips.
const SKIPPED_ROUNDS: usize = 16;

#[derive(Debug)]
pub(crate) struct Linger {
    /// The linger time is limited to the previous round-trip time divided by this value.
    divisor: u32,
    /// Number of commands to wait for, or `None` when not lingering.
    target: Option<usize>,
    until: Instant,
    /// Number of consecutive times that lingering has timed out.
    timeouts: usize,
    skips_left: usize,
}

impl Linger {
    pub(crate) fn for_session() -> Linger {
        Linger::new(1)
    }

    /// Creates the linger state for a proposer. A proposer lingers for less time than a session,
    /// because it delays the whole shard.
    pub(crate) fn for_proposer() -> Linger {
        Linger::new(2)
    }

    fn new(divisor: u32) -> Linger {
        Linger {
            divisor,
            target: None,
            until: Instant::now(),
            timeouts: 0,
            skips_left: 0,
        }
    }

    /// Records the completion of a round trip that started at `began`. `completed` is the number of
    /// commands that completed, and `waiting` is the number that are still queued.
    pub(crate) fn record_round(&mut self, completed: usize, waiting: usize, began: Instant) {
        let (commands, now) = (completed + waiting, Instant::now());
        let waits = self.skips_left == 0 && commands >= COMMANDS_MIN;
        // Do not wait for the slowest 10% of clients.
        self.target = waits.then_some((commands * 9 / 10).min(COMMANDS_MAX));
        self.until = now + ((now - began) / self.divisor).min(WAIT_MAX);
        self.skips_left = self.skips_left.saturating_sub(1);
    }

    /// Returns how many commands to wait for, given that `waiting` are already queued. Returns
    /// `None` if the batch should be submitted now.
    pub(crate) fn target(&mut self, waiting: usize) -> Option<usize> {
        if waiting >= self.target? {
            (self.target, self.timeouts) = (None, 0);
        } else if Instant::now() >= self.until {
            (self.target, self.timeouts) = (None, self.timeouts + 1);
            self.skips_left = if self.timeouts < TIMEOUTS_MAX {
                0
            } else {
                SKIPPED_ROUNDS
            };
        }
        self.target
    }

    pub(crate) async fn expired(&self) {
        tokio::time::sleep_until(self.until).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND: Duration = Duration::from_millis(4);

    /// Simulates a round trip of the given duration, then measures how long we linger if no more
    /// requests arrive.
    async fn wait_after(linger: &mut Linger, commands: usize, took: Duration) -> Duration {
        let began = Instant::now();
        tokio::time::advance(took).await;
        linger.record_round(commands, 0, began);
        while linger.target(0).is_some() {
            linger.expired().await;
        }
        began.elapsed() - took
    }

    #[tokio::test(start_paused = true)]
    async fn lingering_ends_when_most_clients_have_sent_again() {
        let (mut linger, began) = (Linger::for_session(), Instant::now());
        assert_eq!(linger.target(0), None);
        tokio::time::advance(ROUND).await;
        linger.record_round(15, 5, began);
        assert_eq!(linger.target(17), Some(18));
        assert_eq!(linger.target(18), None);
        linger.record_round(1_000, 0, began);
        assert_eq!(linger.target(0), Some(COMMANDS_MAX));
    }

    #[tokio::test(start_paused = true)]
    async fn linger_time_depends_on_the_previous_round_trip() {
        let linger = &mut Linger::for_proposer();
        assert!(wait_after(linger, COMMANDS_MIN - 1, ROUND).await.is_zero());
        assert_eq!(wait_after(linger, 10, ROUND).await, ROUND / 2);
        assert_eq!(wait_after(linger, 10, ROUND * 1_000).await, WAIT_MAX);
    }

    #[tokio::test(start_paused = true)]
    async fn fixed_rate_clients_rarely_cause_lingering() {
        let (mut linger, mut waits) = (Linger::for_session(), Vec::new());
        for round in 0..40 {
            if !wait_after(&mut linger, 10, ROUND).await.is_zero() {
                waits.push(round);
            }
        }
        assert_eq!(waits, [0, 1, 2, 19, 36]);
    }
}
