//! Makes a leader step down when a peer reports a higher vote for that same node.
//!
//! A node that was restored from an older copy has forgotten its later terms, but its peers have
//! not. openraft would adopt such a vote as its own. If the vote is committed, the node would lead
//! that term without an election. Otherwise, it would stay in the leader state without being able
//! to commit anything, while its heartbeats keep the others from electing a new leader.

use openraft::raft::{AppendError, AppendResult};
use squorum_types::NodeId;

use crate::raft_types::{RaftVote, TypeConfig};

/// The two ends of a replication request.
#[derive(Clone, Copy)]
pub(super) struct Link {
    pub(super) leader: NodeId,
    pub(super) peer: NodeId,
}

impl Link {
    /// Returns the vote that the leader must adopt after the peer has rejected it with `higher`.
    ///
    /// A vote for the leader becomes a vote for the peer. This cannot help anyone win that term,
    /// because the peer already supports another node in it.
    pub(super) fn vote_to_adopt(self, higher: RaftVote) -> RaftVote {
        match higher.leader_id.voted_for == self.leader.0 {
            true => RaftVote::new(higher.leader_id.term, self.peer.0),
            false => higher,
        }
    }

    pub(super) fn adapt(self, result: AppendResult<TypeConfig>) -> AppendResult<TypeConfig> {
        match result {
            Err(AppendError::HigherVote(vote)) => {
                Err(AppendError::HigherVote(self.vote_to_adopt(vote)))
            }
            other => other,
        }
    }
}
