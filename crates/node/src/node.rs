//! A node as its users see it.

use std::fmt;
use std::sync::Arc;

use futures::stream::BoxStream;
use squorum_cluster::{Disk, Members};
use squorum_consensus::{Group, RaftTransport};
use squorum_identities::AccessState;
use squorum_log::Log;
use squorum_meta::MemberState;
use squorum_peer::{BoxedIo, Dialer, Encryption};
use squorum_store::Store;
use squorum_types::{Clock, Entropy, NodeId};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::health::Health;
use crate::operations::Gateway;
use crate::workers::{SYNC_SLOW, hand_over_all};

/// What a node is made of: its seams to the world.
pub struct NodeParts<S> {
    pub store: S,
    pub log: Log,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
    /// How other nodes are reached.
    pub dialer: Arc<dyn Dialer>,
    /// Connections of other nodes to this one; none come to a node that is alone.
    pub incoming: BoxStream<'static, std::io::Result<BoxedIo>>,
    pub disk: Arc<dyn Disk>,
    /// Called with the reason when the node cannot go on; should end the process.
    pub on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

/// How it came that a node is no member any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expulsion {
    /// The node was a member, and was taken out while it ran.
    Left,
    /// It was taken out while it was away.
    Ghost,
}

/// A running node. Cheap to clone.
pub struct Node<S> {
    pub(crate) inner: Arc<Inner<S>>,
}

pub(crate) struct Inner<S> {
    pub(crate) members: Members,
    pub(crate) gateway: Arc<Gateway<S>>,
    pub(crate) log: Log,
    pub(crate) transport: Arc<RaftTransport>,
    /// The highest feature level that this program has.
    pub(crate) feature_level: u32,
    pub(crate) encryption: Option<Encryption>,
    pub(crate) stop: watch::Sender<bool>,
    pub(crate) tasks: tokio::sync::Mutex<JoinSet<()>>,
}

impl<S: Store> Node<S> {
    /// What the node does for clients.
    pub fn gateway(&self) -> &Arc<Gateway<S>> {
        &self.inner.gateway
    }

    /// Whether the node can serve reads and writes now.
    pub fn health(&self) -> Health {
        let Inner {
            members,
            gateway,
            log,
            ..
        } = &*self.inner;
        let log = log.health();
        if let Some(error) = log.failure {
            return Health::not_ready(error.to_string());
        }
        if log.sync_in_progress.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready("the disk does not answer".to_owned());
        }
        if log.no_room_for.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready("the disk is full, and the log waits for space".to_owned());
        }
        // On a full disk the state stays in memory, and consumers must still be routed here.
        if let Some(error) = gateway
            .groups
            .store
            .failure()
            .filter(|it| !it.is_no_space())
        {
            return Health::not_ready(format!("the state cannot be written: {error}"));
        }
        if *gateway.dispatch.draining.borrow() {
            return Health::not_ready("the node is stopping".to_owned());
        }
        let membership = members.membership.get();
        let own = membership.member(members.own());
        if own.is_some_and(|member| member.state == MemberState::Leaving) {
            return Health::not_ready("the node is leaving the cluster".to_owned());
        }
        if let Some(conflict) = members.seeds.conflict() {
            return Health::not_ready(conflict);
        }
        if members.view.is_cut_off() {
            let rejection = members.starts.admissions.rejection();
            let reason = rejection
                .unwrap_or_else(|| "this node reaches no majority of the cluster".to_owned());
            return Health::not_ready(reason);
        }
        if let Some(reason) = gateway.encryptor.master_key_problem() {
            return Health::not_ready(reason);
        }
        if !is_led(&gateway.groups.meta.group) {
            return Health::not_ready("meta has no leader".to_owned());
        }
        let mut shards = gateway.groups.shards.iter();
        match shards.find(|shard| !is_led(&shard.group)) {
            Some(shard) => Health::not_ready(format!("{} has no leader", shard.group.id())),
            None => Health::READY,
        }
    }

    /// How callers are taken, as far as this node knows.
    pub fn access(&self) -> AccessState {
        let access = self.inner.gateway.access_now();
        // Without the key that opens the record: there is one, so somebody has made access keys.
        access.map_or(AccessState::Closed, |access| access.state)
    }

    /// Returns when this node is no member of its cluster any more, as another member says. Nothing of
    /// it counts from then on.
    pub async fn expelled(&self) -> Expulsion {
        self.inner.members.view.expelled().await;
        if self.inner.members.view.has_heard_any() {
            Expulsion::Left
        } else {
            Expulsion::Ghost
        }
    }

    /// Returns when this node has taken the place of a member that is lost: it votes in every group,
    /// and `lost` in none.
    pub async fn replaced(&self, lost: NodeId) {
        let mut membership = self.inner.members.membership.clone();
        let node = self.inner.members.own();
        loop {
            let now = membership.get();
            if now.is_removed(lost) && now.active().any(|active| active == node) {
                return;
            }
            membership.changed().await;
        }
    }

    /// Ends waiting polls and gives every leadership to another member, while the node goes on
    /// serving. Call it before [`shutdown`](Self::shutdown).
    pub async fn hand_over(&self) {
        let gateway = &self.inner.gateway;
        gateway.dispatch.draining.send_replace(true);
        hand_over_all(
            &gateway.groups.meta,
            &gateway.groups.shards,
            &gateway.cluster.view,
        )
        .await;
    }

    /// Ends everything that runs, in order. Nothing acknowledged is lost, whether or not this is
    /// called.
    pub async fn shutdown(&self) {
        // Fails only without receivers, when nothing runs any more.
        let _ = self.inner.stop.send(true);
        let mut tasks = self.inner.tasks.lock().await;
        while tasks.join_next().await.is_some() {}
        for shard in self.inner.gateway.groups.shards.iter() {
            shard.group.clone().shutdown().await;
        }
        self.inner
            .gateway
            .groups
            .meta
            .group
            .clone()
            .shutdown()
            .await;
    }
}

/// Whether somebody leads the group, and serves if it is this node.
fn is_led<O: Send + 'static>(group: &Group<O>) -> bool {
    let leadership = group.leadership();
    let leader = leadership.leader;
    leader.is_some_and(|leader| leader != group.node() || leadership.ready_to_serve)
}

impl<S> fmt::Debug for NodeParts<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeParts").finish_non_exhaustive()
    }
}

impl<S> fmt::Debug for Node<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node")
            .field("cluster", &self.inner.gateway.cluster.id)
            .finish_non_exhaustive()
    }
}

impl<S> Clone for Node<S> {
    fn clone(&self) -> Self {
        Node {
            inner: Arc::clone(&self.inner),
        }
    }
}
