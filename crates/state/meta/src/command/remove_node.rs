use squorum_store::{StoreError, View};
use squorum_types::NodeId;

use crate::context::Context;
use crate::membership::{ClusterMembership, MemberState};

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RemoveRejection {
    #[error("node {0} is no member")]
    NoSuchMember(NodeId),
    #[error("node {0} is the last member")]
    LastMember(NodeId),
}

/// Has a member leave. Whoever was to replace it joins all the same.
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

/// A refusal changes nothing.
pub(crate) fn remove_member(
    membership: &mut ClusterMembership,
    node: NodeId,
) -> Result<(), RemoveRejection> {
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
