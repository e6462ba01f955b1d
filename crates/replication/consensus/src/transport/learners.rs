//! Reduces the heartbeats that the metadata group's leader sends to its learners.
//!
//! In a large cluster most members are such learners. They grant no lease and start no election, so
//! they only need a heartbeat to learn of a new leader or a new commit index.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::time::Instant;

use crate::raft_types::{LogId, RaftVote, TypeConfig};

/// An idle learner receives one heartbeat in this many heartbeat intervals.
const INTERVALS: u32 = 5;

/// The last heartbeat that each learner has acknowledged.
#[derive(Debug, Default)]
pub(crate) struct Learners(Mutex<BTreeMap<NodeId, Option<SentHeartbeat>>>);

#[derive(Clone, Copy, Debug)]
pub(super) struct SentHeartbeat {
    content: (RaftVote, Option<LogId>),
    at: Instant,
}

impl SentHeartbeat {
    pub(super) fn new(request: &AppendEntriesRequest<TypeConfig>, at: Instant) -> SentHeartbeat {
        let content = (request.vote, request.leader_commit);
        SentHeartbeat { content, at }
    }
}

impl Learners {
    /// Replaces the set of learners. The ticker calls this before it triggers a heartbeat.
    pub(super) fn set(&self, nodes: impl Iterator<Item = NodeId>) {
        let mut known = self.0.lock();
        *known = nodes
            .map(|node| (node, known.get(&node).copied().flatten()))
            .collect();
    }

    /// Returns `true` if `node` is a learner that has recently acknowledged the same heartbeat.
    pub(super) fn is_redundant(
        &self,
        node: NodeId,
        next: SentHeartbeat,
        interval: Duration,
    ) -> bool {
        let last = self.0.lock().get(&node).copied().flatten();
        last.is_some_and(|last| {
            last.content == next.content && next.at < last.at + interval * INTERVALS
        })
    }

    pub(super) fn record_ack(&self, node: NodeId, heartbeat: SentHeartbeat) {
        if let Some(last) = self.0.lock().get_mut(&node) {
            *last = Some(heartbeat);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft_types::log_id;

    #[test]
    fn only_a_repeated_heartbeat_to_a_learner_is_redundant() {
        let (start, interval) = (Instant::now(), Duration::from_millis(50));
        let heartbeat = |term, commit, ms| SentHeartbeat {
            content: (RaftVote::new(term, 1), Some(log_id(1, commit))),
            at: start + Duration::from_millis(ms),
        };
        let (learners, learner, voter) = (Learners::default(), NodeId(2), NodeId(3));
        let is_redundant = |node, next| learners.is_redundant(node, next, interval);
        learners.set([learner].into_iter());
        assert!(!is_redundant(learner, heartbeat(1, 7, 0)));
        learners.record_ack(learner, heartbeat(1, 7, 0));
        learners.record_ack(voter, heartbeat(1, 7, 0));
        learners.set([learner].into_iter());

        assert!(is_redundant(learner, heartbeat(1, 7, 200)));
        assert!(!is_redundant(voter, heartbeat(1, 7, 50)));
        for next in [
            heartbeat(1, 7, 250),
            heartbeat(2, 7, 50),
            heartbeat(1, 8, 50),
        ] {
            assert!(!is_redundant(learner, next), "{next:?}");
        }
        // The learner has been promoted.
        learners.set([].into_iter());
        assert!(!is_redundant(learner, heartbeat(1, 7, 50)));
    }
}
