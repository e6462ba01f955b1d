//! What time it is, as the members say together.
//!
//! Each member's wall clock is known by how far it was ahead of this machine's steady clock when the
//! member was last heard. So a step of this node's own clock moves no other, and a member that is away
//! still counts: what it said goes on at the same pace.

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
use super::view::{ClusterView, SILENCE_MAX};

/// A clock that is off by more is wrong; less may be due to how it is read.
pub(crate) const CLOCK_OFFSET_MS_MAX: u64 = 1_000;

/// Pause between two checks whether enough members were heard.
const KNOWN_PAUSE: Duration = Duration::from_millis(10);

/// The wall clocks of the members. A cheap handle.
#[derive(Clone)]
pub struct MembersClock {
    inner: Arc<Inner>,
}

struct Inner {
    clock: Arc<dyn Clock>,
    view: ClusterView,
    began_ms: u64,
    // Held for a few instructions, never across an await.
    others: Mutex<BTreeMap<NodeId, Heard>>,
    sleep: SleepWatch,
    jumps: Jumps,
}

/// How far a member's wall clock is ahead of this machine's steady one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Heard {
    ahead_ms: i64,
    /// It may be off by so much.
    uncertainty_ms: u64,
}

impl MembersClock {
    pub fn new(clock: Arc<dyn Clock>, view: ClusterView) -> MembersClock {
        MembersClock {
            inner: Arc::new(Inner {
                began_ms: clock.monotonic_ms(),
                sleep: SleepWatch::new(Arc::clone(&clock)),
                clock,
                view,
                others: Mutex::default(),
                jumps: Jumps::default(),
            }),
        }
    }

    /// Milliseconds of a clock that never steps.
    pub fn steady_ms(&self) -> u64 {
        self.inner.clock.monotonic_ms()
    }

    pub fn sleep_watch(&self) -> SleepWatch {
        self.inner.sleep.clone()
    }

    /// A member said what its wall clock shows, at some moment between two of the steady clock.
    pub(super) fn heard(&self, node: NodeId, asked: &Range<u64>, wall: Timestamp) {
        let half_ms = asked.end.saturating_sub(asked.start) / 2;
        let heard = Heard {
            ahead_ms: signed(wall.0) - signed(asked.start + half_ms),
            uncertainty_ms: half_ms + 1,
        };
        let members = self.inner.view.others();
        let mut others = self.inner.others.lock();
        others.retain(|node, _| members.contains(node));
        let known = others.entry(node).or_insert(heard);
        *known = known.and(heard);
    }

    /// The median of the members' wall clocks. Of an even number it is the earlier one of the two in the
    /// middle: a clock that is late keeps messages for longer, one that is ahead would delete them. But not
    /// one that is before `reached`, where the wall clock has been already.
    ///
    /// `None` for as long as this node has not heard enough of them: all, or a majority when the others had
    /// time to answer.
    pub fn wall(&self, reached: Timestamp) -> Option<Timestamp> {
        let steady_ms = self.steady_ms();
        let (clocks, members) = self.clocks(steady_ms);
        let had_time = u128::from(steady_ms - self.inner.began_ms) >= SILENCE_MAX.as_millis();
        let are_enough = clocks.len() == members || (had_time && clocks.len() > members / 2);
        are_enough.then(|| {
            let own = self.own(steady_ms);
            let median = median(clocks, |clock| {
                clock.at(steady_ms).plus_ms(CLOCK_OFFSET_MS_MAX) < reached
            });
            // What this machine reads itself is exact.
            let agree = own.ahead_ms.abs_diff(median.ahead_ms) <= median.uncertainty_ms;
            if agree { own } else { median }.at(steady_ms)
        })
    }

    /// Returns when enough members were heard to say what time it is.
    pub async fn known(&self) {
        while self.wall(Timestamp(0)).is_none() {
            sleep(KNOWN_PAUSE).await;
        }
    }

    /// Members whose clock is surely off the median. Of two clocks nobody can say which one is wrong.
    pub(super) fn wrong(&self) -> BTreeSet<NodeId> {
        let (clocks, _) = self.clocks(self.steady_ms());
        if clocks.len() < 3 {
            return BTreeSet::new();
        }
        let median_ms = median(clocks.clone(), |_| false).ahead_ms;
        let wrong = clocks.iter().filter(|(_, clock)| {
            let off_ms = clock.ahead_ms.abs_diff(median_ms);
            off_ms.saturating_sub(clock.uncertainty_ms) > CLOCK_OFFSET_MS_MAX
        });
        wrong.map(|(node, _)| *node).collect()
    }

    /// This node's clock and those that were heard, and how many members there are.
    fn clocks(&self, steady_ms: u64) -> (Vec<(NodeId, Heard)>, usize) {
        let members = self.inner.view.others();
        let others = self.inner.others.lock();
        let heard = members.iter();
        let heard = heard.filter_map(|node| Some((*node, *others.get(node)?)));
        let clocks = heard.chain([(self.inner.view.node(), self.own(steady_ms))]);
        (clocks.collect(), members.len() + 1)
    }

    fn own(&self, steady_ms: u64) -> Heard {
        Heard {
            ahead_ms: signed(self.inner.clock.now().0) - signed(steady_ms),
            uncertainty_ms: 0,
        }
    }

    /// Notices jumps of time that timers do not see. Must be called often.
    pub(super) fn look_for_jumps(&self) {
        let wall = self.wall(Timestamp(0));
        let ahead_ms = wall.map(|wall| signed(wall.0) - signed(self.steady_ms()));
        self.inner.jumps.look(self.inner.sleep.woke_at(), ahead_ms);
    }

    /// Changes soon after the machine slept or the wall clock stepped.
    pub fn watch_jumps(&self) -> watch::Receiver<u64> {
        self.inner.jumps.watch()
    }
}

impl Heard {
    fn at(self, steady_ms: u64) -> Timestamp {
        Timestamp(steady_ms.saturating_add_signed(self.ahead_ms))
    }

    /// The earlier reading stands if the new one does not contradict it and is no more certain.
    fn and(self, new: Heard) -> Heard {
        let agree = self.ahead_ms.abs_diff(new.ahead_ms) <= new.uncertainty_ms;
        if agree && self.uncertainty_ms <= new.uncertainty_ms {
            self
        } else {
            new
        }
    }
}

/// Of two in the middle the earlier one, unless it is too early.
fn median(mut clocks: Vec<(NodeId, Heard)>, is_too_early: impl Fn(Heard) -> bool) -> Heard {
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

impl fmt::Debug for MembersClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("MembersClock")
            .field(&*self.inner.others.lock())
            .finish()
    }
}
