//! The clock that provides the timestamps in a Raft group's log entries.
//!
//! Delays, timeouts and retention periods are measured with the log clock, so it must not be
//! affected by jumps in the wall clock. It therefore advances with the leader's monotonic clock.
//!
//! Normally, the log clock shows the same time as the members' wall clocks. If the wall clock
//! jumps, for example because an operator corrects it, the log clock does not follow. From then on,
//! each log entry records the offset between the two clocks. When the cluster restarts after a full
//! shutdown, it uses this offset and the wall clock to work out how long it was down.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Timestamp;
use tokio::sync::watch;

use crate::ClusterClock;

/// The threshold that separates clock drift from a jump in the wall clock.
///
/// If the log clock and the wall clock differ by no more than this amount, we assume that the cause
/// is drift or measurement error, and we adjust the log clock gradually. Larger differences are
/// never corrected in this way, so this value also limits the error that an adjustment can add to a
/// measured duration.
const DRIFT_MS_MAX: u64 = 500;

/// Maximum drift correction, in milliseconds per second.
const SLEW_MS_PER_SECOND: u64 = 100;

/// This node's log clock for one Raft group. Cheap to clone.
#[derive(Clone, Debug)]
pub struct LogClock {
    members: ClusterClock,
    // This lock is held only briefly and never across an await point.
    state: Arc<Mutex<State>>,
}

/// The time information stored in a log entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    pub now: Timestamp,
    /// How far the wall clock is ahead of `now`. This is always 0 if the cluster's feature level is
    /// too low for log entries to store the offset.
    pub wall_ahead_ms: i64,
    /// The number of the last restore that replaced the log clock with that of a backup, or 0.
    pub clock_restore: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct State {
    now_ms: u64,
    /// The monotonic clock reading that corresponds to `now_ms`.
    steady_ms: u64,
    /// The fraction of a millisecond of drift correction that was left over from the last update.
    /// It is carried over to the next update.
    slew_remainder: u64,
    wall_ahead_ms: i64,
    /// The wall clock offset stored in the last applied entry.
    logged_ahead_ms: i64,
    clock_restore: u32,
    /// Whether the current feature level allows log entries to store the wall clock offset.
    logs_wall: bool,
    /// Whether the clock is tracking time with the local monotonic clock. While this is `false`,
    /// the time since the last log entry must be estimated from the wall clock.
    is_running: bool,
}

