//! Sets the stop permit of a member, and cancels its drain.

use squorum_store::{StoreError, View};
use squorum_types::{Feature, NodeId};

use super::AdmitRejection;
use super::admit_node::check_member_limit;
use super::context::Context;
use crate::{Cluster, ClusterMembership, MemberState, MetaRejection, Outcome, StopPermit};

/// Grants or ends a stop permit. Does nothing if `node` is not a member.
pub(super) fn set_stop_permit<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    node: NodeId,
    permit: Option<StopPermit>,
) -> Result<Outcome, StoreError> {
    change(context, cluster, |membership| {
        if let Some(member) = membership.member_mut(node) {
            member.stop_permit = permit;
        }
        Outcome::Done
    })
}

/// Makes a leaving member join again, which restores it in the groups that it has already left. Does
/// nothing if the member is not leaving. The member does not necessarily get
/// the same shards back.
pub(super) fn cancel_drain<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    node: NodeId,
) -> Result<Outcome, StoreError> {
    change(context, cluster, |membership| {
        Outcome::AdmitNode(rejoin(membership, node))
    })
}

fn rejoin(membership: &mut ClusterMembership, node: NodeId) -> Result<(), AdmitRejection> {
    if membership.is_removed(node) {
        return Err(AdmitRejection::WasRemoved(node));
    }
    let within_limit = check_member_limit(membership);
    let member = membership.member_mut(node);
    let member = member.ok_or(AdmitRejection::NoSuchMember(node))?;
    if member.state == MemberState::Leaving {
        within_limit?;
        member.state = MemberState::Joining;
    }
    Ok(())
}

fn change<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    change: impl FnOnce(&mut ClusterMembership) -> Outcome,
) -> Result<Outcome, StoreError> {
    if !cluster.feature_level.has(Feature::GuardedMembership) {
        let rejection = MetaRejection::Malformed("command for the feature level");
        return Ok(Outcome::Rejected(rejection));
    }
    let before = context.membership()?;
    let mut membership = before.clone();
    let outcome = change(&mut membership);
    if membership != before {
        context.put_membership(membership);
    }
    Ok(outcome)
}
