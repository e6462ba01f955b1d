use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_cluster::ClusterRecord;
use squorum_consensus::ApplyOn;
use squorum_encryption::MasterKeyRing;
use squorum_functions::PushSettings;
use squorum_meta::ReplicationFactor;
use squorum_meta::command::ChangeRecords;
use squorum_peer::{Incarnation, PeerTls};
use squorum_queue::Limits;
use squorum_types::{FEATURE_LEVEL, NodeId, TimeLimits};

use crate::encryption::KmsOptions;
use crate::quotas::QuotaOptions;

/// The number of shard replicas per node that a growing cluster maintains by adding shards.
const REPLICAS_PER_NODE: usize = 8;

/// The configuration of a node.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    pub node: NodeId,
    /// The human-readable name of the node, or an empty string if it has none.
    pub name: String,
    /// The failure domain that the node runs in, or an empty string if it has none.
    pub zone: String,
    /// The directory for temporary files. It must be on the same file system as the state store.
    pub scratch: PathBuf,
    /// The directory that contains the write-ahead log and the state store. If this is `None`, the
    /// ballast file and standby are disabled.
    pub data_directory: Option<PathBuf>,
    /// The advertised addresses of the nodes that bootstrap the cluster together, including this
    /// node. If the list is empty, the node bootstraps a single-node cluster.
    pub seeds: Vec<String>,
    /// The address at which other nodes can reach this node, in the form `host:port`.
    pub advertise: String,
    /// Maximum number of connections from other nodes.
    pub peer_connections_max: usize,
    /// The previous ID of this node, if it has lost acknowledged data and is rejoining the cluster
    /// under a new ID. The node asks the cluster to let it replace the member that has the previous
    /// ID.
    pub replaces: Option<NodeId>,
    /// Identifies this run of the process, so that other members can distinguish the node from one
    /// that was started on a copy of its data directory. The value is derived from a counter in the
    /// data directory, and is `None` if no counter is available.
    pub incarnation: Option<Incarnation>,
    /// Whether the state store found a body file missing when it was opened. The node then scrubs at
    /// once.
    pub lacks_bodies: bool,
    /// Number of shards to create if this node bootstraps a cluster. The number cannot be changed
    /// afterwards.
    pub shard_count: u16,
    /// The replication factor to set if this node bootstraps a cluster. It has no effect on an
    /// existing cluster.
    pub replication_factor: Option<ReplicationFactor>,
    /// The highest feature level that this node advertises. Simulations lower it to model older
    /// versions.
    pub feature_level: u32,
    /// Number of CPU cores per node, which is used to choose the partition count of new queues.
    pub cores: u16,
    /// The time limits to set if this node bootstraps a cluster. They cannot be changed afterwards.
    pub time_limits: TimeLimits,
    pub apply_on: ApplyOn,
    pub limits: Limits,
    pub quotas: QuotaOptions,
    pub checkpoint: CheckpointOptions,
    pub rebalance: RebalanceOptions,
    /// Maximum rate at which this node sends snapshots, across all groups.
    pub snapshot_bytes_per_second_max: Option<u64>,
    /// Maximum total size of pending sends, across all shards. Sends that would exceed this limit
    /// are rejected.
    pub send_bytes_max: usize,
    /// Maximum number of concurrent receives across all shards, including waiting long polls.
    /// Further receives are rejected.
    pub receives_max: usize,
    /// Whether to skip the 60-second wait before a deleted queue's name can be reused or a queue
    /// can be purged again. This only affects the requests that this node handles.
    pub immediate_recreate_and_purge: bool,
    /// The root access keys to install if this node bootstraps a cluster, so that authentication is
    /// enabled from the first request. If this is `None`, the cluster starts with authentication
    /// disabled.
    pub bootstrap_keys: Option<BootstrapKeys>,
    /// The master keys for encryption at rest. If this is `None`, the node does not encrypt data
    /// and cannot decrypt data that other nodes have encrypted.
    pub master_keys: Option<Arc<MasterKeyRing>>,
    /// The KMS that wraps the master key, as an alternative to a key file. It also provides the
    /// keys that queues select with `KmsMasterKeyId`.
    pub kms: Option<KmsOptions>,
    /// The TLS configuration for incoming and outgoing connections between nodes. If this is
    /// `None`, the connections are not encrypted.
    pub peer_tls: Option<PeerTls>,
    /// The functions and URLs that mappings and subscriptions may call.
    pub push: Arc<PushSettings>,
}

/// The root access keys of a new cluster. All seeds must be configured with the same keys.
#[derive(Clone, Debug)]
pub struct BootstrapKeys {
    pub change: ChangeRecords,
    /// The SHA-256 digest of the keys. Seeds compare digests to verify that their keys match.
    pub digest: [u8; 32],
}

