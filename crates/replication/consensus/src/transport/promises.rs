//! What followers have promised their leader: each elects nobody else for one lease after it took a
//! message of this leader.
//!
//! openraft dates an answer by the last entry that it acknowledges. A request that only tells of a commit
//! has the same last entry as the one before it: an answer to the one before would date the lease from a
//! request that nobody took, or that was never sent. So the lease is counted here, by messages.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

#[derive(Debug, Default)]
pub(crate) struct Promises(watch::Sender<Taken>);

/// When the last message was sent that each follower took, in the last term in which one did.
#[derive(Debug, Default)]
struct Taken {
    term: u64,
    sent_at: BTreeMap<u64, Instant>,
}

impl Promises {
    /// `follower` has taken what the leader of `term` sent at `sent_at`.
    pub(super) fn taken(&self, follower: NodeId, term: u64, sent_at: Instant) {
        self.0
            .send_modify(|taken| taken.note(follower.0, term, sent_at));
    }

    /// Since when `leader` has the promises of a quorum in `term`: when it had sent what they took.
    pub(crate) fn of_quorum(
        &self,
        (leader, term): (NodeId, u64),
        configs: &[BTreeSet<u64>],
    ) -> Option<Instant> {
        self.0.borrow().by_quorum((leader.0, term), configs)
    }

    /// Waits until a quorum has taken what `leader` sent in `term` after `moment`.
    pub(crate) async fn of_quorum_after(
        &self,
        moment: Instant,
        leader: (NodeId, u64),
        configs: impl Fn() -> Vec<BTreeSet<u64>>,
    ) {
        let mut changes = self.0.subscribe();
        while self
            .of_quorum(leader, &configs())
            .is_none_or(|sent_at| sent_at < moment)
        {
            // Its sender is here.
            let _ = changes.changed().await;
        }
    }
}

impl Taken {
    fn note(&mut self, follower: u64, term: u64, sent_at: Instant) {
        if term > self.term {
            self.term = term;
            self.sent_at.clear();
        }
        if term == self.term {
            let last = self.sent_at.entry(follower).or_insert(sent_at);
            *last = sent_at.max(*last);
        }
    }

    /// A majority of each of `configs`, of which there are two while members change.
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
        // `None` is the least.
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
    async fn a_quorum_has_promised_what_its_slowest_member_has() {
        let began = Instant::now();
        let at = |milliseconds| began + Duration::from_millis(milliseconds);
        tokio::time::advance(Duration::from_millis(100)).await;
        let promises = Promises::default();
        let three = [voters([1, 2, 3])];
        let five = [voters([1, 2, 3, 4, 5])];
        assert_eq!(promises.of_quorum(LEADER, &three), None);
        promises.taken(NodeId(2), 7, at(30));
        assert_eq!(promises.of_quorum(LEADER, &three), Some(at(30)));
        assert_eq!(promises.of_quorum(LEADER, &five), None);
        promises.taken(NodeId(4), 7, at(10));
        assert_eq!(promises.of_quorum(LEADER, &five), Some(at(10)));
        // Answers may come out of order.
        promises.taken(NodeId(2), 7, at(20));
        assert_eq!(promises.of_quorum(LEADER, &three), Some(at(30)));
        assert_eq!(promises.of_quorum(LEADER, &[voters([1])]), Some(at(100)));
        assert_eq!(promises.of_quorum(LEADER, &[]), None);
        // A leader that is no voter needs a majority of the others.
        assert_eq!(
            promises.of_quorum(LEADER, &[voters([2, 3, 4])]),
            Some(at(10))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn both_configs_count_while_members_change() {
        let promises = Promises::default();
        let now = Instant::now();
        promises.taken(NodeId(2), 7, now);
        let (old, new) = (voters([1, 2, 3]), voters([1, 4, 5]));
        assert_eq!(
            promises.of_quorum(LEADER, &[old.clone(), new.clone()]),
            None
        );
        promises.taken(NodeId(5), 7, now);
        assert_eq!(promises.of_quorum(LEADER, &[old, new]), Some(now));
    }

    #[tokio::test(start_paused = true)]
    async fn a_promise_is_for_one_term() {
        let promises = Promises::default();
        let now = Instant::now();
        let three = [voters([1, 2, 3])];
        promises.taken(NodeId(2), 6, now);
        assert_eq!(promises.of_quorum(LEADER, &three), None);
        promises.taken(NodeId(3), 7, now);
        promises.taken(NodeId(2), 6, now);
        assert_eq!(promises.of_quorum(LEADER, &[voters([1, 2, 4])]), None);
        assert_eq!(promises.of_quorum(LEADER, &three), Some(now));
    }

    #[tokio::test(start_paused = true)]
    async fn who_waits_for_a_quorum_is_told() {
        let promises = Promises::default();
        let before = Instant::now();
        promises.taken(NodeId(2), 7, before);
        tokio::time::advance(Duration::from_millis(1)).await;
        let moment = Instant::now();
        let wait = promises.of_quorum_after(moment, LEADER, || vec![voters([1, 2, 3])]);
        let answer = async {
            tokio::time::sleep(Duration::from_millis(5)).await;
            promises.taken(NodeId(3), 7, moment);
        };
        tokio::join!(wait, answer);
        assert_eq!(moment.elapsed(), Duration::from_millis(5));
    }
}
