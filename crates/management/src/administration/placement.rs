//! Operator commands that set the replication factor and control rebalancing.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_host::{changed_zones, observe};
use squorum_meta::command::{PlacementChange, PlacementRejection};
use squorum_meta::plan::{self, Forecast, MoveRejection, Observations, Obstacle};
use squorum_meta::{ClusterMembership, Command, MemberState, Outcome, ReplicationFactor};
use squorum_node::error::unexpected_outcome;
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId};
use thiserror::Error;

use super::Administration;

/// An error returned when the placement cannot be changed.
#[derive(Debug, Error)]
pub enum PlacementError {
    #[error("the cluster must keep at least one member")]
    NoMemberLeft,
    #[error(transparent)]
    Rejected(#[from] PlacementRejection),
    #[error(transparent)]
    NotMoved(#[from] MoveRejection),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

/// Changes that a forecast assumes to have been made.
#[derive(Clone, Debug, Default)]
pub struct Assumptions {
    pub replication_factor: Option<ReplicationFactor>,
    /// The members that are drained or removed.
    pub without: Vec<NodeId>,
}

/// The moves that rebalancing would make if it were not paused.
#[derive(Clone, Debug)]
pub struct RebalanceForecast {
    /// The current membership, without the assumptions.
    pub membership: Arc<ClusterMembership>,
    /// The zone of each member that has one.
    pub zones: BTreeMap<NodeId, String>,
    pub observed: Observations,
    pub forecast: Forecast,
    /// The members that rebalancing is waiting for, because they are joining, leaving, about to
    /// stop, or down but not yet lost.
    pub waiting_for: Vec<NodeId>,
    /// Whether nothing is moving, planned, blocked or awaited.
    pub is_balanced: bool,
}

impl Administration {
    /// Sets the number of nodes that store each shard. Replicas are then added or removed in the
    /// background.
    pub async fn set_replication_factor(
        &self,
        factor: ReplicationFactor,
    ) -> Result<(), PlacementError> {
        self.propose_placement(PlacementChange::SetReplicationFactor(factor))
            .await
    }

    /// Pauses or resumes rebalancing. Repairs, drains and the moves in progress continue.
    pub async fn pause_rebalancing(&self, is_paused: bool) -> Result<(), PlacementError> {
        self.propose_placement(PlacementChange::SetPaused(is_paused))
            .await
    }

    /// Starts moving the replica of `group` on `from` to `to`.
    pub async fn move_replica(
        &self,
        group: GroupId,
        from: NodeId,
        to: NodeId,
    ) -> Result<(), PlacementError> {
        let membership = self.confirmed_membership().await?;
        let change = plan::manual_move(&membership, &self.observations(), group, from, to)?;
        self.propose_placement(change).await
    }

    /// Predicts the remaining moves from this node's view of the cluster. This takes a noticeable
    /// amount of CPU time in a large cluster.
    pub fn rebalance_forecast(
        &self,
        assumptions: &Assumptions,
    ) -> Result<RebalanceForecast, PlacementError> {
        let (membership, observed) = (self.node.membership.get(), self.observations());
        let assumed = self.assume(&membership, assumptions)?;
        let mut forecast = plan::forecast(&assumed, &observed);
        // The planner waits until a member counts as lost, but a stopped group needs attention now.
        for (group, _) in membership.placement.iter() {
            let is_listed = forecast.blocked.iter().any(|(it, _)| *it == group);
            if !is_listed && !self.node.view.is_group_available(group) {
                forecast.blocked.push((group, Obstacle::NoMajority));
            }
        }
        let waiting_for = membership.members.iter().filter(|member| {
            let condition = observed.nodes.get(&member.node);
            let is_known =
                |it: &plan::NodeCondition| it.is_up || it.silent_ms >= observed.replace_after_ms;
            member.state != MemberState::Active
                || member.stop_permit.is_some()
                || !condition.is_some_and(is_known)
        });
        let waiting_for: Vec<_> = waiting_for.map(|member| member.node).collect();
        let mut groups = assumed.placement.groups.iter();
        let zoned = assumed.members.iter().filter(|it| !it.zone.is_empty());
        Ok(RebalanceForecast {
            zones: zoned.map(|it| (it.node, it.zone.clone())).collect(),
            is_balanced: groups.all(|group| group.is_settled() && group.is_open)
                && forecast.placement == assumed.placement
                && forecast.blocked.is_empty()
                && waiting_for.is_empty(),
            membership,
            observed,
            forecast,
            waiting_for,
        })
    }

    fn assume(
        &self,
        membership: &ClusterMembership,
        assumptions: &Assumptions,
    ) -> Result<ClusterMembership, PlacementError> {
        let (mut assumed, members) = (membership.clone(), &self.node.members);
        let factor = assumptions.replication_factor;
        let factor = factor.map(PlacementChange::SetReplicationFactor);
        let zones = changed_zones(membership, &members.observed());
        let resume = PlacementChange::SetPaused(false);
        for change in factor.into_iter().chain(zones).chain([resume]) {
            change.change(&mut assumed, members.record.shard_count)?;
        }
        for node in &assumptions.without {
            let member = assumed.members.iter_mut().find(|it| it.node == *node);
            let member = member.ok_or(PlacementRejection::NoSuchMember(*node))?;
            (member.state, member.replaces) = (MemberState::Leaving, None);
        }
        match assumed.active().count() {
            0 => Err(PlacementError::NoMemberLeft),
            _ => Ok(assumed),
        }
    }

    fn observations(&self) -> Observations {
        let members = &self.node.members;
        Observations {
            meta_leader: self.node.meta.group.leadership().leader,
            ..observe(members, &members.observed(), self.node.rebalance)
        }
    }

    /// Returns the latest membership.
    pub(super) async fn confirmed_membership(
        &self,
    ) -> Result<Arc<ClusterMembership>, PlacementError> {
        self.node.meta.catch_up().await?;
        Ok(self.node.membership.get())
    }

    pub(super) async fn propose_placement(
        &self,
        change: PlacementChange,
    ) -> Result<(), PlacementError> {
        let command = Command::ChangePlacement(change);
        match self.node.meta.propose(&command).await? {
            Outcome::Done => Ok(()),
            Outcome::PlacementRejected(rejection) => Err(rejection.into()),
            other => Err(unexpected_outcome(&other).into()),
        }
    }
}
