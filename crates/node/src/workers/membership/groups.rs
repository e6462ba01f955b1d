//! Changes the voters and learners of a Raft group. This runs on the group's leader.

use std::collections::BTreeSet;

use squorum_consensus::Group;
use squorum_meta::ClusterMembership;
use squorum_meta::plan::{self, MembershipChange, ObservedGroup};
use squorum_types::NodeId;

/// Makes the next required change to the group's configuration. Does nothing if this node is not
/// the leader.
pub(super) async fn change<O: Send + 'static>(
    group: &Group<O>,
    membership: &ClusterMembership,
    ready: &BTreeSet<NodeId>,
) {
    if !group.can_serve_locally() {
        return;
    }
    let Some(change) = plan::membership_change(membership, &observed(group), ready) else {
        return;
    };
    let id = group.id();
    tracing::info!(group = %id, "{change}");
    let changed = match change {
        MembershipChange::AddLearners(nodes) => group.add_learners(nodes).await,
        MembershipChange::RemoveLearners(nodes) => group.remove_learners(nodes).await,
        MembershipChange::SetVoters(nodes) => group.set_voters(nodes).await,
    };
    if let Err(error) = changed {
        tracing::info!(group = %id, %error, "could not change the membership of the group; will retry");
    }
}

fn observed<O: Send + 'static>(group: &Group<O>) -> ObservedGroup {
    let (newest, is_committed) = group.newest_membership();
    let replicas = group.replication().into_iter();
    let matched = replicas.filter_map(|replica| Some((replica.node, replica.matched_index?)));
    ObservedGroup {
        leader: group.node(),
        membership: newest,
        is_committed,
        last_log_index: group.last_log_index().unwrap_or(0),
        matched_indexes: matched.collect(),
    }
}
