use std::fmt;

use bytes::Bytes;
use squorum_proto::{MalformedError, meta as proto};
use squorum_types::{NodeId, ReceiptHandleKey, Timestamp};

use crate::FeatureLevel;

/// The cluster's unique ID, generated at random by the node that bootstraps the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterId(pub [u8; 16]);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// Cluster-wide identity and configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    pub id: ClusterId,
    /// The number of shards that the cluster was bootstrapped with, at least 1. It never changes,
    /// because queues and topics that have no stored shard use it to compute theirs.
    pub shard_count: u16,
    /// The number of shards that were added as the cluster grew.
    pub added_shard_count: u16,
    pub receipt_handle_key: ReceiptHandleKey,
    pub bootstrap_node: NodeId,
    pub bootstrapped_at: Timestamp,
    pub settings: ClusterSettings,
    pub feature_level: FeatureLevel,
}

impl Cluster {
    pub fn total_shard_count(&self) -> u16 {
        self.shard_count.saturating_add(self.added_shard_count)
    }
}

/// Cluster-wide settings that an operator can change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterSettings {
    /// Whether the name of a deleted queue can be reused immediately. Disabled by default, because
    /// AWS blocks the name for 60 s.
    pub allows_immediate_name_reuse: bool,
}

impl From<ClusterSettings> for proto::ClusterSettings {
    fn from(settings: ClusterSettings) -> Self {
        proto::ClusterSettings {
            allows_immediate_name_reuse: settings.allows_immediate_name_reuse,
        }
    }
}

impl From<proto::ClusterSettings> for ClusterSettings {
    fn from(settings: proto::ClusterSettings) -> Self {
        ClusterSettings {
            allows_immediate_name_reuse: settings.allows_immediate_name_reuse,
        }
    }
}

impl From<&Cluster> for proto::ClusterRow {
    fn from(cluster: &Cluster) -> Self {
        proto::ClusterRow {
            cluster_id: Bytes::copy_from_slice(&cluster.id.0),
            shard_count: cluster.shard_count.into(),
            added_shard_count: cluster.added_shard_count.into(),
            receipt_handle_key: Bytes::copy_from_slice(&cluster.receipt_handle_key.0),
            bootstrap_node_id: cluster.bootstrap_node.0,
            bootstrapped_at_ms: cluster.bootstrapped_at.0,
            settings: Some(cluster.settings.into()),
            feature_level: Some(cluster.feature_level.into()),
        }
    }
}

impl TryFrom<proto::ClusterRow> for Cluster {
    type Error = MalformedError;

    fn try_from(row: proto::ClusterRow) -> Result<Self, MalformedError> {
        Ok(Cluster {
            id: decode_cluster_id(&row.cluster_id)?,
            shard_count: decode_shard_count(row.shard_count)?,
            added_shard_count: u16::try_from(row.added_shard_count)
                .map_err(|_| MalformedError("shard count"))?,
            receipt_handle_key: decode_receipt_handle_key(&row.receipt_handle_key)?,
            bootstrap_node: NodeId(row.bootstrap_node_id),
            bootstrapped_at: Timestamp(row.bootstrapped_at_ms),
            settings: row.settings.unwrap_or_default().into(),
            feature_level: decode_feature_level(row.feature_level)?,
        })
    }
}

pub(crate) fn decode_cluster_id(bytes: &Bytes) -> Result<ClusterId, MalformedError> {
    let id = bytes.as_ref().try_into();
    id.map(ClusterId).map_err(|_| MalformedError("cluster id"))
}

pub(crate) fn decode_shard_count(count: u32) -> Result<u16, MalformedError> {
    match u16::try_from(count) {
        Ok(count) if count > 0 => Ok(count),
        _ => Err(MalformedError("shard count")),
    }
}

pub(crate) fn decode_receipt_handle_key(bytes: &Bytes) -> Result<ReceiptHandleKey, MalformedError> {
    let key = bytes.as_ref().try_into();
    key.map(ReceiptHandleKey)
        .map_err(|_| MalformedError("receipt handle key"))
}

pub(crate) fn decode_feature_level(
    level: Option<proto::FeatureLevel>,
) -> Result<FeatureLevel, MalformedError> {
    level
        .and_then(FeatureLevel::decode)
        .ok_or(MalformedError("feature level"))
}
