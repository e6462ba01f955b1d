//! Tracks when heartbeats last reached a quorum.
//!
//! A peer is considered reachable when a heartbeat is *delivered* to it, even if the result is
//! still outstanding. The result may be delayed by the peer's disk, and electing a different leader
//! would not make that disk any faster.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

/// The send time of the most recent heartbeat that was delivered to each peer.
#[derive(Debug, Default)]
pub(super) struct Contacts(Mutex<BTreeMap<NodeId, Instant>>);

impl Contacts {
    /// Records that a heartbeat sent at `sent_at` was delivered to `peer`.
    pub(super) fn record_delivery(&self, peer: NodeId, sent_at: Instant) {
        let mut contacts = self.0.lock();
        let last = contacts.entry(peer).or_insert(sent_at);
        *last = sent_at.max(*last);
    }

    /// Returns the last time at which this node could reach a majority of the voters, counting
    /// itself. Returns `None` if this node is the only voter.
    ///
    /// `since` is the time at which this node became the leader. The result is never earlier than
    /// that.
    pub(super) fn last_quorum_contact(
        &self,
        others: impl Iterator<Item = NodeId>,
        since: Instant,
    ) -> Option<Instant> {
        let contacts = self.0.lock();
        let mut times: Vec<Instant> = others
            .map(|peer| contacts.get(&peer).map_or(since, |at| since.max(*at)))
            .collect();
        times.sort_unstable_by(|a, b| b.cmp(a));
        let needed = times.len().div_ceil(2);
        Some(times[needed.checked_sub(1)?])
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn quorum_contact_is_the_latest_time_a_majority_was_reached() {
        let began = Instant::now();
        let at = |milliseconds| began + Duration::from_millis(milliseconds);
        let contacts = Contacts::default();
        let others = [2, 3, 4, 5].map(NodeId);
        let silent =
            |count, since| contacts.last_quorum_contact(others.into_iter().take(count), since);
        assert_eq!(silent(0, began), None);
        assert_eq!(silent(2, began), Some(began));
        contacts.record_delivery(NodeId(3), at(30));
        contacts.record_delivery(NodeId(3), at(20));
        contacts.record_delivery(NodeId(4), at(10));
        assert_eq!(silent(1, began), Some(began));
        assert_eq!(silent(2, began), Some(at(30)));
        // With five voters, the leader must reach two of its four peers to have a majority.
        assert_eq!(silent(4, began), Some(at(10)));
        // Heartbeats that were delivered before the node was re-elected are ignored.
        assert_eq!(silent(2, at(100)), Some(at(100)));
    }
}