impl LogClock {
    /// Creates the clock for a group that has not applied any entries.
    pub fn new(members: ClusterClock) -> LogClock {
        let state = State {
            steady_ms: members.steady_ms(),
            ..State::default()
        };
        LogClock {
            members,
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Waits until the current time is known. Nothing may be proposed before then, because the
    /// entry would get a timestamp that is too old.
    pub async fn wait_until_known(&self) {
        // Start the log clock as soon as the time is known. If we waited until the clock is first
        // used, a new member could join in the meantime. We would have no reading from that
        // member's clock yet, so the time could become unknown again.
        while !self.advance().is_running {
            self.members.wait_until_known().await;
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
            clock_restore: state.clock_restore,
        }
    }

    /// Returns the wall clock time that the members agree on.
    pub fn wall(&self) -> Timestamp {
        self.advance().wall()
    }

    /// Returns `true` if the wall clock has jumped and no log entry has recorded the new offset
    /// yet. If the cluster were restarted now, it would mistake the jump for elapsed time.
    pub fn has_unlogged_step(&self) -> bool {
        let state = self.advance();
        state.ahead_to_log() != state.logged_ahead_ms
    }

    /// Returns a receiver that is notified when time jumps and timers must be recalculated.
    pub fn watch_jumps(&self) -> watch::Receiver<u64> {
        self.members.watch_jumps()
    }

    /// Updates the clock after the group has applied an entry or installed a snapshot. `logs_wall`
    /// specifies whether entries may store the wall clock offset.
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

    /// Returns the expected wall clock time.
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

    /// Advances the state to the monotonic time `steady_ms`. `wall` is `None` until enough members
    /// have reported their clocks.
    fn advanced(self, wall: Option<Timestamp>, steady_ms: u64) -> State {
        let next = self.elapsed(steady_ms);
        let Some(wall) = wall else { return next };
        let target_ms = wall.0.saturating_add_signed(-self.wall_ahead_ms);
        if !self.is_running {
            // Use the wall clock to estimate how much time has passed since the last entry, but
            // never move the log clock backward.
            let next = State {
                now_ms: next.now_ms.max(target_ms),
                is_running: true,
                ..next
            };
            return next.with_wall_offset(wall);
        }
        if target_ms.abs_diff(next.now_ms) > DRIFT_MS_MAX {
            return next.with_wall_offset(wall);
        }
        next.slewed(target_ms, steady_ms.saturating_sub(self.steady_ms))
    }

    /// Records the offset of the wall clock, or 0 if the offset is at most `DRIFT_MS_MAX`.
    fn with_wall_offset(self, wall: Timestamp) -> State {
        let ahead_ms = wall.0.wrapping_sub(self.now_ms).cast_signed();
        let is_near = ahead_ms.unsigned_abs() <= DRIFT_MS_MAX;
        State {
            wall_ahead_ms: if is_near { 0 } else { ahead_ms },
            ..self
        }
    }

    /// Gradually corrects drift by moving the clock toward `target_ms`. The size of the correction
    /// is limited in proportion to `elapsed_ms`, so the clock may slow down but never runs
    /// backward.
    fn slewed(self, target_ms: u64, elapsed_ms: u64) -> State {
        let slew = self.slew_remainder + elapsed_ms * SLEW_MS_PER_SECOND;
        let slew_ms = slew / 1000;
        let now_ms = if target_ms > self.now_ms {
            target_ms.min(self.now_ms + slew_ms)
        } else {
            target_ms.max(self.now_ms - slew_ms.min(elapsed_ms))
        };
        State {
            now_ms,
            slew_remainder: slew % 1000,
            ..self
        }
    }

    fn applied(self, stamp: Stamp, steady_ms: u64) -> State {
        let mut next = self.elapsed(steady_ms);
        if stamp.clock_restore != self.clock_restore {
            // A restore has replaced the clock, which is the only way for it to move backward.
            next = State {
                steady_ms: next.steady_ms,
                clock_restore: stamp.clock_restore,
                ..State::default()
            };
        }
        if stamp.wall_ahead_ms != self.logged_ahead_ms {
            next.logged_ahead_ms = stamp.wall_ahead_ms;
            next.wall_ahead_ms = stamp.wall_ahead_ms;
            // If our clock is far from the entry's timestamp, either the wall clock jumped while
            // this node was down or we are applying the entry late. In both cases, the time that we
            // estimated from the wall clock is wrong, so reset the clock to the entry's timestamp.
            if next.now_ms.abs_diff(stamp.now.0) > DRIFT_MS_MAX {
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

    /// A simulation of a log clock that starts at `START_MS`. It also tracks how much time has
    /// really passed, for comparison.
    struct Scenario {
        state: State,
        passed_ms: u64,
    }

    impl Scenario {
        /// Creates a stopped clock whose last entry has the timestamp `START_MS`.
        fn stopped(wall_ahead_ms: i64) -> Scenario {
            let stamp = Stamp {
                now: Timestamp(START_MS),
                wall_ahead_ms,
                clock_restore: 0,
            };
            Scenario {
                state: State::default().applied(stamp, 0),
                passed_ms: 0,
            }
        }

        /// Advances time by `seconds` while the wall clock is off by `wall_off_ms`.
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
    fn a_wall_clock_step_does_not_affect_the_log_clock() {
        for step_ms in [HOUR_MS, -HOUR_MS, -20_000] {
            let mut scenario = Scenario::stopped(0);
            scenario.run(10, 0);
            scenario.run(10, step_ms);
            assert_eq!(
                (scenario.off_ms(), scenario.state.wall_ahead_ms),
                (0, step_ms)
            );
            scenario.run(10, 0);
            assert_eq!((scenario.off_ms(), scenario.state.wall_ahead_ms), (0, 0));
        }
    }

    #[test]
    fn drift_is_corrected_gradually() {
        let mut scenario = Scenario::stopped(0);
        scenario.run(1, 0);
        scenario.run(1, 400);
        assert_eq!(scenario.off_ms(), 100);
        scenario.run(10, 400);
        assert_eq!((scenario.off_ms(), scenario.state.wall_ahead_ms), (400, 0));
        scenario.run(1, 0);
        assert_eq!(scenario.off_ms(), 300);
    }

    #[test]
    fn downtime_is_taken_from_the_wall_clock_and_is_never_negative() {
        let day_ms = 24 * HOUR_MS;
        for (ahead_ms, wall_off_ms, off_ms) in [
            (0, day_ms, day_ms),
            // The wall clock is an hour ahead both before and after the shutdown.
            (HOUR_MS, HOUR_MS + day_ms, day_ms),
            (0, -HOUR_MS, 0),
        ] {
            let mut scenario = Scenario::stopped(ahead_ms);
            scenario.run(1, wall_off_ms);
            assert_eq!(scenario.off_ms(), off_ms);
            scenario.run(10, wall_off_ms);
            assert_eq!(scenario.off_ms(), off_ms);
        }
    }

    #[test]
    fn a_new_leader_continues_from_the_last_timestamp() {
        let mut scenario = Scenario::stopped(0);
        scenario.run(10, 0);
        // Apply an entry from a leader that runs an older version. That leader takes timestamps
        // from its own wall clock, which is an hour ahead.
        let stamp = Stamp {
            now: Timestamp(START_MS + 10_000 + HOUR_MS.unsigned_abs()),
            wall_ahead_ms: 0,
            clock_restore: 0,
        };
        scenario.state = scenario.state.applied(stamp, scenario.passed_ms);
        scenario.run(10, 0);
        assert_eq!(
            (scenario.off_ms(), scenario.state.wall_ahead_ms),
            (HOUR_MS, -HOUR_MS)
        );
    }

    #[test]
    fn a_node_that_missed_a_clock_step_learns_it_from_the_log() {
        let mut scenario = Scenario::stopped(0);
        // According to the wall clock, an hour has passed.
        scenario.run(1, HOUR_MS);
        assert_eq!(scenario.off_ms(), HOUR_MS);
        let stamp = Stamp {
            now: Timestamp(START_MS + 500),
            wall_ahead_ms: HOUR_MS,
            clock_restore: 0,
        };
        scenario.state = scenario.state.applied(stamp, scenario.passed_ms);
        scenario.run(1, HOUR_MS);
        assert_eq!(scenario.off_ms(), 0);
    }
}