/// Settings for checkpoints, which flush the state store and purge the write-ahead log.
#[derive(Clone, Copy, Debug)]
pub struct CheckpointOptions {
    /// A checkpoint is triggered once this many bytes have been written to the log.
    pub log_bytes: u64,
    /// Maximum time between checkpoints. No checkpoint is taken if nothing has been written.
    pub interval: Duration,
    /// Amount of log to retain after a checkpoint, across all groups.
    ///
    /// A member that was briefly offline catches up from the retained log. A member that is further
    /// behind receives a snapshot.
    pub log_bytes_kept: u64,
}

impl CheckpointOptions {
    /// Returns the amount of log that each group retains.
    ///
    /// We take the number of groups from the cluster record rather than from this node's
    /// configuration. The number was fixed when the cluster was bootstrapped, so the configuration
    /// may not match it. A node may store only some of the groups, and their number changes while
    /// it runs, so we use the number that an average node has.
    pub fn retained_bytes_per_group(&self, record: &ClusterRecord) -> u64 {
        let shards = usize::from(record.placement.shard_count());
        let replicas = shards * record.placement.factor().get();
        let average = replicas.div_ceil(record.members.len().max(1));
        let per_node = average.max(REPLICAS_PER_NODE).min(shards);
        self.log_bytes_kept / (per_node as u64 + 1)
    }
}

/// The delays after which the leader of the metadata group changes the placement.
#[derive(Clone, Copy, Debug)]
pub struct RebalanceOptions {
    /// Time without a response after which a member's replicas are rebuilt on other nodes.
    pub replace_after: Duration,
    /// Time for which a standard queue must be busy before it gets more active partitions.
    pub widen_after: Duration,
    /// Time for which a standard queue must be calm before it gets fewer active partitions.
    pub narrow_after: Duration,
    /// Overrides the number of replicas per node up to which shards are added. Simulations lower
    /// it, because their cost grows with the number of shards.
    pub replicas_per_node: Option<usize>,
}

impl Default for RebalanceOptions {
    fn default() -> RebalanceOptions {
        RebalanceOptions {
            replace_after: Duration::from_secs(15 * 60),
            widen_after: Duration::from_secs(10),
            narrow_after: Duration::from_secs(5 * 60),
            replicas_per_node: None,
        }
    }
}

impl NodeOptions {
    pub fn new(node: NodeId, scratch: PathBuf) -> NodeOptions {
        NodeOptions {
            node,
            name: String::new(),
            zone: String::new(),
            scratch,
            data_directory: None,
            seeds: Vec::new(),
            advertise: String::new(),
            peer_connections_max: squorum_peer::CONNECTIONS_MAX,
            replaces: None,
            incarnation: None,
            lacks_bodies: false,
            shard_count: 8,
            replication_factor: None,
            feature_level: FEATURE_LEVEL,
            cores: 64,
            time_limits: TimeLimits::DEFAULT,
            apply_on: ApplyOn::OwnThread,
            limits: Limits::default(),
            quotas: QuotaOptions::default(),
            checkpoint: CheckpointOptions {
                log_bytes: 128 << 20,
                interval: Duration::from_secs(60),
                log_bytes_kept: 256 << 20,
            },
            rebalance: RebalanceOptions::default(),
            snapshot_bytes_per_second_max: None,
            send_bytes_max: 64 << 20,
            receives_max: 16 * 1024,
            immediate_recreate_and_purge: false,
            bootstrap_keys: None,
            master_keys: None,
            kms: None,
            peer_tls: None,
            push: Arc::default(),
        }
    }

    /// Returns the digest of the bootstrap keys, or an empty value if none are configured.
    pub fn root_keys_digest(&self) -> Bytes {
        let keys = self.bootstrap_keys.as_ref();
        keys.map_or_else(Bytes::new, |keys| Bytes::copy_from_slice(&keys.digest))
    }
}

#[cfg(test)]
mod tests {
    use squorum_meta::{ClusterId, Member, Placement};

    use super::*;
    use squorum_cluster::Stage;

    #[test]
    fn retained_log_is_divided_among_the_actual_groups() {
        let node = NodeId(1);
        let record = ClusterRecord {
            limits: TimeLimits::DEFAULT,
            cluster_id: ClusterId([1; 16]),
            members: vec![Member::active(node, String::new())],
            shard_count: 64,
            bootstrap_node: node,
            stage: Stage::Started,
            membership_version: 0,
            feature_level: 1,
            placement: Placement::everywhere(None, &[node].into(), 64),
        };
        let options = NodeOptions::new(node, PathBuf::new());
        assert_ne!(options.shard_count, record.shard_count);
        let by_group = options.checkpoint.retained_bytes_per_group(&record);
        assert_eq!(by_group, options.checkpoint.log_bytes_kept / 65);
    }
}
