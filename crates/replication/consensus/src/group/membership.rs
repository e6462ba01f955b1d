//! Group membership and membership changes.
//!
//! The set of voters is changed in one step if every old quorum overlaps every new one, as when a
//! single voter is added. Any other change takes two steps, using joint consensus. If the leader
//! fails between the steps, the group remains in the joint configuration and the next leader must
//! repeat the change.
//!
//! A change is rejected until the leader has committed an entry of its own term.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{ChangeMembers, EmptyNode};
use squorum_types::{GroupMembership, NodeId};

use super::RaftGroup;
use crate::error::MembershipError;
use crate::raft_types::{Membership, TypeConfig};

/// Maximum time to wait for a membership change to commit, including the joint consensus step. A
/// change that times out may still complete later.
const TIMEOUT: Duration = Duration::from_secs(5);

impl RaftGroup {
    /// Returns the membership as of the last entry applied on this node. This membership is always
    /// committed.
    pub fn applied_membership(&self) -> GroupMembership {
        group_membership(self.inner.published_state.applied().membership.membership())
    }

    /// Returns the latest membership in this node's log, and whether it is known to be committed.
    pub fn newest_membership(&self) -> (GroupMembership, bool) {
        let metrics = self.inner.metrics.borrow_watched();
        let newest = &metrics.membership_config;
        let is_committed = metrics.local_committed.as_ref() >= newest.log_id().as_ref();
        (group_membership(newest.membership()), is_committed)
    }

    /// Returns `true` if the latest membership in this node's log is at or before index `applied`.
    pub fn has_applied_membership(&self, applied: Option<u64>) -> bool {
        let metrics = self.inner.metrics.borrow_watched();
        metrics
            .membership_config
            .log_id()
            .as_ref()
            .map(|id| id.index())
            <= applied
    }

    /// Adds `nodes` as learners, which replicate the log but do not vote.
    pub async fn add_learners(&self, nodes: BTreeSet<NodeId>) -> Result<(), MembershipError> {
        let nodes = nodes.into_iter().map(|node| (node.0, EmptyNode {}));
        let nodes: BTreeMap<_, _> = nodes.collect();
        self.change(ChangeMembers::AddNodes(nodes)).await
    }

    pub async fn remove_learners(&self, nodes: BTreeSet<NodeId>) -> Result<(), MembershipError> {
        let nodes = nodes.into_iter().map(|node| node.0).collect();
        self.change(ChangeMembers::RemoveNodes(nodes)).await
    }

    /// Replaces the set of voters with `nodes`, each of which must already be a learner or a voter.
    /// Any other voters are removed from the group.
    pub async fn set_voters(&self, nodes: BTreeSet<NodeId>) -> Result<(), MembershipError> {
        let nodes = nodes.into_iter().map(|node| node.0).collect();
        self.change(ChangeMembers::ReplaceAllVoters(nodes)).await
    }

    /// Proposes a membership change and waits until it is committed.
    async fn change(&self, change: ChangeMembers<u64, EmptyNode>) -> Result<(), MembershipError> {
        let changed = self.inner.raft.change_membership(change, false);
        match tokio::time::timeout(TIMEOUT, changed).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(rejected(error)),
            Err(_) => Err(MembershipError::TimedOut),
        }
    }
}

fn group_membership(membership: &Membership) -> GroupMembership {
    GroupMembership {
        voters: membership.voter_ids().map(NodeId).collect(),
        learners: membership.non_write_voter_ids().map(NodeId).collect(),
        is_joint: membership.get_joint_config().len() > 1,
    }
}

fn rejected(error: RaftError<TypeConfig, ClientWriteError<TypeConfig>>) -> MembershipError {
    match error {
        RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
            MembershipError::NotLeader {
                leader: forward.leader_id.map(NodeId),
            }
        }
        RaftError::APIError(error) => MembershipError::Rejected {
            reason: error.to_string(),
        },
        RaftError::Fatal(_) => MembershipError::Stopped,
    }
}
