//! The state that all client operations share, and the traits that the gateway implements by
//! delegating to it.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_consensus::ApplyOn;
use squorum_identities::{Access, Credential, CredentialError, Identities, ObservedDenials};
use squorum_log::Log;
use squorum_meta::ClusterId;
use squorum_proto::gateway::StalledMove;
use squorum_records::{Change, ChangeError, RecordError, RecordKey, Records};
use squorum_store::StateStore;
use squorum_types::{Entropy, QueueId, TimeLimits, Timestamp};
use tokio::sync::watch;
use tokio::time::Instant;

use super::limits::Limits;
use super::push::PushState;
use super::receive::{ReadinessTrust, Turns};
use crate::cluster_keys::ClusterKeys;
use crate::damage::Damage;
use crate::disk_admission::DiskAdmission;
use crate::encryption::Encryptor;
use crate::metrics::NodeMetrics;
use crate::proposals::{LeaderClient, MetaHandle};
use crate::quotas::{AccountQuotas, QuotaObservation};
use crate::records::RecordStore;
use crate::shards::{Shards, WorkDriver};
use crate::traffic::Traffic;

/// Executes the requests of the clients that are connected to this node.
///
/// The gateway implements [`QueueService`](squorum_types::service::QueueService) on top of the
/// metadata group and the shards. It can serve any request, regardless of which nodes are leaders.
pub struct Gateway {
    pub cluster: ClusterContext,
    pub groups: LocalGroups,
    pub records: Arc<RecordStore>,
    pub encryptor: Encryptor,
    pub cluster_keys: Arc<ClusterKeys>,
    pub disks: Arc<DiskAdmission>,
    pub damage: Arc<Damage>,
    pub quotas: Arc<AccountQuotas>,
    pub limits: Limits,
    pub dispatch: Dispatch,
    pub activity: Activity,
    pub(crate) push: PushState,
    pub entropy: Arc<dyn Entropy>,
}

/// Information about the cluster that this node belongs to, along with an RPC client for reaching
/// the other members.
pub struct ClusterContext {
    pub id: ClusterId,
    pub shard_count: u16,
    /// Number of CPU cores of this node. The other nodes are assumed to have the same number.
    pub(crate) cores: u16,
    pub membership: MembershipWatch,
    pub view: ClusterView,
    /// The RPC client for requests that another node must serve, usually because it is the leader.
    pub leaders: LeaderClient,
}

/// This node's replicas of the Raft groups, and the state store and log that they share.
pub struct LocalGroups {
    pub meta: MetaHandle,
    pub shards: Shards,
    /// Propagates changes to a queue from the metadata group to the shards.
    pub work: WorkDriver,
    pub store: StateStore,
    pub(crate) log: Log,
    /// The thread on which blocking reads of the store run.
    pub apply_on: ApplyOn,
}

/// State that the gateway uses to spread requests across partitions and to manage long polls.
#[derive(Default)]
pub struct Dispatch {
    /// A round-robin counter that spreads sends over partitions that are equally suitable.
    pub(super) rotation: AtomicU64,
    pub(super) turns: Turns,
    /// Has an additional reference for each queue that this node is creating.
    pub(super) creations: Arc<()>,
    pub(super) readiness_trust: ReadinessTrust,
    /// Whether the node is about to shut down. Long polls then return instead of waiting.
    pub draining: watch::Sender<bool>,
}

/// Statistics about the requests that this node has handled.
pub struct Activity {
    pub metrics: Arc<NodeMetrics>,
    pub traffic: Arc<Traffic>,
    pub denials: Arc<ObservedDenials>,
    /// The stalled task of each dead-letter queue, while this node runs the move tasks.
    pub stalled_moves: Mutex<BTreeMap<QueueId, StalledMove>>,
}

impl fmt::Debug for Gateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gateway")
            .field("cluster", &self.cluster.id)
            .finish_non_exhaustive()
    }
}

#[async_trait]
impl Records for Gateway {
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError> {
        self.records.read(key)
    }

    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError> {
        self.records.scan(prefix, after, count_max)
    }

    async fn commit(&self, change: Change) -> Result<(), ChangeError> {
        self.records.commit(change).await
    }

    fn feature_level(&self) -> u32 {
        self.records.feature_level()
    }

    fn now(&self) -> Timestamp {
        self.records.now()
    }

    fn entropy(&self) -> &dyn Entropy {
        self.records.entropy()
    }
}

#[async_trait]
impl Identities for Gateway {
    async fn access(&self) -> Result<Access, RecordError> {
        self.records.access().await
    }

    fn access_now(&self) -> Result<Access, RecordError> {
        self.records.access_now()
    }

    fn has_master_key(&self) -> bool {
        self.records.has_master_key()
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        self.records.credential(access_key_id, token)
    }
}

impl Gateway {
    pub fn time_limits(&self) -> TimeLimits {
        self.cluster.view.limits()
    }

    /// Returns the time at which a request that starts now fails.
    pub fn request_deadline(&self) -> Instant {
        Instant::now() + self.time_limits().request()
    }

    /// Returns the quota metrics of this node.
    pub fn observe_quotas(&self) -> QuotaObservation {
        self.quotas.observe(&self.groups.store)
    }

    /// Returns the table in which this node records the requests that it would deny if
    /// authentication were enabled.
    pub fn local_denials(&self) -> &Arc<ObservedDenials> {
        &self.activity.denials
    }
}
