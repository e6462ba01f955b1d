//! The time that a group's entries carry.
//!
//! Delays, timeouts and retention are counted by it, so it goes on by the steady clock of whoever leads,
//! whatever wall clocks do. It is the members' wall clock for as long as that goes on steadily too. Once
//! that was wrong and is set right the two are apart, and entries say how far. So a cluster that was down
//! can tell by the wall clock for how long.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Timestamp;
use tokio::sync::watch;

use crate::MembersClock;

/// The group's time goes to where the wall clock says it should be if that is so near: clocks drift, and
/// are read with small errors. No duration is off by more for that reason. Beyond, the wall clock has
/// stepped.
const NEAR_MS: u64 = 500;

/// Milliseconds of drift that one second corrects.
const SLEW_MS_PER_SECOND: u64 = 100;

/// The time of one group, as this node has it. A cheap handle.
#[derive(Clone, Debug)]
pub struct LogClock {
    members: MembersClock,
    // Held for a few instructions, never across an await.
    state: Arc<Mutex<State>>,
}

/// What an entry says of time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    pub now: Timestamp,
    /// How far the wall clock is ahead of `now`. 0 where entries cannot say it yet.
    pub wall_ahead_ms: i64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct State {
    now_ms: u64,
    /// What the steady clock showed at `now_ms`.
    steady_ms: u64,
    /// Of the elapsed time, what has not been enough for a millisecond of slew.
    slew_rest: u64,
    wall_ahead_ms: i64,
    /// By the last entry that is applied.
    logged_ahead_ms: i64,
    /// Entries may say how far the wall clock is ahead.
    logs_wall: bool,
    /// This node has seen how time passed since the last entry. If not, the wall clock has to say.
    is_running: bool,
}

