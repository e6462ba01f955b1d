//! Derives a cluster-wide wall clock time from the clocks of the voters of the metadata group,
//! which every node polls constantly.
//!
//! Each member's wall clock is stored as an offset from this machine's monotonic clock, measured
//! when the member last responded. This has two advantages. A jump in the local wall clock does not
//! affect the readings for other members, and the reading for an unreachable member remains usable
//! because it advances with the monotonic clock.

mod jumps;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_consensus::SleepWatch;
use squorum_types::{Clock, NodeId, Timestamp};
use tokio::sync::watch;
use tokio::time::sleep;

use self::jumps::Jumps;
use super::view::ClusterView;

/// A clock is considered wrong if it differs from the median by more than this amount. Smaller
/// differences are assumed to be measurement error.
pub(crate) const CLOCK_OFFSET_MS_MAX: u64 = 1_000;

/// Interval between checks for whether enough members have reported their clocks.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A clock that combines the wall clocks of all members. Cheap to clone.
#[derive(Clone)]
pub struct ClusterClock {
    inner: Arc<Inner>,
}

struct Inner {
    clock: Arc<dyn Clock>,
    view: ClusterView,
    created_at_ms: u64,
    // This lock is held only briefly and never across an await point.
    others: Mutex<BTreeMap<NodeId, Reading>>,
    sleep: SleepWatch,
    jumps: Jumps,
}

/// The offset of a member's wall clock from this machine's monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Reading {
    ahead_ms: i64,
    /// Maximum error of the offset.
    uncertainty_ms: u64,
}

impl ClusterClock {
    pub fn new(clock: Arc<dyn Clock>, view: ClusterView) -> ClusterClock {
        ClusterClock {
            inner: Arc::new(Inner {
                created_at_ms: clock.monotonic_ms(),
                sleep: SleepWatch::new(Arc::clone(&clock)),
                clock,
                view,
                others: Mutex::default(),
                jumps: Jumps::default(),
            }),
        }
    }

    /// Returns the time of the monotonic clock in milliseconds.
    pub fn steady_ms(&self) -> u64 {
        self.inner.clock.monotonic_ms()
    }

    pub fn sleep_watch(&self) -> SleepWatch {
        self.inner.sleep.clone()
    }

    /// Records the wall clock time that a member returned in a response. `round_trip` holds the
    /// monotonic times at which we sent the request and received the response.
    pub(super) fn record_response(&self, node: NodeId, round_trip: &Range<u64>, wall: Timestamp) {
        let half_ms = round_trip.end.saturating_sub(round_trip.start) / 2;
        let reading = Reading {
            ahead_ms: signed(wall.0) - signed(round_trip.start + half_ms),
            uncertainty_ms: half_ms + 1,
        };
        let members = self.inner.view.others();
        let mut others = self.inner.others.lock();
        others.retain(|node, _| members.contains(node));
        let known = others.entry(node).or_insert(reading);
        *known = known.merge(reading);
    }

    /// Returns the median of the members' wall clocks.
    ///
    /// With an even number of clocks, there are two middle values. We normally use the earlier one,
    /// because a slow clock only retains messages longer, whereas a fast clock deletes them early.
    /// However, the caller knows that the time `reached` has already passed. If the earlier value
    /// is before `reached`, it must be wrong, so we use the later value instead.
    ///
    /// Returns `None` until enough members have reported their clocks. Right after startup, we
    /// require a reading from every member. Once the members have had time to respond, a majority
    /// is sufficient.
    pub fn wall(&self, reached: Timestamp) -> Option<Timestamp> {
        let steady_ms = self.steady_ms();
        let timekeepers = self.inner.view.timekeepers();
        let (clocks, members) = (self.clocks(&timekeepers, steady_ms), timekeepers.len());
        let has_waited = u128::from(steady_ms - self.inner.created_at_ms)
            >= self.inner.view.limits().liveness().as_millis();
        let are_enough = clocks.len() == members || (has_waited && clocks.len() > members / 2);
        are_enough.then(|| {
            let own = self.own(steady_ms);
            let median = median(clocks, |clock| {
                clock.at(steady_ms).plus_ms(CLOCK_OFFSET_MS_MAX) < reached
            });
            // If the local clock agrees with the median, use the local clock, because we can read
            // it without measurement error.
            let agree = own.ahead_ms.abs_diff(median.ahead_ms) <= median.uncertainty_ms;
            if agree { own } else { median }.at(steady_ms)
        })
    }

