//! Decides how long a session or proposer lingers for more commands before it submits a batch.
//!
//! Clients that receive their responses together tend to send their next requests at nearly the
//! same time. Without lingering, the first request would form a tiny batch, and the rest would have
//! to wait until that batch was applied. Lingering is worthwhile only if it is shorter than that
//! wait. The limit is therefore a fraction of the previous round trip, which adapts it to the speed
//! of the machine and its disk.

use std::time::Duration;

use tokio::time::Instant;

/// Maximum time to linger, regardless of how long the previous round trip took.
const WAIT_MAX: Duration = Duration::from_millis(20);
/// Minimum number of outstanding commands at which lingering is worthwhile.
const COMMANDS_MIN: usize = 4;
/// Maximum number of commands to wait for. A larger batch would barely reduce the cost per command.
const COMMANDS_MAX: usize = 64;
/// Number of consecutive linger timeouts after which clients are assumed to send at a fixed rate,
/// independently of responses.
const MISSES_MAX: usize = 3;
/// Number of rounds to skip lingering once `MISSES_MAX` has been reached.
const RESTS: usize = 16;

#[derive(Debug)]
pub(super) struct Gathering {
    /// The linger time is limited to the previous round-trip time divided by this value.
    divisor: u32,
    /// Number of commands to wait for, or `None` when not lingering.
    awaited: Option<usize>,
    until: Instant,
    /// Number of consecutive times that lingering has timed out.
    misses: usize,
    rests_left: usize,
}

impl Gathering {
    pub(super) fn of_session() -> Gathering {
        Gathering::new(1)
    }

    /// Creates the linger state for a proposer. A proposer lingers for less time than a session,
    /// because it delays the whole shard.
    pub(super) fn of_proposer() -> Gathering {
        Gathering::new(2)
    }

    fn new(divisor: u32) -> Gathering {
        Gathering {
            divisor,
            awaited: None,
            until: Instant::now(),
            misses: 0,
            rests_left: 0,
        }
    }

    /// Records the completion of a round trip that started at `began`. `answered` is the number of
    /// commands that completed, and `waiting` is the number that are still queued.
    pub(super) fn answered(&mut self, answered: usize, waiting: usize, began: Instant) {
        let (commands, now) = (answered + waiting, Instant::now());
        let waits = self.rests_left == 0 && commands >= COMMANDS_MIN;
        // Do not wait for the slowest 10% of clients.
        self.awaited = waits.then_some((commands * 9 / 10).min(COMMANDS_MAX));
        self.until = now + ((now - began) / self.divisor).min(WAIT_MAX);
        self.rests_left = self.rests_left.saturating_sub(1);
    }

    /// Returns the number of commands to wait for, or `None` if the `waiting` commands should be
    /// submitted now.
    pub(super) fn awaited(&mut self, waiting: usize) -> Option<usize> {
        if waiting >= self.awaited? {
            (self.awaited, self.misses) = (None, 0);
        } else if Instant::now() >= self.until {
            (self.awaited, self.misses) = (None, self.misses + 1);
            self.rests_left = if self.misses < MISSES_MAX { 0 } else { RESTS };
        }
        self.awaited
    }

    pub(super) async fn over(&self) {
        tokio::time::sleep_until(self.until).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND: Duration = Duration::from_millis(4);

    /// Simulates a round trip that lasts for `took`, and returns the linger time when no further
    /// requests arrive.
    async fn wait_after(gathering: &mut Gathering, commands: usize, took: Duration) -> Duration {
        let began = Instant::now();
        tokio::time::advance(took).await;
        gathering.answered(commands, 0, began);
        while gathering.awaited(0).is_some() {
            gathering.over().await;
        }
        began.elapsed() - took
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_ends_when_most_clients_have_called_again() {
        let (mut gathering, began) = (Gathering::of_session(), Instant::now());
        assert_eq!(gathering.awaited(0), None);
        tokio::time::advance(ROUND).await;
        gathering.answered(15, 5, began);
        assert_eq!(gathering.awaited(17), Some(18));
        assert_eq!(gathering.awaited(18), None);
        gathering.answered(1_000, 0, began);
        assert_eq!(gathering.awaited(0), Some(COMMANDS_MAX));
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_follows_the_last_round() {
        let gathering = &mut Gathering::of_proposer();
        assert!(
            wait_after(gathering, COMMANDS_MIN - 1, ROUND)
                .await
                .is_zero()
        );
        assert_eq!(wait_after(gathering, 10, ROUND).await, ROUND / 2);
        assert_eq!(wait_after(gathering, 10, ROUND * 1_000).await, WAIT_MAX);
    }

    #[tokio::test(start_paused = true)]
    async fn clients_with_a_pace_of_their_own_are_seldom_waited_for() {
        let (mut gathering, mut waits) = (Gathering::of_session(), Vec::new());
        for round in 0..40 {
            if !wait_after(&mut gathering, 10, ROUND).await.is_zero() {
                waits.push(round);
            }
        }
        assert_eq!(waits, [0, 1, 2, 19, 36]);
    }
}
