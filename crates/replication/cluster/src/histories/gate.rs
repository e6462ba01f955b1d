//! Keeps Raft from replacing committed entries with those of another history.

use std::time::Duration;

use squorum_consensus::LeaderGate;
use squorum_log::LogId;
use squorum_types::{GroupId, NodeId};

use super::Histories;

/// A member's committed entries restrict elections for this long after its last response.
const RESTRICTION_EXPIRY: Duration = Duration::from_secs(2);

impl LeaderGate for Histories {
    fn may_follow(&self, group: GroupId, leader: NodeId) -> bool {
        let admitted = self.peers.admitted(leader);
        let mut state = self.state.lock();
        if state.excludes(leader) {
            return false;
        }
        let is_confirmed = match state.peers.get(&leader) {
            Some(peer) => {
                let mut incarnations = peer.incarnation.zip(admitted).into_iter();
                incarnations.all(|(compared, admitted)| compared == admitted)
                    && !peer.unconfirmed.contains_key(&group)
            }
            // A leader that joined while this node was down cannot be compared, because this node
            // has to follow it in order to learn its address.
            None => admitted.is_none(),
        };
        if !is_confirmed {
            state.blocked_leaders.insert(leader);
            self.poll_now.notify_waiters();
        }
        is_confirmed
    }

    /// Refuses a candidate that lacks an entry that a running member has committed. Such a
    /// candidate can win only if its voters were restored, and the member should win instead.
    fn may_elect(&self, group: GroupId, candidate: NodeId, last: Option<LogId>) -> bool {
        let state = self.state.lock();
        let running = state.peers.iter().filter(|(node, peer)| {
            let silence = peer.verified_at.map(|at| at.elapsed());
            silence.is_some_and(|silence| silence < RESTRICTION_EXPIRY) && !state.excludes(**node)
        });
        let committed = running.filter_map(|(_, peer)| peer.ahead.get(&group).copied());
        !state.excludes(candidate) && last >= committed.max()
    }
}