    /// Waits until enough members have reported their clocks to determine the time.
    pub async fn wait_until_known(&self) {
        while self.wall(Timestamp(0)).is_none() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the members whose clocks are too far from the median. Returns an empty set if fewer
    /// than three clocks are known, because there is then no way to tell which clock is wrong.
    pub(super) fn skewed_members(&self) -> BTreeSet<NodeId> {
        let (view, steady_ms) = (&self.inner.view, self.steady_ms());
        let clocks = self.clocks(&view.timekeepers(), steady_ms);
        if clocks.len() < 3 {
            return BTreeSet::new();
        }
        let median_ms = median(clocks, |_| false).ahead_ms;
        let members = [view.others(), vec![view.node()]].concat();
        let clocks = self.clocks(&members, steady_ms);
        let wrong = clocks.iter().filter(|(_, clock)| {
            let off_ms = clock.ahead_ms.abs_diff(median_ms);
            off_ms.saturating_sub(clock.uncertainty_ms) > CLOCK_OFFSET_MS_MAX
        });
        wrong.map(|(node, _)| *node).collect()
    }

    /// Returns the known clock readings of `nodes`, which may include this node.
    fn clocks(&self, nodes: &[NodeId], steady_ms: u64) -> Vec<(NodeId, Reading)> {
        let others = self.inner.others.lock();
        let reading = |node: &NodeId| match *node == self.inner.view.node() {
            true => Some((*node, self.own(steady_ms))),
            false => Some((*node, *others.get(node)?)),
        };
        nodes.iter().filter_map(reading).collect()
    }

    fn own(&self, steady_ms: u64) -> Reading {
        Reading {
            ahead_ms: signed(self.inner.clock.now().0) - signed(steady_ms),
            uncertainty_ms: 0,
        }
    }

    /// Checks whether the wall clock has jumped or the machine has been suspended. This must be
    /// called frequently, because timers do not notice either event.
    pub(super) fn check_for_jumps(&self) {
        let wall = self.wall(Timestamp(0));
        let ahead_ms = wall.map(|wall| signed(wall.0) - signed(self.steady_ms()));
        self.inner
            .jumps
            .sample(self.inner.sleep.woke_at(), ahead_ms);
    }

    /// Returns a receiver that is notified shortly after the machine resumes from suspend or the
    /// wall clock jumps.
    pub fn watch_jumps(&self) -> watch::Receiver<u64> {
        self.inner.jumps.watch()
    }
}

impl Reading {
    fn at(self, steady_ms: u64) -> Timestamp {
        Timestamp(steady_ms.saturating_add_signed(self.ahead_ms))
    }

    /// Merges a new reading into this one. The existing reading is retained unless the new one
    /// contradicts it or is more precise.
    fn merge(self, new: Reading) -> Reading {
        let agree = self.ahead_ms.abs_diff(new.ahead_ms) <= new.uncertainty_ms;
        if agree && self.uncertainty_ms <= new.uncertainty_ms {
            self
        } else {
            new
        }
    }
}

/// Returns the median reading. If there are two middle values, returns the earlier one unless
/// `is_too_early` rejects it.
fn median(mut clocks: Vec<(NodeId, Reading)>, is_too_early: impl Fn(Reading) -> bool) -> Reading {
    clocks.sort_by_key(|(_, clock)| clock.ahead_ms);
    let (_, earlier) = clocks[(clocks.len() - 1) / 2];
    let (_, later) = clocks[clocks.len() / 2];
    if is_too_early(earlier) {
        later
    } else {
        earlier
    }
}

fn signed(milliseconds: u64) -> i64 {
    i64::try_from(milliseconds).unwrap_or(i64::MAX)
}

impl fmt::Debug for ClusterClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClusterClock")
            .field(&*self.inner.others.lock())
            .finish()
    }
}
