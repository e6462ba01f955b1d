//! Tracks the acknowledgements on which a leader's lease is based.
//!
//! After a follower accepts a message from its leader, it does not vote for another candidate for
//! one lease period. The leader therefore measures its lease from the time at which it sent the
//! message.
//!
//! openraft does not always get this time right, because it matches responses to requests by their
//! last log ID. A commit notification contains no entries, so it has the same last log ID as the
//! request before it. openraft can therefore mistake the response to the earlier request for a
//! response to the notification, and extend the lease even though the follower never received the
//! notification. This module avoids the problem by recording the send time of each individual
//! message.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

#[derive(Debug, Default)]
pub(crate) struct LeaseAcks(watch::Sender<AckTimes>);

/// For each follower, the time at which we sent the last message that it acknowledged. The times
/// are cleared when an acknowledgement arrives for a newer term.
#[derive(Debug, Default)]
struct AckTimes {
    term: u64,
    sent_at: BTreeMap<u64, Instant>,
}

impl LeaseAcks {
    /// Records that `follower` has acknowledged a message. `term` and `sent_at` specify when this
    /// node sent that message.
    pub(super) fn record_ack(&self, follower: NodeId, term: u64, sent_at: Instant) {
        self.0
            .send_modify(|acks| acks.record(follower.0, term, sent_at));
    }

    /// Returns the time at which the leader's current lease started.
    ///
    /// This is the latest time `t` such that every member of some quorum has acknowledged a message
    /// that was sent at or after `t`.
    pub(crate) fn quorum_ack_time(
        &self,
        (leader, term): (NodeId, u64),
        configs: &[BTreeSet<u64>],
    ) -> Option<Instant> {
        self.0.borrow().by_quorum((leader.0, term), configs)
    }

    /// Waits until a quorum has confirmed the leader's term by acknowledging messages that were
    /// sent no earlier than `since`.
    pub(crate) async fn wait_for_quorum_after(
        &self,
        since: Instant,
        leader: (NodeId, u64),
        configs: impl Fn() -> Vec<BTreeSet<u64>>,
    ) {
        let mut changes = self.0.subscribe();
        while self
            .quorum_ack_time(leader, &configs())
            .is_none_or(|sent_at| sent_at < since)
        {
            // `changed` cannot fail, because `self` owns the sender.
            let _ = changes.changed().await;
        }
    }
}

impl AckTimes {
    fn record(&mut self, follower: u64, term: u64, sent_at: Instant) {
        if term > self.term {
            self.term = term;
            self.sent_at.clear();
        }
        if term == self.term {
            let last = self.sent_at.entry(follower).or_insert(sent_at);
            *last = sent_at.max(*last);
        }
    }

    /// Returns the send time of the newest messages that a quorum has acknowledged. During joint
    /// consensus, `configs` contains two voter sets, and a majority of each is required.
    fn by_quorum(&self, (leader, term): (u64, u64), configs: &[BTreeSet<u64>]) -> Option<Instant> {
        let now = Instant::now();
        let sent_at = |voter: &u64| match *voter {
            voter if voter == leader => Some(now),
            voter if term == self.term => self.sent_at.get(&voter).copied(),
            _ => None,
        };
        let by_majority = |voters: &BTreeSet<u64>| {
            let mut times: Vec<Option<Instant>> = voters.iter().map(sent_at).collect();
            times.sort_unstable_by(|a, b| b.cmp(a));
            times.get(times.len() / 2).copied().flatten()
        };
        // `None` sorts first, so the result is `None` if any voter set lacks a majority.
        configs.iter().map(by_majority).min().flatten()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const LEADER: (NodeId, u64) = (NodeId(1), 7);

    fn voters<const N: usize>(ids: [u64; N]) -> BTreeSet<u64> {
        BTreeSet::from(ids)
    }

    #[tokio::test(start_paused = true)]
    async fn the_lease_starts_at_the_oldest_ack_in_the_quorum() {
        let began = Instant::now();
        let at = |milliseconds| began + Duration::from_millis(milliseconds);
        tokio::time::advance(Duration::from_millis(100)).await;
        let lease_acks = LeaseAcks::default();
        let three = [voters([1, 2, 3])];
        let five = [voters([1, 2, 3, 4, 5])];
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &three), None);
        lease_acks.record_ack(NodeId(2), 7, at(30));
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &three), Some(at(30)));
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &five), None);
        lease_acks.record_ack(NodeId(4), 7, at(10));
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &five), Some(at(10)));
        // Responses may arrive out of order.
        lease_acks.record_ack(NodeId(2), 7, at(20));
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &three), Some(at(30)));
        assert_eq!(
            lease_acks.quorum_ack_time(LEADER, &[voters([1])]),
            Some(at(100))
        );
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &[]), None);
        // A leader that is not a voter needs a majority of the voters without counting itself.
        assert_eq!(
            lease_acks.quorum_ack_time(LEADER, &[voters([2, 3, 4])]),
            Some(at(10))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn joint_consensus_requires_both_majorities() {
        let lease_acks = LeaseAcks::default();
        let now = Instant::now();
        lease_acks.record_ack(NodeId(2), 7, now);
        let (old, new) = (voters([1, 2, 3]), voters([1, 4, 5]));
        assert_eq!(
            lease_acks.quorum_ack_time(LEADER, &[old.clone(), new.clone()]),
            None
        );
        lease_acks.record_ack(NodeId(5), 7, now);
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &[old, new]), Some(now));
    }

    #[tokio::test(start_paused = true)]
    async fn acks_only_apply_to_their_own_term() {
        let lease_acks = LeaseAcks::default();
        let now = Instant::now();
        let three = [voters([1, 2, 3])];
        lease_acks.record_ack(NodeId(2), 6, now);
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &three), None);
        lease_acks.record_ack(NodeId(3), 7, now);
        lease_acks.record_ack(NodeId(2), 6, now);
        assert_eq!(
            lease_acks.quorum_ack_time(LEADER, &[voters([1, 2, 4])]),
            None
        );
        assert_eq!(lease_acks.quorum_ack_time(LEADER, &three), Some(now));
    }

    #[tokio::test(start_paused = true)]
    async fn a_quorum_ack_wakes_the_waiter() {
        let lease_acks = LeaseAcks::default();
        let before = Instant::now();
        lease_acks.record_ack(NodeId(2), 7, before);
        tokio::time::advance(Duration::from_millis(1)).await;
        let since = Instant::now();
        let wait = lease_acks.wait_for_quorum_after(since, LEADER, || vec![voters([1, 2, 3])]);
        let ack = async {
            tokio::time::sleep(Duration::from_millis(5)).await;
            lease_acks.record_ack(NodeId(3), 7, since);
        };
        tokio::join!(wait, ack);
        assert_eq!(since.elapsed(), Duration::from_millis(5));
    }
}
