use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_cluster::ClusterRecord;
use squorum_consensus::{ApplyOn, Timings};
use squorum_encryption::MasterKeyRing;
use squorum_meta::command::ChangeIdentities;
use squorum_peer::{Encryption, Incarnation};
use squorum_queue::Limits;
use squorum_types::{FEATURE_LEVEL, NodeId};

use crate::encryption::KmsOptions;
use crate::quotas::QuotaOptions;

/// Settings of a node.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    pub node: NodeId,
    /// What people call it; empty: nothing.
    pub name: String,
    /// Directory on the store's file system for files under construction.
    pub scratch: PathBuf,
    /// The directory that holds the log and the state. Without one there is neither ballast nor standby.
    pub data_directory: Option<PathBuf>,
    /// The nodes that found a cluster together, as they advertise themselves, this one among them.
    /// Without any, the node founds a cluster of one.
    pub seeds: Vec<String>,
    /// Where the other nodes reach this one: `host:port`.
    pub advertise: String,
    /// Maximum number of connections from other nodes.
    pub peer_connections_max: usize,
    /// The member that this node was before it lost what it had promised to keep: its place is
    /// asked for.
    pub replaces: Option<NodeId>,
    /// Which start of the node this is, as its data directory counts them. By this the others tell the node
    /// from a copy of it. Absent: it cannot be counted.
    pub start: Option<Incarnation>,
    /// Number of shards of a cluster that this node founds. A cluster keeps its number.
    pub shard_count: u16,
    /// What this node's program knows, as it tells the others: simulations have older ones among them.
    pub feature_level: u32,
    /// Cores of each node: by them new queues are cut into partitions.
    pub cores: u16,
    /// All nodes of a cluster must have the same.
    pub timings: Timings,
    pub apply_on: ApplyOn,
    pub limits: Limits,
    pub quotas: QuotaOptions,
    pub checkpoint: CheckpointOptions,
    /// Speed limit of the snapshots that this node sends, all groups together.
    pub snapshot_bytes_per_second: u64,
    /// Bytes of messages on their way to the log, over all shards. Sends beyond are refused.
    pub send_bytes_max: usize,
    /// Receives on their way or waiting, over all shards. More are refused.
    pub receives_max: usize,
    /// Whether a deleted queue's name can be used again, and a queue be purged again, at once
    /// instead of after 60 s, as far as clients ask this node for it.
    pub immediate_recreate_and_purge: bool,
    /// Who may use a cluster that this node founds, from its first request on; `None`: anybody.
    pub bootstrap_keys: Option<BootstrapKeys>,
    /// By these everything is sealed that is stored; `None`: nothing is, and what others have sealed cannot be
    /// opened here.
    pub master_keys: Option<Arc<MasterKeyRing>>,
    /// Who keeps the master key, if not a file, and the keys that queues name.
    pub kms: Option<KmsOptions>,
    /// How connections between nodes are encrypted, which dial and accept by it; `None`: not at all.
    pub peer_tls: Option<Encryption>,
}

/// Root access keys of a cluster that is to be founded. All seeds need the same.
#[derive(Clone, Debug)]
pub struct BootstrapKeys {
    pub change: ChangeIdentities,
    /// SHA-256 of the keys: what seeds compare.
    pub digest: [u8; 32],
}

/// When the state is flushed and the log purged.
#[derive(Clone, Copy, Debug)]
pub struct CheckpointOptions {
    /// After so many bytes of log ...
    pub log_bytes: u64,
    /// ... or so much time, if anything was written.
    pub interval: Duration,
    /// Log of all groups together that stays behind a checkpoint, for members that were away for a
    /// while. One that was away for longer is sent a snapshot.
    pub log_bytes_kept: u64,
}

impl CheckpointOptions {
    /// Each group's share of what is kept. How many there are was settled when the cluster was founded,
    /// whatever this node would found.
    pub(crate) fn log_bytes_kept_by_group(&self, record: &ClusterRecord) -> u64 {
        self.log_bytes_kept / record.groups().count() as u64
    }
}

impl NodeOptions {
    pub fn new(node: NodeId, scratch: PathBuf) -> NodeOptions {
        NodeOptions {
            node,
            name: String::new(),
            scratch,
            data_directory: None,
            seeds: Vec::new(),
            advertise: String::new(),
            peer_connections_max: squorum_peer::CONNECTIONS_MAX,
            replaces: None,
            start: None,
            shard_count: 8,
            feature_level: FEATURE_LEVEL,
            cores: 64,
            timings: Timings::default(),
            apply_on: ApplyOn::OwnThread,
            limits: Limits::default(),
            quotas: QuotaOptions::default(),
            checkpoint: CheckpointOptions {
                log_bytes: 128 << 20,
                interval: Duration::from_secs(60),
                log_bytes_kept: 256 << 20,
            },
            snapshot_bytes_per_second: 16 << 20,
            send_bytes_max: 64 << 20,
            receives_max: 16 * 1024,
            immediate_recreate_and_purge: false,
            bootstrap_keys: None,
            master_keys: None,
            kms: None,
            peer_tls: None,
        }
    }

    /// Empty: a cluster that this node founds has no keys.
    pub(crate) fn root_keys_digest(&self) -> Bytes {
        let keys = self.bootstrap_keys.as_ref();
        keys.map_or_else(Bytes::new, |keys| Bytes::copy_from_slice(&keys.digest))
    }
}

#[cfg(test)]
mod tests {
    use squorum_meta::{ClusterId, Member};

    use super::*;
    use squorum_cluster::Stage;

    #[test]
    fn what_is_kept_is_shared_by_the_groups_that_the_cluster_has() {
        let node = NodeId(1);
        let record = ClusterRecord {
            cluster_id: ClusterId([1; 16]),
            members: vec![Member::active(node, String::new())],
            shard_count: 64,
            bootstrap_node: node,
            stage: Stage::Started,
            membership_version: 0,
            feature_level: 1,
        };
        let options = NodeOptions::new(node, PathBuf::new());
        assert_ne!(options.shard_count, record.shard_count);
        let by_group = options.checkpoint.log_bytes_kept_by_group(&record);
        assert_eq!(by_group, options.checkpoint.log_bytes_kept / 65);
    }
}
