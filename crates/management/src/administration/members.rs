//! Operator commands that add, replace, decommission and remove members.

use std::collections::BTreeSet;

use super::Administration;
use futures::future::join_all;
use squorum_cluster::{JoiningNode, LIVENESS_TIMEOUT};
use squorum_meta::command::{AdmitNode, AdmitRejection, RemoveRejection};
use squorum_meta::{Command, MemberState, Outcome};
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId};
use thiserror::Error;

use super::departure::check_departure;

/// An error returned when a membership change is rejected. The messages include advice for the
/// operator.
#[derive(Debug, Error)]
pub enum AdministrationError {
    #[error(
        "no node is waiting to join; start a node with an empty data directory and the \
         seeds of this cluster"
    )]
    NoneWaiting,
    #[error("node {0} is not waiting to join")]
    NotWaiting(NodeId),
    #[error("several nodes are waiting to join; specify one of these IDs: {}", join(.0))]
    SeveralWaiting(Vec<NodeId>),
    #[error("node {0} is still running; use `squorum node drain {0}` to decommission it")]
    IsAlive(NodeId),
    #[error(
        "node {0} is still running, and only a lost member can be replaced; if you ran \
         this command before, the replacement may already be complete (see `squorum \
         status`)"
    )]
    IsNotLost(NodeId),
    #[error("node {0} is unreachable; start it, or remove it with `squorum node remove {0}`")]
    IsNotAlive(NodeId),
    #[error(
        "the remaining members would have no running majority, so the cluster would become \
         unavailable; first start, replace or remove the members that are down ({})",
        join(.0)
    )]
    WouldLoseMajority(Vec<NodeId>),
    #[error(
        "{group} has no running majority, so its replica cannot be moved off node {node}; first \
         start its members that are down ({}), or run `squorum shard recover` if their disks are \
         lost",
        join(.down)
    )]
    ShardUnavailable {
        node: NodeId,
        group: GroupId,
        down: Vec<NodeId>,
    },
    #[error(transparent)]
    NotAdmitted(#[from] AdmitRejection),
    #[error(transparent)]
    NotRemoved(#[from] RemoveRejection),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

pub(super) fn join(nodes: &[NodeId]) -> String {
    let nodes: Vec<_> = nodes.iter().map(ToString::to_string).collect();
    nodes.join(", ")
}

impl Administration {
    /// Adds a waiting node as a new member. Returns the node's ID once the change is committed. The
    /// node becomes active later, after it has caught up.
    pub async fn add_node(&self, node: NodeId) -> Result<NodeId, AdministrationError> {
        self.admit(Some(node), None).await
    }

    /// Replaces the member `lost` with a node that is waiting to join the cluster. The `with`
    /// argument selects the new node, and may be `None` if only one node is waiting.
    pub async fn replace_node(
        &self,
        lost: NodeId,
        with: Option<NodeId>,
    ) -> Result<NodeId, AdministrationError> {
        if self.node.members.membership.get().member(lost).is_none() {
            return Err(AdmitRejection::NoSuchMember(lost).into());
        }
        if !self.becomes_unreachable(lost).await {
            return Err(AdministrationError::IsNotLost(lost));
        }
        self.check_groups_of_lost(lost).await?;
        self.admit(with, Some(lost)).await
    }

    /// Decommissions a running member. The member transfers its leaderships before it leaves.
    pub async fn drain_node(&self, node: NodeId) -> Result<(), AdministrationError> {
        if self.node.members.membership.get().is_removed(node) {
            return Ok(());
        }
        self.wait_until_alive(node).await?;
        self.check_groups_of(node).await?;
        self.remove(node).await
    }

    /// Like [`check_groups_of`](Self::check_groups_of), for a member that is already down. If all
    /// groups fail together, the metadata group rejects the change when they have no majority.
    async fn check_groups_of_lost(&self, lost: NodeId) -> Result<(), AdministrationError> {
        match self
            .node
            .members
            .membership
            .get()
            .policy()
            .isolates_shard_failures
        {
            true => self.check_groups_of(lost).await,
            false => Ok(()),
        }
    }

    /// Checks that every group of `leaving` can move its replica to another node.
    ///
    /// We have to check this up front, because a departure cannot be canceled.
    async fn check_groups_of(&self, leaving: NodeId) -> Result<(), AdministrationError> {
        let (view, membership) = (&self.node.members.view, self.node.members.membership.get());
        let groups = membership.placement.iter();
        let own = groups.filter(|(_, placed)| placed.replicas.contains(&leaving));
        let voters = BTreeSet::from_iter(own.flat_map(|(group, _)| membership.voters(group)));
        let checks = voters.into_iter().map(async |node| {
            let is_lost = node == leaving && !view.is_alive(node);
            (!is_lost && view.responds(node).await).then_some(node)
        });
        let running = join_all(checks).await.into_iter().flatten().collect();
        check_departure(&membership, leaving, &running)
    }

    /// Removes a lost member without replacing it.
    pub async fn remove_node(&self, node: NodeId) -> Result<(), AdministrationError> {
        if !self.becomes_unreachable(node).await {
            return Err(AdministrationError::IsAlive(node));
        }
        self.check_groups_of_lost(node).await?;
        self.remove(node).await
    }

    /// Waits briefly for `node` to be reported as alive. A node that has only just started may not
    /// have responded to us yet.
    async fn wait_until_alive(&self, node: NodeId) -> Result<(), AdministrationError> {
        let mut alive = self.node.members.view.watch_alive();
        let alive = alive.wait_for(|alive| alive.contains(&node));
        match tokio::time::timeout(2 * LIVENESS_TIMEOUT, alive).await {
            // `wait_for` cannot fail, because the view owns the sender and lives as long as the
            // node.
            Ok(_) => Ok(()),
            Err(_) => Err(AdministrationError::IsNotAlive(node)),
        }
    }

    /// Waits briefly for `node` to be reported as unreachable. A node that has only just failed is
    /// still considered alive until the liveness timeout expires.
    async fn becomes_unreachable(&self, node: NodeId) -> bool {
        let unreachable = self.node.members.view.wait_until_unreachable(node);
        let waited = tokio::time::timeout(2 * LIVENESS_TIMEOUT, unreachable).await;
        waited.is_ok()
    }

    async fn admit(
        &self,
        node: Option<NodeId>,
        replaces: Option<NodeId>,
    ) -> Result<NodeId, AdministrationError> {
        // The operator may be repeating a command that has already succeeded. In that case the node
        // is no longer waiting to join, so look for it among the members first.
        let membership = self.node.members.membership.get();
        let is_same = |member: &&squorum_meta::Member| {
            member.replaces == replaces
                && member.state != MemberState::Leaving
                && (node == Some(member.node) || (node.is_none() && replaces.is_some()))
        };
        if let Some(member) = membership.members.iter().find(is_same) {
            return Ok(member.node);
        }
        let joining_node = select_joining_node(self.node.members.waiting(), node)?;
        let admit = Command::AdmitNode(AdmitNode {
            node: joining_node.node,
            address: joining_node.address,
            replaces,
            feature_level: self
                .gateway
                .groups
                .meta
                .admitted_level(joining_node.feature_level),
        });
        match self.gateway.groups.meta.propose(&admit).await? {
            Outcome::AdmitNode(admitted) => Ok(admitted.map(|()| joining_node.node)?),
            other => Err(unexpected(&other).into()),
        }
    }

    async fn remove(&self, node: NodeId) -> Result<(), AdministrationError> {
        match self
            .gateway
            .groups
            .meta
            .propose(&Command::RemoveNode(node))
            .await?
        {
            Outcome::RemoveNode(removed) => Ok(removed?),
            other => Err(unexpected(&other).into()),
        }
    }
}

fn select_joining_node(
    mut waiting: Vec<JoiningNode>,
    node: Option<NodeId>,
) -> Result<JoiningNode, AdministrationError> {
    if let Some(node) = node {
        let found = waiting
            .into_iter()
            .find(|joining_node| joining_node.node == node);
        return found.ok_or(AdministrationError::NotWaiting(node));
    }
    match waiting.pop() {
        Some(joining_node) if waiting.is_empty() => Ok(joining_node),
        Some(last) => {
            let nodes = waiting.into_iter().chain([last]);
            let nodes = nodes.map(|joining_node| joining_node.node);
            Err(AdministrationError::SeveralWaiting(nodes.collect()))
        }
        None => Err(AdministrationError::NoneWaiting),
    }
}

fn unexpected(outcome: &Outcome) -> ServiceError {
    tracing::debug!(?outcome, "unexpected outcome of a membership change");
    ServiceError::Internal {
        reason: "the metadata group returned an unexpected outcome".to_owned(),
    }
}
