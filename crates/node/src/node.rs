//! A running node.

use std::fmt;
use std::sync::Arc;

use futures::stream::BoxStream;
use squorum_cluster::{ClusterPeers, Disk};
use squorum_consensus::{RaftGroup, RaftTransport};
use squorum_identities::AccessState;
use squorum_identities::Identities;
use squorum_log::Log;
use squorum_meta::MemberState;
use squorum_peer::{BoxedIo, Dialer, PeerTls};
use squorum_store::{StateStore, Store};
use squorum_types::{Clock, Entropy, NodeId};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::health::Health;
use crate::operations::Gateway;
use crate::options::RebalanceOptions;
use crate::restore_fence::RestoreFence;
use crate::workers::{SYNC_SLOW, transfer_all_leaderships};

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
    pub peer_tls: Option<PeerTls>,
    pub(crate) stop: watch::Sender<bool>,
    pub(crate) tasks: tokio::sync::Mutex<JoinSet<()>>,
}

impl Node {
    /// Returns the gateway, which executes client requests.
    pub fn gateway(&self) -> &Arc<Gateway> {
        &self.gateway
    }

    /// Returns whether the node is ready to serve reads and writes and, if it is not, the reason.
    pub fn health(&self) -> Health {
        let Node {
            members,
            gateway,
            log,
            ..
        } = self;
        let log = log.health();
        if let Some(error) = log.failure {
            return Health::not_ready(error.to_string());
        }
        if log.sync_in_progress.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready("the disk is not responding".to_owned());
        }
        if log.out_of_space_for.is_some_and(|time| time > SYNC_SLOW) {
            return Health::not_ready(
                "the disk is full and the write-ahead log is waiting for space".to_owned(),
            );
        }
        // The node remains ready if the state store runs out of disk space, because changes that
        // cannot be flushed are kept in memory. Load balancers must keep sending consumers to this
        // node in that situation.
        let failure = gateway.groups.store.failure();
        if let Some(error) = failure.filter(|it| !it.is_no_space()) {
            return Health::not_ready(format!("could not write to the state store: {error}"));
        }
        if *gateway.dispatch.draining.borrow() {
            return Health::not_ready("the node is shutting down".to_owned());
        }
        let membership = members.membership.get();
        let own = membership.member(members.node_id());
        if own.is_some_and(|member| member.state == MemberState::Leaving) {
            return Health::not_ready("the node is leaving the cluster".to_owned());
        }
        if let Some(conflict) = members.seeds.conflict() {
            return Health::not_ready(conflict);
        }
        if members.view.is_cut_off() {
            let rejection = members.incarnations.admissions.rejection();
            let reason = rejection
                .unwrap_or_else(|| "this node cannot reach a majority of the cluster".to_owned());
            return Health::not_ready(reason);
        }
        if gateway.groups.meta.fence.is_closed() {
            return Health::not_ready(RestoreFence::REASON.to_owned());
        }
        if let Some(reason) = gateway.encryptor.master_key_problem() {
            return Health::not_ready(reason);
        }
        if !has_usable_leader(&gateway.groups.meta.group) {
            return Health::no_leader("the metadata group");
        }
        // If a shard without a leader affects only its own partitions, sending clients to another
        // node would not help them.
        if membership.policy().isolates_shard_failures {
            return Health::READY;
        }
        let mut shards = gateway.groups.shards.replicas().into_iter();
        match shards.find(|shard| !has_usable_leader(&shard.group)) {
            Some(shard) => Health::no_leader(shard.group.id()),
            None => Health::READY,
        }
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
        )
        .await;
    }

    /// Stops the background tasks, then the shards, and finally the metadata group.
    ///
    /// Acknowledged writes are durable even if this method is never called.
    pub async fn shutdown(&self) {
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

/// Returns `true` if the group has a leader. If this node is the leader, it only counts once it is
/// ready to serve requests.
fn has_usable_leader(group: &RaftGroup) -> bool {
    let leadership = group.leadership();
    let leader = leadership.leader;
    leader.is_some_and(|leader| leader != group.node() || leadership.ready_to_serve)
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
