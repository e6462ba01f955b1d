use squorum_proto::meta as proto;
use squorum_store::{StoreError, View};
use squorum_types::{Feature, NodeId};

use crate::context::Context;
use crate::membership::{ACTIVE_MAX, ClusterMembership, Member, MemberState};

/// Takes a node in, alone or in the place of another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdmitNode {
    pub node: NodeId,
    pub address: String,
    pub replaces: Option<NodeId>,
    /// The feature level of the node's program, at most the cluster's: while that is 1, entries
    /// leave it out.
    pub feature_level: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AdmitRejection {
    #[error("node {0} was a member before and is never one again: empty its data directory")]
    WasRemoved(NodeId),
    #[error("node {0} is no member")]
    NoSuchMember(NodeId),
    #[error("node {0} is leaving the cluster")]
    IsLeaving(NodeId),
    /// Somebody else is to take its place.
    #[error("node {0} is being replaced already; remove its replacement first")]
    BeingReplaced(NodeId),
    #[error("a cluster has at most {ACTIVE_MAX} members")]
    TooMany,
    #[error(
        "node {node} runs an older version, without feature level {needed}, which the cluster uses: \
         start it with the version of the others"
    )]
    IsOlder { node: NodeId, needed: u32 },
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

/// Whom the new node is to replace in the end.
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
    // The old node is not active yet: the new one replaces whomever the old one was to replace.
    member.state = MemberState::Leaving;
    Ok(member.replaces.take())
}

fn check_room(membership: &ClusterMembership) -> Result<(), AdmitRejection> {
    let mut places = membership
        .members
        .iter()
        .filter(|member| member.state != MemberState::Leaving && member.replaces.is_none());
    match places.nth(ACTIVE_MAX - 1) {
        Some(_) => Err(AdmitRejection::TooMany),
        None => Ok(()),
    }
}

impl AdmitNode {
    /// A repeated command has the outcome of the first one.
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
    ) -> Result<Result<(), AdmitRejection>, StoreError> {
        let cluster = context.cluster.as_ref();
        let needed = cluster.map_or(1, |cluster| cluster.feature_level.minimum);
        if self.feature_level < needed {
            let node = self.node;
            return Ok(Err(AdmitRejection::IsOlder { node, needed }));
        }
        let mut membership = context.membership()?;
        let before = membership.clone();
        let result = self.change(&mut membership);
        if membership != before {
            context.put_membership(membership);
        }
        Ok(result)
    }

    /// A refusal changes nothing.
    pub(crate) fn change(self, membership: &mut ClusterMembership) -> Result<(), AdmitRejection> {
        if membership.is_removed(self.node) {
            return Err(AdmitRejection::WasRemoved(self.node));
        }
        if let Some(member) = membership.member(self.node) {
            // A repetition: a node that waits is no member, and its id is its own.
            return match member.state {
                MemberState::Leaving => Err(AdmitRejection::IsLeaving(self.node)),
                _ => Ok(()),
            };
        }
        let replaces = match self.replaces {
            Some(old) => replace(membership, old)?,
            None => {
                check_room(membership)?;
                None
            }
        };
        membership.insert(Member {
            node: self.node,
            address: self.address,
            state: MemberState::Admitted,
            replaces,
            name: String::new(),
        });
        Ok(())
    }
}
