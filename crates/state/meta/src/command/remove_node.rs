use squorum_store::{StoreError, View};
use squorum_types::NodeId;

use super::context::Context;
use crate::membership::{ClusterMembership, MemberState};

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RemoveRejection {
    #[error("node {0} is not a member of the cluster")]
    NoSuchMember(NodeId),
    #[error("cannot remove node {0} because it is the last member")]
    LastMember(NodeId),
}

/// Starts removing a member. If another node is currently joining in order to replace this member,
/// that node continues to join and becomes an ordinary new member.
pub(super) fn apply<V: View>(
    context: &mut Context<'_, V>,
    node: NodeId,
) -> Result<Result<(), RemoveRejection>, StoreError> {
    let mut membership = context.membership()?;
    let before = membership.clone();
    let result = remove_member(&mut membership, node);
    if membership != before {
        context.put_membership(membership);
    }
    Ok(result)
}

/// Marks `node` as leaving. If this fails, `membership` is not modified.
fn remove_member(membership: &mut ClusterMembership, node: NodeId) -> Result<(), RemoveRejection> {
    if membership.is_removed(node) {
        return Ok(());
    }
    let remaining = membership.active().filter(|member| *member != node).count();
    let Some(member) = membership.member_mut(node) else {
        return Err(RemoveRejection::NoSuchMember(node));
    };
    if member.state == MemberState::Leaving {
        return Ok(());
    }
    if remaining == 0 {
        return Err(RemoveRejection::LastMember(node));
    }
    member.state = MemberState::Leaving;
    member.replaces = None;
    for other in &mut membership.members {
        if other.replaces == Some(node) {
            other.replaces = None;
        }
    }
    Ok(())
}
