use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_identities::ObservedDenials;
use squorum_meta::Cluster;
use squorum_types::Entropy;
use tokio::sync::watch;

use super::capacity::Capacity;
use super::cluster_keys::ClusterKeyCache;
use super::receive::ReadinessTrust;
use super::send::DiskRoom;
use crate::metrics::NodeMetrics;
use crate::operations::encryption::Encryptor;
use crate::proposals::{LeaderClient, MetaHandle, ShardHandle, WorkDriver};
use crate::quotas::AccountQuotas;
use crate::traffic::Traffic;

/// What a node does for the clients that happen to talk to it, whoever leads: the
/// [`QueueService`](squorum_types::service::QueueService) over meta and shards.
pub struct Gateway<S> {
    pub(crate) cluster: Cluster,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
    pub(crate) meta: MetaHandle<S>,
    pub(crate) shards: Arc<[ShardHandle]>,
    /// For what only a leader on another node can do.
    pub(crate) leaders: LeaderClient,
    pub(crate) work: WorkDriver<S>,
    pub(crate) store: S,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) metrics: Arc<NodeMetrics>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) denials: Arc<ObservedDenials>,
    pub(crate) encryptor: Encryptor,
    pub(crate) cluster_keys: ClusterKeyCache,
    pub(crate) disks: DiskRoom<S>,
    pub(crate) readiness_trust: ReadinessTrust,
    pub(crate) capacity: Capacity,
    pub(crate) quotas: Arc<AccountQuotas>,
    pub(crate) immediate_recreate_and_purge: bool,
    /// Of this node, and of the others as far as it knows.
    pub(crate) cores: u16,
    /// Counts on, so that partitions take turns.
    pub(crate) turn: AtomicU64,
    /// True once the node is about to end: polls do not wait any more.
    pub(crate) draining: watch::Sender<bool>,
}

impl<S> fmt::Debug for Gateway<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gateway")
            .field("cluster", &self.cluster.id)
            .finish_non_exhaustive()
    }
}
