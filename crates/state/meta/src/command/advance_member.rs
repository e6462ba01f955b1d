use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::NodeId;

use super::context::Context;
use crate::membership::{self, ClusterMembership, MemberState};

/// Moves a joining or leaving member to its next state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AdvanceMember {
    pub node: NodeId,
    /// The expected current state. The command is ignored if the member is in a different state,
    /// which makes it safe to retry.
    pub from: MemberState,
}

impl From<&AdvanceMember> for proto::AdvanceMember {
    fn from(advance: &AdvanceMember) -> Self {
        proto::AdvanceMember {
            node: advance.node.0,
            from: proto::MemberState::from(advance.from).into(),
        }
    }
}

impl AdvanceMember {
    pub(super) fn decode(advance: &proto::AdvanceMember) -> Result<AdvanceMember, MalformedError> {
        Ok(AdvanceMember {
            node: NodeId(advance.node),
            from: membership::decode_state(advance.from)?,
        })
    }

    pub(super) fn apply<V: View>(self, context: &mut Context<'_, V>) -> Result<(), StoreError> {
        let mut membership = context.membership()?;
        if self.change(&mut membership) {
            context.put_membership(membership);
        }
        Ok(())
    }

    /// Advances the member, and returns `true` if `membership` changed.
    pub(crate) fn change(self, membership: &mut ClusterMembership) -> bool {
        if self.removes_holder(membership) {
            return false;
        }
        let member = membership.member_mut(self.node);
        let Some(member) = member.filter(|member| member.state == self.from) else {
            return false;
        };
        match self.from {
            MemberState::Admitted => member.state = MemberState::Joining,
            MemberState::Joining => {
                member.state = MemberState::Active;
                if let Some(replaced) = member.replaces.take() {
                    membership.remove(replaced);
                }
            }
            MemberState::Leaving => membership.remove(self.node),
            MemberState::Active => return false,
        }
        true
    }

    /// Returns `true` if the step would remove a member that may still be in a group.
    fn removes_holder(self, membership: &ClusterMembership) -> bool {
        let removed = match self.from {
            MemberState::Leaving => Some(self.node),
            MemberState::Joining => membership.member(self.node).and_then(|it| it.replaces),
            MemberState::Admitted | MemberState::Active => None,
        };
        removed.is_some_and(|node| membership.placement.is_holder(node))
    }
}
