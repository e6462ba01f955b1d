use squorum_proto::meta as proto;
use squorum_store::{StoreError, View};
use squorum_types::{Feature, NodeId};

use super::context::Context;
use crate::membership::{ClusterMembership, Member, MemberState};
use crate::{ACTIVE_MAX, MEMBERS_MAX};

/// Admits a node to the cluster, either as an additional member or as a replacement for an existing
/// member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdmitNode {
    pub node: NodeId,
    pub address: String,
    pub replaces: Option<NodeId>,
    /// The highest feature level that the node supports, capped at the cluster's level. The field
    /// is omitted from log entries when the level is 1.
    pub feature_level: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AdmitRejection {
    #[error(
        "node {0} was removed from the cluster and cannot rejoin; empty its data directory to \
         join as a new node"
    )]
    WasRemoved(NodeId),
    #[error("node {0} is not a member of the cluster")]
    NoSuchMember(NodeId),
    #[error("node {0} is leaving the cluster")]
    IsLeaving(NodeId),
    /// Another node is already joining to replace this member. Contains the ID of that node.
    #[error("the member is already being replaced by node {0}; remove that node first")]
    BeingReplaced(NodeId),
    #[error("a cluster without a replication factor can have at most {ACTIVE_MAX} members")]
    TooMany,
    #[error("a cluster can have at most {MEMBERS_MAX} members")]
    ClusterFull,
    #[error(
        "node {node} runs an older version that does not support the cluster's feature \
         level {needed}; start it with the same version as the other members"
    )]
    VersionTooOld { node: NodeId, needed: u32 },
}

impl From<&AdmitNode> for proto::AdmitNode {
    fn from(admit: &AdmitNode) -> Self {
        proto::AdmitNode {
            node: admit.node.0,
            address: admit.address.clone(),
            replaces: admit.replaces.map(|node| node.0),
            feature_level: if Feature::ReportedLevels.is_enabled_at(admit.feature_level) {
                admit.feature_level
            } else {
                0
            },
        }
    }
}

impl From<&proto::AdmitNode> for AdmitNode {
    fn from(admit: &proto::AdmitNode) -> Self {
        AdmitNode {
            node: NodeId(admit.node),
            address: admit.address.clone(),
            replaces: admit.replaces.map(NodeId),
            feature_level: admit.feature_level.max(1),
        }
    }
}

/// Checks that the member `old` can be replaced, and returns the active member that the new node
/// will take over from. This may differ from `old` if `old` is itself a replacement that has not
/// finished joining. Returns `None` if the new node will not take over from any active member.
fn replace(
    membership: &mut ClusterMembership,
    old: NodeId,
) -> Result<Option<NodeId>, AdmitRejection> {
    if let Some(other) = membership.replacement_of(old) {
        return Err(AdmitRejection::BeingReplaced(other.node));
    }
    let member = membership.member_mut(old);
    let member = member.ok_or(AdmitRejection::NoSuchMember(old))?;
    match member.state {
        MemberState::Active => return Ok(Some(old)),
        MemberState::Leaving => return Err(AdmitRejection::IsLeaving(old)),
        MemberState::Admitted | MemberState::Joining => {}
    }
    // The old node never finished joining, so remove it. If it was meant to replace another member,
    // the new node replaces that member instead.
    member.state = MemberState::Leaving;
    Ok(member.replaces.take())
}

pub(super) fn check_member_limit(membership: &ClusterMembership) -> Result<(), AdmitRejection> {
    let mut counted = membership
        .members
        .iter()
        .filter(|member| member.state != MemberState::Leaving && member.replaces.is_none());
    let (members_max, rejection) = match membership.placement.is_stored() {
        true => (MEMBERS_MAX, AdmitRejection::ClusterFull),
        false => (ACTIVE_MAX, AdmitRejection::TooMany),
    };
    counted
        .nth(members_max - 1)
        .map_or(Ok(()), |_| Err(rejection))
}

impl AdmitNode {
    /// Applies the command. Admitting the same node again succeeds and changes nothing.
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
    ) -> Result<Result<(), AdmitRejection>, StoreError> {
        let cluster = context.cluster.as_ref();
        let needed = cluster.map_or(1, |cluster| cluster.feature_level.minimum);
        if self.feature_level < needed {
            let node = self.node;
            return Ok(Err(AdmitRejection::VersionTooOld { node, needed }));
        }
        let mut membership = context.membership()?;
        let before = membership.clone();
        let result = self.change(&mut membership);
        if membership != before {
            context.put_membership(membership);
        }
        Ok(result)
    }

    /// Adds the node to `membership`. If this fails, `membership` is not modified.
    pub(crate) fn change(self, membership: &mut ClusterMembership) -> Result<(), AdmitRejection> {
        if membership.is_removed(self.node) {
            return Err(AdmitRejection::WasRemoved(self.node));
        }
        if let Some(member) = membership.member(self.node) {
            // The node is already a member. Node IDs are unique and existing members never request
            // admission, so this must be a retry of the command that admitted the node.
            return match member.state {
                MemberState::Leaving => Err(AdmitRejection::IsLeaving(self.node)),
                _ => Ok(()),
            };
        }
        let replaces = match self.replaces {
            Some(old) => replace(membership, old)?,
            None => {
                check_member_limit(membership)?;
                None
            }
        };
        membership.insert(Member {
            state: MemberState::Admitted,
            replaces,
            ..Member::active(self.node, self.address)
        });
        Ok(())
    }
}
