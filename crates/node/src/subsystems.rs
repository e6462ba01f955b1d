//! The parts of a running node that all of its work builds on.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_consensus::ApplyOn;
use squorum_identities::ObservedDenials;
use squorum_log::Log;
use squorum_meta::{Cluster, ClusterId};
use squorum_proto::gateway::StalledMove;
use squorum_shares::BackgroundPacer;
use squorum_store::StateStore;
use squorum_types::{Entropy, QueueId};

use crate::cluster_keys::ClusterKeys;
use crate::damage::Damage;
use crate::disk_admission::DiskAdmission;
use crate::encryption::Encryptor;
use crate::metrics::NodeMetrics;
use crate::options::NodeOptions;
use crate::proposals::{LeaderClient, MetaHandle};
use crate::quotas::AccountQuotas;
use crate::records::RecordStore;
use crate::replicas::GroupParts;
use crate::shards::{Shards, WorkDriver};
use crate::traffic::Traffic;

/// The subsystems of a node. The node owns them, and shares them with its gateway, its background
/// tasks and its management services.
pub struct Subsystems {
    pub cluster_id: ClusterId,
    /// The number of shards with which the cluster was bootstrapped.
    pub shard_count: u16,
    pub membership: MembershipWatch,
    pub view: ClusterView,
    /// The RPC client for requests that another node must serve, usually because it is the leader.
    pub leaders: LeaderClient,
    pub meta: MetaHandle,
    pub shards: Shards,
    /// Propagates changes to a queue from the metadata group to the shards.
    pub work: WorkDriver,
    pub store: StateStore,
    pub log: Log,
    /// The thread on which blocking reads of the store run.
    pub apply_on: ApplyOn,
    pub records: Arc<RecordStore>,
    pub encryptor: Encryptor,
    pub cluster_keys: ClusterKeys,
    pub disks: Arc<DiskAdmission>,
    pub damage: Arc<Damage>,
    pub quotas: Arc<AccountQuotas>,
    pub pacer: BackgroundPacer,
    pub metrics: Arc<NodeMetrics>,
    pub traffic: Arc<Traffic>,
    /// The requests that this node would deny if authentication were enabled.
    pub denials: Arc<ObservedDenials>,
    /// The stalled task of each dead-letter queue, while this node runs the move tasks.
    pub stalled_moves: Mutex<BTreeMap<QueueId, StalledMove>>,
    pub entropy: Arc<dyn Entropy>,
}

/// The Raft groups of a node that is starting.
pub struct Groups {
    pub meta: MetaHandle,
    pub shards: Shards,
    pub leaders: LeaderClient,
}

impl Subsystems {
    pub fn new(
        options: &NodeOptions,
        parts: &GroupParts,
        groups: Groups,
        cluster: &Cluster,
    ) -> Subsystems {
        let records = Arc::new(RecordStore {
            meta: groups.meta.clone(),
            store: parts.store.clone(),
            membership: parts.membership.watch(),
            view: parts.view.clone(),
            entropy: Arc::clone(&parts.entropy),
            master_key_ring: options.master_keys.clone(),
            quotas: Arc::clone(&parts.quotas),
        });
        let kms_cluster_id = parts.fence.last_finished().kms_cluster_id;
        Subsystems {
            cluster_id: cluster.id,
            shard_count: cluster.shard_count,
            membership: parts.membership.watch(),
            view: parts.view.clone(),
            encryptor: Encryptor::new(
                Arc::clone(&records),
                options.kms.clone(),
                kms_cluster_id.unwrap_or(cluster.id),
            ),
            cluster_keys: ClusterKeys::new(Arc::clone(&records)),
            records,
            disks: Arc::new(DiskAdmission::new(
                parts.store.clone(),
                parts.log.clone(),
                groups.shards.clone(),
                parts.view.clone(),
                parts.membership.watch(),
            )),
            work: WorkDriver::new(groups.meta.clone(), groups.shards.clone()),
            leaders: groups.leaders,
            meta: groups.meta,
            shards: groups.shards,
            apply_on: options.apply_on,
            store: parts.store.clone(),
            log: parts.log.clone(),
            damage: Arc::clone(&parts.damage),
            quotas: Arc::clone(&parts.quotas),
            pacer: parts.pacer.clone(),
            metrics: Arc::clone(&parts.metrics),
            traffic: Arc::default(),
            denials: Arc::default(),
            stalled_moves: Mutex::default(),
            entropy: Arc::clone(&parts.entropy),
        }
    }
}
