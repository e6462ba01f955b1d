//! Operator commands that add, replace, decommission and remove members.

use std::collections::BTreeSet;
use std::sync::Arc;

use squorum_cluster::JoiningNode;
use squorum_meta::command::{AdmitNode, AdmitRejection, RemoveRejection};
use squorum_meta::{ClusterMembership, Command, MemberState, Outcome};
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, NodeId};
use thiserror::Error;
use tokio::sync::OnceCell;

use super::Administration;
use super::departure::{check_departure, check_replication_factor};
use super::guard::Checked;

/// An error returned when a membership change is rejected. The messages include advice for the
/// operator.
#[derive(Debug, Error)]
pub enum AdministrationError {
    #[error(
        "no node is waiting to join; start a node with an empty data directory and the \
         seeds of this cluster"
    )]
    NoneWaiting,
    #[error(
        "access keys would cross the peer port unprotected, because these members have no cluster \
         secret or certificate: {}. Create a secret once with `squorum cluster-secret FILE`, copy it \
         to every node, and restart the nodes one at a time with --cluster-secret-file",
        join(.0)
    )]
    OpenPeerPort(Vec<NodeId>),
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
    #[error(
        "the replication factor is {factor}, but only {remaining} of the members would remain, so \
         every shard would lose a replica; add or replace a node first, {}or repeat the command with \
         --allow-fewer-replicas",
        lower_factor_advice(*factor, *remaining)
    )]
    TooFewMembers { factor: usize, remaining: usize },
    #[error(
        "node {0} holds a stop permit, so it counts as down; wait until it has restarted, or run \
         `squorum node prepare-stop {0} --cancel`"
    )]
    HoldsPermit(NodeId),
    #[error("node {0} has already left the cluster; to add it again, empty its data directory")]
    HasLeft(NodeId),
    #[error("node {0} is unreachable; start it before you cancel its drain")]
    CannotRejoin(NodeId),
    #[error(transparent)]
    NotAdmitted(#[from] AdmitRejection),
    #[error(transparent)]
    NotRemoved(#[from] RemoveRejection),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

/// Whether a member may leave if fewer members would remain than the replication factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FewerReplicas {
    Allowed,
    Rejected,
}

fn lower_factor_advice(factor: usize, remaining: usize) -> &'static str {
    match factor > 3 && remaining >= 3 {
        true => "run `squorum cluster set --replication-factor 3`, ",
        false => "",
    }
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
        if self.node.membership.get().member(lost).is_none() {
            return Err(AdmitRejection::NoSuchMember(lost).into());
        }
        if !self.becomes_unreachable(lost).await {
            return Err(AdministrationError::IsNotLost(lost));
        }
        self.admit(with, Some(lost)).await
    }

    /// Decommissions a running member. The member transfers its leaderships before it leaves.
    pub async fn drain_node(
        &self,
        node: NodeId,
        fewer: FewerReplicas,
    ) -> Result<(), AdministrationError> {
        if self.node.membership.get().is_removed(node) {
            return Ok(());
        }
        self.wait_until_alive(node).await?;
        self.remove(node, fewer).await
    }

    /// Removes a lost member without replacing it.
    pub async fn remove_node(
        &self,
        node: NodeId,
        fewer: FewerReplicas,
    ) -> Result<(), AdministrationError> {
        if !self.becomes_unreachable(node).await {
            return Err(AdministrationError::IsAlive(node));
        }
        self.remove(node, fewer).await
    }

    /// Makes a leaving member join again. Does nothing if the member is not leaving.
    pub async fn cancel_drain(&self, node: NodeId) -> Result<(), AdministrationError> {
        let check = |membership: Arc<ClusterMembership>| async move {
            match membership.member(node) {
                None if membership.is_removed(node) => Err(AdministrationError::HasLeft(node)),
                None => Err(AdmitRejection::NoSuchMember(node).into()),
                Some(member) if member.state != MemberState::Leaving => Ok(Checked::Done(())),
                // A lost member would block the groups that try to take it back.
                Some(_) if !self.node.view.is_alive(node) => {
                    Err(AdministrationError::CannotRejoin(node))
                }
                Some(_) => Ok(Checked::Propose(Command::CancelDrain(node), ())),
            }
        };
        match self.guarded(check).await?.0 {
            Outcome::Done => Ok(()),
            Outcome::AdmitNode(admitted) => Ok(admitted?),
            other => Err(unexpected(&other).into()),
        }
    }

    /// Checks that every group of `leaving` can move its replica to another node. A member that holds
    /// a stop permit counts as down.
    ///
    /// A repeated check reuses `running`. During rebalancing, the membership would otherwise change
    /// again while the members are polled.
    async fn check_groups_of(
        &self,
        membership: &ClusterMembership,
        leaving: NodeId,
        running: &OnceCell<BTreeSet<NodeId>>,
    ) -> Result<(), AdministrationError> {
        let members = &self.node.members;
        let is_lost = !members.view.is_alive(leaving);
        // If all groups fail together, they have the majority that confirmed the membership.
        let has_permits = membership.members.iter().any(|it| it.stop_permit.is_some());
        if is_lost && membership.is_fully_replicated() && !has_permits {
            return Ok(());
        }
        let poll = async || {
            let nodes = membership.members.iter().map(|member| member.node);
            let nodes = BTreeSet::from_iter(nodes.filter(|it| !(is_lost && *it == leaving)));
            members.new_reports(&nodes).await.into_keys().collect()
        };
        let mut running = running.get_or_init(poll).await.clone();
        check_departure(membership, leaving, &running)?;
        let holders = membership
            .members
            .iter()
            .filter(|it| it.stop_permit.is_some());
        for holder in holders {
            running.remove(&holder.node);
            check_departure(membership, leaving, &running)
                .map_err(|_| AdministrationError::HoldsPermit(holder.node))?;
        }
        Ok(())
    }

    /// Waits briefly for `node` to be reported as alive. A node that has only just started may not
    /// have responded to us yet.
    async fn wait_until_alive(&self, node: NodeId) -> Result<(), AdministrationError> {
        let mut alive = self.node.view.watch_alive();
        let alive = alive.wait_for(|alive| alive.contains(&node));
        match tokio::time::timeout(2 * self.node.gateway().time_limits().liveness(), alive).await {
            // `wait_for` cannot fail, because the view owns the sender and lives as long as the
            // node.
            Ok(_) => Ok(()),
            Err(_) => Err(AdministrationError::IsNotAlive(node)),
        }
    }

    /// Waits briefly for `node` to be reported as unreachable. A node that has only just failed is
    /// still considered alive until the liveness timeout expires.
    async fn becomes_unreachable(&self, node: NodeId) -> bool {
        let unreachable = self.node.view.wait_until_unreachable(node);
        let waited = tokio::time::timeout(
            2 * self.node.gateway().time_limits().liveness(),
            unreachable,
        )
        .await;
        waited.is_ok()
    }

    async fn admit(
        &self,
        node: Option<NodeId>,
        replaces: Option<NodeId>,
    ) -> Result<NodeId, AdministrationError> {
        let running = &OnceCell::new();
        let check = |membership: Arc<ClusterMembership>| async move {
            if let Some(lost) = replaces {
                self.check_groups_of(&membership, lost, running).await?;
            }
            // The operator may be repeating a command that has already succeeded. In that case the
            // node is no longer waiting to join, so look for it among the members first.
            let is_same = |member: &&squorum_meta::Member| {
                member.replaces == replaces
                    && member.state != MemberState::Leaving
                    && (node == Some(member.node) || (node.is_none() && replaces.is_some()))
            };
            if let Some(member) = membership.members.iter().find(is_same) {
                return Ok(Checked::Done(member.node));
            }
            let joining = select_joining_node(self.node.members.waiting(), node)?;
            let admit = Command::AdmitNode(AdmitNode {
                node: joining.node,
                address: joining.address,
                replaces,
                feature_level: self.node.meta.admitted_level(joining.feature_level),
            });
            Ok::<_, AdministrationError>(Checked::Propose(admit, joining.node))
        };
        match self.guarded(check).await? {
            (Outcome::Done | Outcome::AdmitNode(Ok(())), node) => Ok(node),
            (Outcome::AdmitNode(Err(rejection)), _) => Err(rejection.into()),
            (other, _) => Err(unexpected(&other).into()),
        }
    }

    async fn remove(&self, node: NodeId, fewer: FewerReplicas) -> Result<(), AdministrationError> {
        let running = &OnceCell::new();
        let check = |membership: Arc<ClusterMembership>| async move {
            if fewer == FewerReplicas::Rejected {
                check_replication_factor(&membership, node)?;
            }
            self.check_groups_of(&membership, node, running).await?;
            Ok::<_, AdministrationError>(Checked::Propose(Command::RemoveNode(node), ()))
        };
        match self.guarded(check).await?.0 {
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

pub(super) fn unexpected(outcome: &Outcome) -> ServiceError {
    tracing::debug!(?outcome, "unexpected outcome of a membership change");
    ServiceError::Internal {
        reason: "the metadata group returned an unexpected outcome".to_owned(),
    }
}
