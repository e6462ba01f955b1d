//! The state that all client operations share.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_identities::ObservedDenials;
use squorum_meta::ClusterId;
use squorum_store::StateStore;
use squorum_types::Entropy;
use tokio::sync::watch;

use super::limits::Limits;
use super::push::PushState;
use super::receive::{ReadinessTrust, Turns};
use crate::backup::HeldSnapshots;
use crate::cluster_keys::ClusterKeys;
use crate::disk_admission::DiskAdmission;
use crate::encryption::Encryptor;
use crate::metrics::NodeMetrics;
use crate::monitor::Monitor;
use crate::proposals::{LeaderClient, MetaHandle, WorkDriver};
use crate::quotas::AccountQuotas;
use crate::records::RecordStore;
use crate::shards::Shards;
use crate::traffic::Traffic;

/// Executes the requests of the clients that are connected to this node.
///
/// The gateway implements [`QueueService`](squorum_types::service::QueueService) on top of the
/// metadata group and the shards. It can serve any request, regardless of which nodes are leaders.
pub struct Gateway {
    pub(crate) cluster: ClusterContext,
    pub(crate) groups: LocalGroups,
    pub(crate) records: Arc<RecordStore>,
    pub(crate) encryptor: Encryptor,
    pub(crate) cluster_keys: Arc<ClusterKeys>,
    pub(crate) disks: Arc<DiskAdmission>,
    pub(crate) quotas: Arc<AccountQuotas>,
    pub(crate) limits: Limits,
    pub(crate) dispatch: Dispatch,
    pub(crate) activity: Activity,
    pub(crate) monitor: Monitor,
    pub(crate) push: PushState,
    pub(crate) snapshots: Arc<HeldSnapshots>,
    pub(crate) entropy: Arc<dyn Entropy>,
}

/// Information about the cluster that this node belongs to, along with an RPC client for reaching
/// the other members.
pub(crate) struct ClusterContext {
    pub(crate) id: ClusterId,
    pub(crate) shard_count: u16,
    /// Number of CPU cores of this node. The other nodes are assumed to have the same number.
    pub(crate) cores: u16,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
    /// The RPC client for requests that another node must serve, usually because it is the leader.
    pub(crate) leaders: LeaderClient,
}

/// This node's replicas of the Raft groups, and the state store that they share.
pub(crate) struct LocalGroups {
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
    /// Propagates changes to a queue from the metadata group to the shards.
    pub(crate) work: WorkDriver,
    pub(crate) store: StateStore,
}

/// State that the gateway uses to spread requests across partitions and to manage long polls.
#[derive(Default)]
pub(crate) struct Dispatch {
    /// A round-robin counter that spreads sends over partitions that are equally suitable.
    pub(super) rotation: AtomicU64,
    pub(super) turns: Turns,
    /// Has an additional reference for each queue that this node is creating.
    pub(super) creations: Arc<()>,
    pub(super) readiness_trust: ReadinessTrust,
    /// Whether the node is about to shut down. Long polls then return instead of waiting.
    pub(crate) draining: watch::Sender<bool>,
}

/// Statistics about the requests that this node has handled.
pub(crate) struct Activity {
    pub(crate) metrics: Arc<NodeMetrics>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) denials: Arc<ObservedDenials>,
}

impl fmt::Debug for Gateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gateway")
            .field("cluster", &self.cluster.id)
            .finish_non_exhaustive()
    }
}
