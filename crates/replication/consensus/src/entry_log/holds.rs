use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

/// After a follower has installed a snapshot, we stop retaining log entries for it if it makes no
/// progress for this long.
const LINGER: Duration = Duration::from_secs(60);

/// For each byte of a snapshot that is sent to a follower, we retain up to this many bytes of log
/// so that the follower can catch up afterwards.
const RETAINED_PER_SENT_BYTE: u64 = 2;

/// Prevents log entries from being purged while a follower is receiving a snapshot. Each such
/// follower has one *hold* on the log.
///
/// After installing a snapshot, the follower needs the entries that come after it. If those entries
/// were purged during the transfer, the follower would immediately need another snapshot, and in a
/// busy group it would never catch up.
///
/// A hold only retains an amount of log that is proportional to the number of snapshot bytes sent
/// so far. If the log grows faster than that, the follower cannot catch up anyway. Since a snapshot
/// is about as large as the group's state, this also bounds the size of the log.
#[derive(Debug, Default)]
pub(crate) struct Holds(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    holds: BTreeMap<NodeId, Hold>,
    last_number: u64,
}

#[derive(Debug)]
struct Hold {
    number: u64,
    /// The index of the last entry that the follower has, or will have once it installs the
    /// snapshot.
    index: u64,
    sent_bytes: u64,
    /// The time at which the hold expires, or `None` while the snapshot is still being sent.
    until: Option<Instant>,
}

/// A guard that prevents log entries from being purged while a snapshot is being sent.
///
/// If the guard is dropped before the follower has installed the snapshot, the entries may be
/// purged again. They are no longer needed, because the next attempt will send a newer snapshot.
/// This ensures that an unreachable follower cannot make the log grow.
#[derive(Debug)]
pub(crate) struct HoldGuard {
    holds: Arc<Holds>,
    follower: NodeId,
    number: u64,
}

impl Holds {
    /// Retains the entries after `index` for `follower`, replacing any earlier hold for that
    /// follower.
    pub(crate) fn begin(self: &Arc<Holds>, follower: NodeId, index: u64) -> HoldGuard {
        let mut inner = self.0.lock();
        inner.last_number += 1;
        let number = inner.last_number;
        let hold = Hold {
            number,
            index,
            sent_bytes: 0,
            until: None,
        };
        inner.holds.insert(follower, hold);
        HoldGuard {
            holds: Arc::clone(self),
            follower,
            number,
        }
    }

    /// Advances the holds of followers that have installed their snapshots.
    ///
    /// `matched_index` must return the index up to which a follower's log matches ours, or `None` if
    /// this node no longer replicates to it. Such a follower gets its entries from another leader
    /// or has left the group, so its hold is released.
    pub(crate) fn advance(&self, matched_index: impl Fn(NodeId) -> Option<u64>) {
        self.0.lock().holds.retain(|follower, hold| {
            if hold.until.is_none() {
                return true;
            }
            let Some(index) = matched_index(*follower) else {
                return false;
            };
            if index > hold.index {
                hold.index = index;
                hold.until = Some(Instant::now() + LINGER);
            }
            true
        });
    }

    /// Returns how far the log can be purged without removing entries that are being held for a
    /// follower. Returns `None` if there are no holds.
    ///
    /// `before_last(n)` must return the highest index up to which the log can be purged while still
    /// keeping its last `n` bytes. Each hold may retain at least `bytes_min` bytes, even if only a
    /// small part of the snapshot has been sent.
    pub(crate) fn lowest(
        &self,
        bytes_min: u64,
        before_last: impl Fn(u64) -> Option<u64>,
    ) -> Option<u64> {
        let (now, holds) = (Instant::now(), &mut self.0.lock().holds);
        holds.retain(|_, hold| hold.until.is_none_or(|until| now < until));
        let lowest_of = |hold: &Hold| {
            let bytes_max = bytes_min.max(hold.sent_bytes.saturating_mul(RETAINED_PER_SENT_BYTE));
            hold.index.max(before_last(bytes_max).unwrap_or(0))
        };
        holds.values().map(lowest_of).min()
    }
}

impl HoldGuard {
    /// Records that another `bytes` bytes of the snapshot have been sent.
    pub(crate) fn sent(&self, bytes: u64) {
        self.update(|hold| hold.sent_bytes += bytes);
    }

    /// Records that the follower has installed the snapshot.
    pub(crate) fn installed(&self) {
        self.update(|hold| hold.until = Some(Instant::now() + LINGER));
    }

    fn update(&self, modify: impl FnOnce(&mut Hold)) {
        let holds = &mut self.holds.0.lock().holds;
        if let Some(hold) = holds.get_mut(&self.follower)
            && hold.number == self.number
        {
            modify(hold);
        }
    }
}

impl Drop for HoldGuard {
    fn drop(&mut self) {
        let holds = &mut self.holds.0.lock().holds;
        let hold = holds.get(&self.follower);
        if hold.is_some_and(|hold| hold.number == self.number && hold.until.is_none()) {
            holds.remove(&self.follower);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Calls `Holds::lowest` for a log in which every entry is one byte long.
    fn lowest(holds: &Holds, last: u64) -> Option<u64> {
        holds.lowest(5, |bytes| last.checked_sub(bytes))
    }

    #[tokio::test(start_paused = true)]
    async fn a_hold_expires_when_the_follower_stops_making_progress() {
        let holds = Arc::new(Holds::default());
        assert_eq!(lowest(&holds, 12), None);
        let first = holds.begin(NodeId(1), 10);
        tokio::time::advance(LINGER * 2).await;
        assert_eq!(lowest(&holds, 12), Some(10));
        first.installed();
        drop(first);
        tokio::time::advance(LINGER / 2).await;
        holds.advance(|_| Some(9));
        assert_eq!(lowest(&holds, 12), Some(10));
        holds.advance(|_| Some(11));
        tokio::time::advance(LINGER - Duration::from_secs(1)).await;
        assert_eq!(lowest(&holds, 12), Some(11));
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!(lowest(&holds, 12), None);
    }

    #[test]
    fn a_hold_ends_when_the_node_stops_replicating_to_the_follower() {
        let holds = Arc::new(Holds::default());
        holds.begin(NodeId(1), 10).installed();
        holds.begin(NodeId(2), 11).installed();
        holds.advance(|follower| (follower == NodeId(2)).then_some(0));
        assert_eq!(lowest(&holds, 12), Some(11));
        holds.advance(|_| None);
        assert_eq!(lowest(&holds, 12), None);
    }

    #[test]
    fn nothing_is_held_for_a_snapshot_that_failed() {
        let holds = Arc::new(Holds::default());
        let first = holds.begin(NodeId(1), 20);
        let other = holds.begin(NodeId(2), 10);
        assert_eq!(lowest(&holds, 12), Some(10));
        drop(other);
        assert_eq!(lowest(&holds, 22), Some(20));
        // Dropping an old guard must not release a newer hold for the same follower.
        let _second = holds.begin(NodeId(1), 30);
        drop(first);
        assert_eq!(lowest(&holds, 32), Some(30));
    }

    #[test]
    fn retention_grows_with_the_bytes_sent() {
        let holds = Arc::new(Holds::default());
        let hold = holds.begin(NodeId(1), 10);
        assert_eq!(lowest(&holds, 100), Some(95));
        hold.sent(20);
        assert_eq!(lowest(&holds, 100), Some(60));
        hold.sent(20);
        assert_eq!(lowest(&holds, 100), Some(20));
        hold.sent(20);
        assert_eq!(lowest(&holds, 100), Some(10));
    }
}
