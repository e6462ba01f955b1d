//! A running node.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::stream::BoxStream;
use squorum_cluster::tasks::Tasks;
use squorum_cluster::{ClusterPeers, ClusterView, Disk, MembershipWatch};
use squorum_consensus::RaftTransport;
use squorum_identities::{AccessState, Identities};
use squorum_log::Log;
use squorum_node::operations::Gateway;
use squorum_node::options::RebalanceOptions;
use squorum_node::replicas::GroupParts;
use squorum_node::{CheckpointOptions, Departure, Management, Subsystems};
use squorum_peer::{BoxedIo, Dialer, PeerTls};
use squorum_store::StateStore;
use squorum_types::{Clock, Entropy, FEATURE_LEVEL_MIN, GroupId, NodeId};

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

/// A running node. It dereferences to its [`Subsystems`].
///
/// Its background tasks keep it alive until [`shutdown`](Self::shutdown) is called or the runtime is
/// dropped.
pub struct Node {
    pub members: ClusterPeers,
    pub tasks: Tasks,
    /// The highest feature level that this binary supports.
    pub feature_level: u32,
    pub rebalance: RebalanceOptions,
    /// Whether the node accepts connections from other nodes. A node without seeds does not.
    pub has_peer_port: bool,
    pub peer_tls: Option<PeerTls>,
    pub(crate) subsystems: Arc<Subsystems>,
    pub(crate) gateway: Arc<Gateway>,
    pub(crate) parts: GroupParts,
    pub(crate) checkpoint_options: CheckpointOptions,
    pub(crate) management: Arc<dyn Management>,
    pub(crate) on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

/// Gives the components that are created early access to the node once it has started.
#[derive(Clone, Default)]
pub(crate) struct StartedNode(Arc<OnceLock<Weak<Node>>>);

impl StartedNode {
    pub(crate) fn set(&self, node: &Arc<Node>) {
        self.0.get_or_init(|| Arc::downgrade(node));
    }

    pub(crate) fn get(&self) -> Option<Arc<Node>> {
        self.0.get()?.upgrade()
    }
}

impl Deref for Node {
    type Target = Subsystems;

    fn deref(&self) -> &Subsystems {
        &self.subsystems
    }
}

impl Node {
    /// Returns the gateway, which executes client requests.
    pub fn gateway(&self) -> &Arc<Gateway> {
        &self.gateway
    }

    pub fn transport(&self) -> &Arc<RaftTransport> {
        &self.parts.transport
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
        let shard = self.shards.unconverted()?;
        (!self.disks.standby.is_on()).then(|| shard.group_id())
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
    pub async fn removed(&self) -> Departure {
        departure(&self.view, &self.membership).await
    }

    /// Waits until the node should give up its damaged state store, and returns the damage. The other
    /// members can then rebuild the node, and none of them needs its data.
    pub async fn must_rebuild(&self) -> String {
        let mut rebuild = self.damage.rebuild.subscribe();
        let reason = rebuild.wait_for(Option::is_some).await;
        reason.ok().and_then(|it| it.clone()).unwrap_or_default()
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

    /// Settles the open receives. Then stops the background tasks, the shards, and finally the
    /// metadata group.
    ///
    /// Acknowledged writes are durable even if this method is never called.
    pub async fn shutdown(&self) {
        self.shards.settle_receives().await;
        self.tasks.stop().await;
        for replica in self.shards.replicas() {
            replica.stop().await;
        }
        self.meta.group.shutdown().await;
    }
}

/// Waits until another member reports that this node has been removed from the cluster.
pub(crate) async fn departure(view: &ClusterView, membership: &MembershipWatch) -> Departure {
    view.wait_until_removed().await;
    Departure {
        was_running: view.has_reached_any_peer(),
        is_drained: membership.get().is_drained(view.node()),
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
            .field("cluster", &self.cluster_id)
            .finish_non_exhaustive()
    }
}
