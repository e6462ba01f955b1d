//! A running node.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::BoxStream;
use squorum_cluster::{ClusterPeers, Disk};
use squorum_consensus::RaftTransport;
use squorum_identities::AccessState;
use squorum_identities::Identities;
use squorum_log::Log;
use squorum_node::operations::Gateway;
use squorum_node::options::RebalanceOptions;
use squorum_peer::{BoxedIo, Dialer, PeerTls};
use squorum_store::StateStore;
use squorum_types::{Clock, Entropy, FEATURE_LEVEL_MIN, GroupId, NodeId};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::workers::{Successors, transfer_all_leaderships};

const SHARD_LEVEL_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The external dependencies of a node: storage, network, clock and randomness.
pub struct NodeParts {
    pub store: StateStore,
    pub log: Log,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
    /// Opens connections to other nodes.
    pub dialer: Arc<dyn Dialer>,
    /// Incoming connections from other nodes. The stream yields nothing for a standalone node.
    pub incoming: BoxStream<'static, std::io::Result<BoxedIo>>,
    pub disk: Arc<dyn Disk>,
    /// Called with a description of the error when the node cannot continue. The callback should
    /// terminate the process.
    pub on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

/// The circumstances in which a node was removed from its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// The node was removed while it was running.
    WhileRunning,
    /// The node was removed while it was offline.
    WhileOffline,
}

/// A running node.
pub struct Node {
    pub members: ClusterPeers,
    pub(crate) gateway: Arc<Gateway>,
    pub log: Log,
    pub transport: Arc<RaftTransport>,
    /// The highest feature level that this binary supports.
    pub feature_level: u32,
    pub rebalance: RebalanceOptions,
    /// Whether the node accepts connections from other nodes. A node without seeds does not.
    pub has_peer_port: bool,
    pub peer_tls: Option<PeerTls>,
    pub(crate) stop: watch::Sender<bool>,
    pub(crate) tasks: tokio::sync::Mutex<JoinSet<()>>,
}

impl Node {
    /// Returns the gateway, which executes client requests.
    pub fn gateway(&self) -> &Arc<Gateway> {
        &self.gateway
    }

    /// Waits until the shards of a new or converted cluster accept commands.
    pub async fn wait_for_shards(&self) {
        if self.unconverted_shard().is_none() {
            return;
        }
        while self.unconverted_shard().is_some() {
            tokio::time::sleep(SHARD_LEVEL_POLL_INTERVAL).await;
        }
        if self.members.record.feature_level < FEATURE_LEVEL_MIN {
            tracing::info!("all shards have reached the required feature level");
        }
    }

    /// Returns a shard that does not accept commands yet. The replicas of a node in standby do not
    /// advance, so such a node leaves it to the leaders to reject early commands.
    pub(crate) fn unconverted_shard(&self) -> Option<GroupId> {
        let shard = self.gateway.groups.shards.unconverted()?;
        (!self.gateway.disks.standby.is_on()).then(|| shard.group_id())
    }

    /// Returns the cluster's authentication state according to the local replica.
    pub fn access(&self) -> AccessState {
        let access = self.gateway.access_now();
        // The read fails if this node does not have the key to decrypt the authentication record.
        // That record only exists once access keys have been created, so we report that
        // authentication is enabled.
        access.map_or(AccessState::Closed, |access| access.state)
    }

    /// Waits until another member reports that this node has been removed from the cluster. The
    /// cluster ignores the node from then on.
    pub async fn removed(&self) -> Removal {
        self.members.view.wait_until_removed().await;
        if self.members.view.has_reached_any_peer() {
            Removal::WhileRunning
        } else {
            Removal::WhileOffline
        }
    }

    /// Waits until the node should give up its damaged state store, and returns the damage. The other
    /// members can then rebuild the node, and none of them needs its data.
    pub async fn must_rebuild(&self) -> String {
        let mut rebuild = self.gateway.damage.rebuild.subscribe();
        let reason = rebuild.wait_for(Option::is_some).await;
        reason.ok().and_then(|it| it.clone()).unwrap_or_default()
    }

    /// Returns `true` if this node has seen all of its shards move to other members.
    pub fn is_drained(&self) -> bool {
        let members = &self.members;
        members.membership.get().is_drained(members.node_id())
    }

    /// Waits until this node has fully replaced the member `lost`. At that point the old
    /// member is no longer a voter in any Raft group.
    pub async fn replaced(&self, lost: NodeId) {
        let mut membership = self.members.membership.clone();
        let node = self.members.node_id();
        loop {
            let now = membership.get();
            if now.is_removed(lost) && now.active().any(|active| active == node) {
                return;
            }
            membership.changed().await;
        }
    }

    /// Completes all waiting long polls and transfers leadership of every group to another member.
    /// The node continues to serve requests.
    ///
    /// Call this before [`shutdown`](Self::shutdown).
    pub async fn transfer_leadership(&self) {
        let gateway = &self.gateway;
        gateway.dispatch.draining.send_replace(true);
        transfer_all_leaderships(
            &gateway.groups.meta,
            &gateway.groups.shards,
            &gateway.cluster.view,
            Successors::Any,
        )
        .await;
    }

    /// Settles the open receives. Then stops the background tasks, the shards, and finally the
    /// metadata group.
    ///
    /// Acknowledged writes are durable even if this method is never called.
    pub async fn shutdown(&self) {
        self.gateway.groups.shards.settle_receives().await;
        // Sending fails only if there are no receivers, in which case all tasks have already
        // stopped.
        let _ = self.stop.send(true);
        let mut tasks = self.tasks.lock().await;
        while tasks.join_next().await.is_some() {}
        let groups = &self.gateway.groups;
        for replica in groups.shards.replicas() {
            replica.stop().await;
        }
        groups.meta.group.shutdown().await;
    }
}

impl fmt::Debug for NodeParts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeParts").finish_non_exhaustive()
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node")
            .field("cluster", &self.gateway.cluster.id)
            .finish_non_exhaustive()
    }
}
