//! When a session or a proposer waits for more commands before it sends what it has.
//!
//! Clients that were answered together soon call again, but not at the same moment. The first of them
//! alone would make a small batch, and the others would wait until that is applied. Waiting for them pays
//! only if it takes less than that. So the limit is a part of the last round's time, and suits every
//! machine and disk.

use std::time::Duration;

use tokio::time::Instant;

/// Nobody waits for longer, however long a round took.
const WAIT_MAX: Duration = Duration::from_millis(20);
/// With fewer commands about, nobody waits: there is little to gather.
const COMMANDS_MIN: usize = 4;
/// Nobody waits for more commands: they would hardly lower the cost of each.
const COMMANDS_MAX: usize = 64;
/// After so many waits in vain, clients are taken to keep a pace of their own,
const MISSES_MAX: usize = 3;
/// and so many rounds pass between two waits.
const RESTS: usize = 16;

#[derive(Debug)]
pub(super) struct Gathering {
    /// A wait takes at most the last round's time divided by this.
    divisor: u32,
    /// How many commands are waited for, if any.
    awaited: Option<usize>,
    until: Instant,
    /// Waits in vain since the last one that was not.
    misses: usize,
    rests_left: usize,
}

impl Gathering {
    pub(super) fn of_session() -> Gathering {
        Gathering::new(1)
    }

    /// Waits less than a session does: the whole shard stands still meanwhile.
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

    /// A round that `began` then has `answered` so many commands now, and so many others are `waiting`.
    pub(super) fn answered(&mut self, answered: usize, waiting: usize, began: Instant) {
        let (commands, now) = (answered + waiting, Instant::now());
        let waits = self.rests_left == 0 && commands >= COMMANDS_MIN;
        // The slowest tenth is not waited for.
        self.awaited = waits.then_some((commands * 9 / 10).min(COMMANDS_MAX));
        self.until = now + ((now - began) / self.divisor).min(WAIT_MAX);
        self.rests_left = self.rests_left.saturating_sub(1);
    }

    /// How many commands it takes to end the wait. `None`: it is over, and those `waiting` go.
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

    /// How long the wait is after a round that `took` so long, when nobody calls again.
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
