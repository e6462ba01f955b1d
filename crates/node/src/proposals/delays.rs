//! Tells how much of a round is spent on the wire, and how much on work.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_cluster::MembershipWatch;
use squorum_peer::Peers;
use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

/// The work is averaged over about this time.
const WORK_PERIOD: Duration = Duration::from_secs(1);

/// The delays that this node has measured. Cheap to clone.
#[derive(Clone)]
pub struct Delays {
    peers: Peers,
    membership: MembershipWatch,
    work: Arc<Mutex<Option<Work>>>,
}

impl Delays {
    pub fn new(peers: Peers, membership: MembershipWatch) -> Delays {
        Delays {
            peers,
            membership,
            work: Arc::default(),
        }
    }

    /// See [`Peers::wire`].
    pub fn wire(&self, node: NodeId) -> Duration {
        self.peers.wire(node)
    }

    /// Returns the wire time from this node to the nearest majority of `group`.
    pub(crate) fn wire_to_quorum(&self, group: GroupId) -> Duration {
        let voters = self.membership.get().voters(group);
        let mut wires = Vec::from_iter(voters.into_iter().map(|it| self.wire(it)));
        wires.sort_unstable();
        wires.get(wires.len() / 2).copied().unwrap_or_default()
    }

    /// Returns the average part of a session's round that is not wire time, or zero if no session has
    /// completed a round.
    pub fn work(&self) -> Duration {
        self.work.lock().map_or(Duration::ZERO, |it| it.average)
    }

    pub(crate) fn record_work(&self, sample: Duration) {
        let (mut work, at) = (self.work.lock(), Instant::now());
        let average = work.map_or(sample, |it| it.with(sample, at));
        *work = Some(Work { average, at });
    }
}

#[derive(Clone, Copy)]
struct Work {
    average: Duration,
    at: Instant,
}

impl Work {
    /// Returns the next average. A sample is weighted by the time since the previous one, so that the
    /// average adapts equally fast at any rate. It is also capped, so that one stall has little effect.
    fn with(self, sample: Duration, now: Instant) -> Duration {
        let weight = (now - self.at).div_duration_f64(WORK_PERIOD).min(0.5);
        let sample = sample.min(2 * self.average + Duration::from_millis(1));
        self.average.mul_f64(1.0 - weight) + sample.mul_f64(weight)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the average work in milliseconds, which starts at 4, after `rounds` that take `ms` each.
    fn after(rounds: u32, ms: u64) -> u128 {
        let sample = Duration::from_millis(ms);
        let first = Work {
            average: Duration::from_millis(4),
            at: Instant::now(),
        };
        let next = |work: Work, _| Work {
            average: work.with(sample, work.at + sample),
            at: work.at + sample,
        };
        (0..rounds).fold(first, next).average.as_millis()
    }

    #[test]
    fn the_average_follows_lasting_load_but_not_a_stall() {
        assert_eq!(after(1, 150), 4);
        assert!(after(100, 30) > 20);
    }
}
