use bytes::Bytes;
use squorum_meta::ReplicationFactor;
use squorum_meta::command::ZONE_BYTES_MAX;
use squorum_proto::{MalformedError, cluster as proto};
use squorum_types::{NodeId, TimeLimits};

use crate::{ClusterRecord, Seeds};

const NAME_BYTES_MAX: usize = 63;

/// The information that a node shares with any caller so that nodes can form a cluster. It consists
/// of the node's identity, its bootstrap settings and its cluster record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Introduction {
    pub node: NodeId,
    /// The node's advertised address. If `None`, peers use the address at which they reached the
    /// node.
    pub address: Option<String>,
    pub seeds: Seeds,
    /// Number of shards that this node would create in a new cluster.
    pub shard_count: u16,
    /// The replication factor that this node would set in a new cluster.
    pub replication_factor: ReplicationFactor,
    /// The time limits that this node would set in a new cluster.
    pub limits: TimeLimits,
    /// The node's zone, or an empty string if it has none.
    pub zone: String,
    /// The node's name, or an empty string if it has none.
    pub name: String,
    pub feature_level: u32,
    /// The cluster record on the node's disk, or `None` if the node has never been in a cluster.
    pub record: Option<ClusterRecord>,
    /// The node's previous ID, if it used to be a member and has lost its data.
    pub replaces: Option<NodeId>,
    /// A digest of the root access keys that this node would install in a new cluster. Empty if no
    /// root keys are configured.
    pub root_keys_digest: Bytes,
}

impl From<&Introduction> for proto::Introduction {
    fn from(introduction: &Introduction) -> Self {
        proto::Introduction {
            node: introduction.node.0,
            address: introduction.address.clone().unwrap_or_default(),
            seeds: introduction.seeds.addresses().to_vec(),
            shard_count: introduction.shard_count.into(),
            replication_factor: introduction.replication_factor as u32,
            max_round_trip_ms: introduction.limits.encode(),
            zone: introduction.zone.clone(),
            name: introduction.name.clone(),
            feature_level: introduction.feature_level,
            record: introduction.record.as_ref().map(Into::into),
            replaces: introduction.replaces.map(|node| node.0),
            root_keys_digest: introduction.root_keys_digest.clone(),
        }
    }
}

impl TryFrom<proto::Introduction> for Introduction {
    type Error = MalformedError;

    fn try_from(introduction: proto::Introduction) -> Result<Self, MalformedError> {
        let shard_count = u16::try_from(introduction.shard_count);
        let record = introduction.record.map(ClusterRecord::try_from);
        if introduction.zone.len() > ZONE_BYTES_MAX {
            return Err(MalformedError("zone"));
        }
        if introduction.name.len() > NAME_BYTES_MAX {
            return Err(MalformedError("name"));
        }
        Ok(Introduction {
            replication_factor: ReplicationFactor::decode(introduction.replication_factor)?
                .unwrap_or(ReplicationFactor::default_for(introduction.seeds.len())),
            limits: TimeLimits::decode(introduction.max_round_trip_ms)
                .ok_or(MalformedError("round trip"))?,
            zone: introduction.zone,
            name: introduction.name,
            node: NodeId(introduction.node),
            address: Some(introduction.address).filter(|address| !address.is_empty()),
            seeds: Seeds::new(introduction.seeds),
            shard_count: shard_count.map_err(|_| MalformedError("shard count"))?,
            feature_level: introduction.feature_level,
            record: record.transpose()?,
            replaces: introduction.replaces.map(NodeId),
            root_keys_digest: introduction.root_keys_digest,
        })
    }
}