impl LogClock {
    /// The time of a group that has applied nothing.
    pub fn new(members: MembersClock) -> LogClock {
        let state = State {
            steady_ms: members.steady_ms(),
            ..State::default()
        };
        LogClock {
            members,
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Returns when the time is known. Nothing may be proposed before: it would seem older than it is.
    pub async fn known(&self) {
        // It is taken up at once: a moment later there may be more members, of whom too few were heard.
        while !self.advance().is_running {
            self.members.known().await;
        }
    }

    pub fn now(&self) -> Timestamp {
        self.advance().now()
    }

    pub fn stamp(&self) -> Stamp {
        let state = self.advance();
        Stamp {
            now: state.now(),
            wall_ahead_ms: state.ahead_to_log(),
        }
    }

    /// What the wall clocks of the members show.
    pub fn wall(&self) -> Timestamp {
        self.advance().wall()
    }

    /// Whether the wall clock has stepped since the last entry, and the next one would say so. A cluster
    /// that is stopped before that would take the step for time that passed.
    pub fn has_news(&self) -> bool {
        let state = self.advance();
        state.ahead_to_log() != state.logged_ahead_ms
    }

    /// Changes when timers have to be looked at again.
    pub fn watch_jumps(&self) -> watch::Receiver<u64> {
        self.members.watch_jumps()
    }

    /// Takes in where the group's state stands after an entry or a snapshot. `logs_wall`: entries may say
    /// how far the wall clock is ahead.
    pub fn applied(&self, stamp: Stamp, logs_wall: bool) {
        let mut state = self.state.lock();
        *state = State {
            logs_wall,
            ..state.applied(stamp, self.members.steady_ms())
        };
    }

    fn advance(&self) -> State {
        let mut state = self.state.lock();
        let steady_ms = self.members.steady_ms();
        let wall = self.members.wall(state.elapsed(steady_ms).wall());
        *state = state.advanced(wall, steady_ms);
        *state
    }
}

impl State {
    fn now(self) -> Timestamp {
        Timestamp(self.now_ms)
    }

    /// Where the wall clock should stand.
    fn wall(self) -> Timestamp {
        Timestamp(self.now_ms.saturating_add_signed(self.wall_ahead_ms))
    }

    fn ahead_to_log(self) -> i64 {
        if self.logs_wall {
            self.wall_ahead_ms
        } else {
            0
        }
    }

    fn elapsed(self, steady_ms: u64) -> State {
        State {
            now_ms: self.now_ms + steady_ms.saturating_sub(self.steady_ms),
            steady_ms: steady_ms.max(self.steady_ms),
            ..self
        }
    }

    /// `wall` is `None` as long as nobody can say what it shows.
    fn advanced(self, wall: Option<Timestamp>, steady_ms: u64) -> State {
        let next = self.elapsed(steady_ms);
        let Some(wall) = wall else { return next };
        let aim_ms = wall.0.saturating_add_signed(-self.wall_ahead_ms);
        if !self.is_running {
            // So much has passed since the last entry, never less than nothing.
            let next = State {
                now_ms: next.now_ms.max(aim_ms),
                is_running: true,
                ..next
            };
            return next.beside(wall);
        }
        if aim_ms.abs_diff(next.now_ms) > NEAR_MS {
            return next.beside(wall);
        }
        next.slewed(aim_ms, steady_ms.saturating_sub(self.steady_ms))
    }

    /// Notes how far the wall clock is away, if it is far.
    fn beside(self, wall: Timestamp) -> State {
        let ahead_ms = wall.0.wrapping_sub(self.now_ms).cast_signed();
        let is_near = ahead_ms.unsigned_abs() <= NEAR_MS;
        State {
            wall_ahead_ms: if is_near { 0 } else { ahead_ms },
            ..self
        }
    }

    /// A part of the way to `aim_ms`, after so much time. Never goes back.
    fn slewed(self, aim_ms: u64, elapsed_ms: u64) -> State {
        let slew = self.slew_rest + elapsed_ms * SLEW_MS_PER_SECOND;
        let slew_ms = slew / 1000;
        let now_ms = if aim_ms > self.now_ms {
            aim_ms.min(self.now_ms + slew_ms)
        } else {
            aim_ms.max(self.now_ms - slew_ms.min(elapsed_ms))
        };
        State {
            now_ms,
            slew_rest: slew % 1000,
            ..self
        }
    }

    fn applied(self, stamp: Stamp, steady_ms: u64) -> State {
        let mut next = self.elapsed(steady_ms);
        if stamp.wall_ahead_ms != self.logged_ahead_ms {
            next.logged_ahead_ms = stamp.wall_ahead_ms;
            next.wall_ahead_ms = stamp.wall_ahead_ms;
            // The wall clock stepped while this node was away, or it hears of it late: what the wall clock
            // said of the time that passed was wrong.
            if next.now_ms.abs_diff(stamp.now.0) > NEAR_MS {
                next.now_ms = stamp.now.0;
                next.is_running = false;
            }
        }
        next.now_ms = next.now_ms.max(stamp.now.0);
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_MS: u64 = 1_000_000_000;
    const SECOND_MS: u64 = 1_000;
    const HOUR_MS: i64 = 3_600_000;

    /// A group's time from `START_MS` on, and the true time beside it.
    struct Scene {
        state: State,
        passed_ms: u64,
    }

    impl Scene {
        /// The last entry is from `START_MS`.
        fn stopped(wall_ahead_ms: i64) -> Scene {
            let stamp = Stamp {
                now: Timestamp(START_MS),
                wall_ahead_ms,
            };
            Scene {
                state: State::default().applied(stamp, 0),
                passed_ms: 0,
            }
        }

        /// Seconds pass while the wall clock is off by so much.
        fn run(&mut self, seconds: u64, wall_off_ms: i64) {
            for _ in 0..seconds {
                self.passed_ms += SECOND_MS;
                let wall_ms = START_MS + self.passed_ms;
                let wall = Timestamp(wall_ms.saturating_add_signed(wall_off_ms));
                self.state = self.state.advanced(Some(wall), self.passed_ms);
            }
        }

        fn off_ms(&self) -> i64 {
            self.state.now_ms.cast_signed() - (START_MS + self.passed_ms).cast_signed()
        }
    }

    #[test]
    fn a_step_of_the_wall_clock_is_none_of_the_groups_time() {
        for step_ms in [HOUR_MS, -HOUR_MS, -20_000] {
            let mut scene = Scene::stopped(0);
            scene.run(10, 0);
            scene.run(10, step_ms);
            assert_eq!((scene.off_ms(), scene.state.wall_ahead_ms), (0, step_ms));
            scene.run(10, 0);
            assert_eq!((scene.off_ms(), scene.state.wall_ahead_ms), (0, 0));
        }
    }

    #[test]
    fn drift_is_followed_slowly() {
        let mut scene = Scene::stopped(0);
        scene.run(1, 0);
        scene.run(1, 400);
        assert_eq!(scene.off_ms(), 100);
        scene.run(10, 400);
        assert_eq!((scene.off_ms(), scene.state.wall_ahead_ms), (400, 0));
        scene.run(1, 0);
        assert_eq!(scene.off_ms(), 300);
    }

    #[test]
    fn time_that_nobody_saw_pass_is_what_the_wall_clock_says_and_never_less_than_nothing() {
        let day_ms = 24 * HOUR_MS;
        for (ahead_ms, wall_off_ms, off_ms) in [
            (0, day_ms, day_ms),
            // It was an hour ahead when the cluster was stopped, and still is.
            (HOUR_MS, HOUR_MS + day_ms, day_ms),
            (0, -HOUR_MS, 0),
        ] {
            let mut scene = Scene::stopped(ahead_ms);
            scene.run(1, wall_off_ms);
            assert_eq!(scene.off_ms(), off_ms);
            scene.run(10, wall_off_ms);
            assert_eq!(scene.off_ms(), off_ms);
        }
    }

    #[test]
    fn a_new_leader_goes_on_where_the_last_one_was() {
        let mut scene = Scene::stopped(0);
        scene.run(10, 0);
        // A program that stamps by its own clock leads, and that is ahead.
        let stamp = Stamp {
            now: Timestamp(START_MS + 10_000 + HOUR_MS.unsigned_abs()),
            wall_ahead_ms: 0,
        };
        scene.state = scene.state.applied(stamp, scene.passed_ms);
        scene.run(10, 0);
        assert_eq!(
            (scene.off_ms(), scene.state.wall_ahead_ms),
            (HOUR_MS, -HOUR_MS)
        );
    }

    #[test]
    fn who_was_away_when_the_wall_clock_stepped_learns_it_from_the_log() {
        let mut scene = Scene::stopped(0);
        // An hour seems to have passed.
        scene.run(1, HOUR_MS);
        assert_eq!(scene.off_ms(), HOUR_MS);
        let stamp = Stamp {
            now: Timestamp(START_MS + 500),
            wall_ahead_ms: HOUR_MS,
        };
        scene.state = scene.state.applied(stamp, scene.passed_ms);
        scene.run(1, HOUR_MS);
        assert_eq!(scene.off_ms(), 0);
    }
}
