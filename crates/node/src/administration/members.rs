//! What operators change about members.

use futures::future::join_all;
use squorum_cluster::{JoiningNode, SILENCE_MAX};
use squorum_meta::command::{AdmitNode, AdmitRejection, RemoveRejection};
use squorum_meta::{Command, MemberState, Outcome};
use squorum_store::Store;
use squorum_types::NodeId;
use squorum_types::service::ServiceError;
use thiserror::Error;
use tokio::time::Instant;

use crate::node::Node;

/// Why members stay as they are. Each says what an operator can do.
#[derive(Debug, Error)]
pub enum AdministrationError {
    #[error(
        "no node waits to be taken in: start one with an empty data directory and the seeds of this cluster"
    )]
    NobodyWaits,
    #[error("node {0} does not wait to be taken in")]
    NotWaiting(NodeId),
    #[error("several nodes wait: say which with its id: {}", join(.0))]
    SeveralWait(Vec<NodeId>),
    #[error("node {0} is alive: `squorum node drain {0}` takes it out")]
    IsAlive(NodeId),
    #[error("node {0} is not alive: start it, or take it out by `squorum node remove {0}`")]
    IsNotAlive(NodeId),
    #[error(
        "the members that would remain have no running majority, so the cluster would stop: first start, \
         replace or remove the members that are down ({})",
        join(.0)
    )]
    WouldLoseMajority(Vec<NodeId>),
    #[error(transparent)]
    NotAdmitted(#[from] AdmitRejection),
    #[error(transparent)]
    NotRemoved(#[from] RemoveRejection),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

fn join(nodes: &[NodeId]) -> String {
    let nodes: Vec<_> = nodes.iter().map(ToString::to_string).collect();
    nodes.join(", ")
}

impl<S: Store> Node<S> {
    /// Takes a node in that waits, as one more member. Returns its id when that is decided; it is
    /// active once it has caught up.
    pub async fn add_node(&self, node: NodeId) -> Result<NodeId, AdministrationError> {
        self.admit(Some(node), None).await
    }

    /// Takes a node in that waits in the place of a member that is lost. `with` may be left out if
    /// only one node waits.
    pub async fn replace_node(
        &self,
        lost: NodeId,
        with: Option<NodeId>,
    ) -> Result<NodeId, AdministrationError> {
        if self.inner.members.membership.get().member(lost).is_none() {
            return Err(AdmitRejection::NoSuchMember(lost).into());
        }
        self.silent(lost).await?;
        self.admit(with, Some(lost)).await
    }

    /// Has a member leave that is alive. Its leaderships go first.
    pub async fn drain_node(&self, node: NodeId) -> Result<(), AdministrationError> {
        if self.inner.members.membership.get().is_removed(node) {
            return Ok(());
        }
        self.alive(node).await?;
        self.check_majority_without(node).await?;
        self.remove(node).await
    }

    /// Fails unless a majority of the other active members is running. A member that is leaving no longer
    /// counts towards the majority, and its departure cannot be cancelled.
    async fn check_majority_without(&self, leaving: NodeId) -> Result<(), AdministrationError> {
        let membership = self.inner.members.membership.get();
        let remaining: Vec<_> = membership
            .active()
            .filter(|node| *node != leaving)
            .collect();
        let states = join_all(remaining.iter().map(|node| self.responds(*node))).await;
        let down = remaining
            .iter()
            .zip(states)
            .filter(|(_, responds)| !responds);
        let down: Vec<_> = down.map(|(node, _)| *node).collect();
        match down.is_empty() || 2 * down.len() < remaining.len() {
            true => Ok(()),
            false => Err(AdministrationError::WouldLoseMajority(down)),
        }
    }

    /// Returns true if a member responds from now on. `alive` also holds for one that has just died.
    async fn responds(&self, node: NodeId) -> bool {
        let (view, started) = (&self.inner.members.view, Instant::now());
        while started.elapsed() < 2 * SILENCE_MAX {
            tokio::time::sleep(SILENCE_MAX / 20).await;
            let waited = started.elapsed();
            if view.last_heard(node).is_some_and(|ago| ago < waited) {
                return true;
            }
        }
        false
    }

    /// Takes a member out that is lost, without a replacement.
    pub async fn remove_node(&self, node: NodeId) -> Result<(), AdministrationError> {
        self.silent(node).await?;
        self.remove(node).await
    }

    /// Returns once a node is alive. One that has just started may not have been heard yet.
    async fn alive(&self, node: NodeId) -> Result<(), AdministrationError> {
        let mut alive = self.inner.members.view.watch_alive();
        let alive = alive.wait_for(|alive| alive.contains(&node));
        match tokio::time::timeout(2 * SILENCE_MAX, alive).await {
            // The view lives as long as this node.
            Ok(_) => Ok(()),
            Err(_) => Err(AdministrationError::IsNotAlive(node)),
        }
    }

    /// Returns once a node is not alive. One that has just died counts as alive for a moment.
    async fn silent(&self, node: NodeId) -> Result<(), AdministrationError> {
        let silent = self.inner.members.view.silent(node);
        let silent = tokio::time::timeout(2 * SILENCE_MAX, silent).await;
        silent.map_err(|_| AdministrationError::IsAlive(node))
    }

    async fn admit(
        &self,
        node: Option<NodeId>,
        replaces: Option<NodeId>,
    ) -> Result<NodeId, AdministrationError> {
        // Repeated after it was taken in, when it does not wait any more.
        let membership = self.inner.members.membership.get();
        let is_same = |member: &&squorum_meta::Member| {
            member.replaces == replaces
                && member.state != MemberState::Leaving
                && (node == Some(member.node) || (node.is_none() && replaces.is_some()))
        };
        if let Some(member) = membership.members.iter().find(is_same) {
            return Ok(member.node);
        }
        let joining_node = chosen(self.inner.members.waiting(), node)?;
        let admit = Command::AdmitNode(AdmitNode {
            node: joining_node.node,
            address: joining_node.address,
            replaces,
            feature_level: self
                .inner
                .gateway
                .groups
                .meta
                .admitted_level(joining_node.feature_level),
        });
        match self.inner.gateway.groups.meta.propose(&admit).await? {
            Outcome::AdmitNode(admitted) => Ok(admitted.map(|()| joining_node.node)?),
            other => Err(unexpected(&other).into()),
        }
    }

    async fn remove(&self, node: NodeId) -> Result<(), AdministrationError> {
        match self
            .inner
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

fn chosen(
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
            Err(AdministrationError::SeveralWait(nodes.collect()))
        }
        None => Err(AdministrationError::NobodyWaits),
    }
}

fn unexpected(outcome: &Outcome) -> ServiceError {
    ServiceError::Internal {
        reason: format!("meta answered {outcome:?}"),
    }
}
