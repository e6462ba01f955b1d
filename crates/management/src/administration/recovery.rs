//! The operator command that recovers shards after they have lost their majority.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::try_join_all;
use squorum_meta::ClusterMembership;
use squorum_meta::command::PlacementChange;
use squorum_meta::plan::{self, RecoveryPlan, Survivor};
use squorum_node::error::{failed_read, unavailable};
use squorum_proto::gateway::{InspectSurvivorRequest, SurvivorState};
use squorum_queue::read_statuses;
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId, ShardId};
use thiserror::Error;
use tokio::time::Instant;

use super::members::join;
use super::{Administration, PlacementError};

const INSPECT_TIMEOUT: Duration = Duration::from_secs(5);

/// An error returned when a recovery is rejected. Nothing has been changed in that case.
#[derive(Debug, Error)]
pub enum RecoveryError {
    #[error("node {0} is still running, so it cannot be declared lost")]
    IsAlive(NodeId),
    #[error("no shard has lost its majority; to remove a lost member, use `squorum node remove`")]
    NothingToRecover,
    #[error(
        "the nodes that are down and store a stopped shard are {}; start those that are not lost, \
         and name exactly the others",
        join(.0)
    )]
    OtherNodesLost(Vec<NodeId>),
    #[error("node {0} is running but did not describe its replicas; try again when it has started")]
    NotInspected(NodeId),
    #[error(transparent)]
    Placement(#[from] PlacementError),
}

impl Administration {
    /// Returns what [`recover_shards`](Self::recover_shards) would do now.
    pub async fn plan_recovery(&self) -> Result<RecoveryPlan, RecoveryError> {
        Ok(self.observe_and_plan().await?.1)
    }

    /// Permanently removes the members in `lost`, and restarts every shard that has no majority
    /// without them. Returns once the decision is committed. The shards restart shortly afterwards.
    pub async fn recover_shards(
        &self,
        lost: BTreeSet<NodeId>,
    ) -> Result<RecoveryPlan, RecoveryError> {
        let (up, plan) = self.observe_and_plan().await?;
        if let Some(node) = lost.intersection(&up).next() {
            return Err(RecoveryError::IsAlive(*node));
        }
        if plan.0.is_empty() {
            return Err(RecoveryError::NothingToRecover);
        }
        if plan.lost() != lost {
            return Err(RecoveryError::OtherNodesLost(Vec::from_iter(plan.lost())));
        }
        self.propose_placement(PlacementChange::Recover(plan.command()))
            .await?;
        let (lost, shards) = (join(&Vec::from_iter(lost)), plan.0.len());
        tracing::warn!(
            lost,
            shards,
            "removed the lost members in order to recover their shards"
        );
        Ok(plan)
    }

    /// Returns the members that respond, and the plan that follows from that.
    async fn observe_and_plan(&self) -> Result<(BTreeSet<NodeId>, RecoveryPlan), RecoveryError> {
        let membership = self.confirmed_membership().await?;
        let up = match self.responding_members(&membership).await {
            Ok(up) => up,
            // The reports may still list a member that has only just failed as reachable. The first
            // poll has waited for the liveness timeout, so the reports of a second poll do not.
            Err(_) => self.responding_members(&membership).await?,
        };
        let mut replicas = Vec::new();
        for (shard, placed) in membership.placement.shards() {
            if plan::may_need_recovery(placed, &up) {
                let keepers = up.iter().filter(|node| !placed.is_surplus(**node));
                replicas.extend(keepers.map(|node| (shard, *node)));
            }
        }
        let inspected = replicas
            .iter()
            .map(|(shard, node)| self.survivor(*shard, *node));
        let mut survivors = BTreeMap::<ShardId, Vec<Survivor>>::new();
        for ((shard, _), survivor) in replicas
            .iter()
            .zip(try_join_all(Vec::from_iter(inspected)).await?)
        {
            survivors.entry(*shard).or_default().extend(survivor);
        }
        let plan = plan::recovery(&membership, &up, &survivors);
        Ok((up, plan))
    }

    /// Polls the members and returns those that respond. Fails if another member can reach one that
    /// does not respond, because that member is only cut off from this node.
    async fn responding_members(
        &self,
        membership: &ClusterMembership,
    ) -> Result<BTreeSet<NodeId>, RecoveryError> {
        let members = BTreeSet::from_iter(membership.members.iter().map(|member| member.node));
        let reports = self.node.members.new_reports(&members).await;
        let up = BTreeSet::from_iter(reports.keys().copied());
        let others = reports
            .values()
            .filter(|it| it.node != self.node.members.node_id());
        let mut reached = others.flat_map(|report| &report.reachable_members);
        match reached.find(|it| members.contains(it) && !up.contains(it)) {
            Some(node) => Err(RecoveryError::IsAlive(*node)),
            None => Ok(up),
        }
    }

    async fn survivor(
        &self,
        shard: ShardId,
        node: NodeId,
    ) -> Result<Option<Survivor>, RecoveryError> {
        let state = if node == self.node.view.node() {
            self.inspect_survivor(shard).ok()
        } else {
            let request = InspectSurvivorRequest {
                shard: shard.0.into(),
            };
            let deadline = Instant::now() + INSPECT_TIMEOUT;
            self.node
                .leaders
                .inspect_survivor(node, request, deadline)
                .await
                .ok()
        };
        let state = state.ok_or(RecoveryError::NotInspected(node))?;
        Ok(state.has_data.then(|| Survivor {
            node,
            last: (state.last_term, state.last_index),
            is_serving: state.is_serving,
            voters: state.voters.iter().copied().map(NodeId).collect(),
            messages: state.messages,
        }))
    }
}

impl Administration {
    /// Describes the local replica of `shard`. Fails if the node should be running one but is not, because
    /// a replica that is only restarting must not be taken for an empty one.
    pub(crate) fn inspect_survivor(&self, shard: ShardId) -> Result<SurvivorState, ServiceError> {
        let replica = self.node.shards.replica(shard);
        let (node, group) = (self.node.view.node(), GroupId::for_shard(shard));
        if replica.is_none() && !self.node.membership.get().holds(node, group) {
            return Ok(SurvivorState::default());
        }
        let replica = replica.ok_or(unavailable("the replica is not running"))?;
        let Some(last) = replica.group.last_log_id() else {
            return Ok(SurvivorState::default());
        };
        // The rows are inconsistent while a restore is loading them.
        let statuses = match self.node.meta.fence.is_closed() {
            true => Vec::new(),
            false => read_statuses(&self.node.store.snapshot(), shard).map_err(failed_read)?,
        };
        let counts = statuses.iter().map(|(_, it)| it.messages());
        let voters = replica.group.newest_membership().0.voters;
        Ok(SurvivorState {
            has_data: true,
            last_term: last.term,
            last_index: last.index,
            is_serving: replica.group.can_serve_locally(),
            voters: voters.iter().map(|node| node.0).collect(),
            messages: counts.sum(),
        })
    }
}
