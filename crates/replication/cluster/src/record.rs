//! The cluster record, a node-local row in the state store that identifies the node's cluster.
//!
//! 1. Node-local rows use the key prefix `u32::MAX`. No group has that ID, so snapshots neither
//!    contain nor replace these rows.
//! 2. The record is written and flushed before it is reported to any other node, because the store
//!    has no write-ahead log of its own. Moves of replicas are an exception. They are frequent, and
//!    the node learns them again from the metadata group after a crash.
//! 3. The cluster ID in a record never changes, and its stage never decreases.

use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use squorum_meta::{ClusterId, ClusterMembership, Member, Placement};
use squorum_proto::{MalformedError, cluster as proto};
use squorum_store::{Store, StoreError, View, WriteBatch};
use squorum_types::{NodeId, TimeLimits};

const FORMAT: u8 = 1;
const OWN_ROWS: u32 = u32::MAX;
const RECORD: u8 = 1;
/// Identifies the row that stores each peer's incarnation and the log entries that the peer has
/// acknowledged.
pub(super) const NOTES: u8 = 2;

/// The progress of cluster bootstrap, as known to this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Some members may not have the record yet, so no member runs any Raft group.
    Bootstrapping,
    /// Every member has stored the record.
    Bootstrapped,
    /// The write-ahead log of this node contains the [initial groups](Placement::initial_groups).
    Started,
}

impl std::fmt::Display for Stage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Stage::Bootstrapping => "bootstrapping",
            Stage::Bootstrapped => "bootstrapped",
            Stage::Started => "started",
        })
    }
}

/// The identity and members of the cluster that a node belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterRecord {
    pub cluster_id: ClusterId,
    /// The most recent member list that this node has seen, ordered by ID.
    pub members: Vec<Member>,
    /// The membership version of `members`. Version 0 is the initial membership.
    pub membership_version: u64,
    /// The placement as of `membership_version`.
    pub placement: Placement,
    /// The number of shards that the cluster was bootstrapped with.
    pub shard_count: u16,
    /// The member that generated the cluster ID.
    pub bootstrap_node: NodeId,
    pub stage: Stage,
    /// The initial feature level of the cluster, which all initial members support.
    pub feature_level: u32,
    pub limits: TimeLimits,
}

impl ClusterRecord {
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.members.iter().find(|member| member.node == node)
    }

    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.members.iter().map(|member| member.node)
    }

    pub fn membership(&self) -> ClusterMembership {
        ClusterMembership {
            version: self.membership_version,
            members: self.members.clone(),
            removed: Vec::new(),
            placement: self.placement.clone(),
        }
    }

    #[must_use]
    pub fn with_membership(&self, membership: &ClusterMembership) -> ClusterRecord {
        ClusterRecord {
            members: membership.members.clone(),
            membership_version: membership.version,
            placement: membership.placement.clone(),
            ..self.clone()
        }
    }

    /// Returns `true` if this record differs from `previous` only in the placement of the groups.
    pub(super) fn only_moves_replicas(&self, previous: &ClusterRecord) -> bool {
        self.placement.replication_factor == previous.placement.replication_factor
            && (&self.members, self.stage) == (&previous.members, previous.stage)
            // A node whose record has version 0 takes part in bootstrapping the metadata group.
            && previous.membership_version > 0
    }

    #[must_use]
    pub fn at(&self, stage: Stage) -> ClusterRecord {
        let record = self.clone();
        ClusterRecord { stage, ..record }
    }
}

/// Reads the cluster record. Returns `None` if the node has never been in a cluster.
pub fn read_record<V: View>(store: &V) -> Result<Option<ClusterRecord>, StoreError> {
    let corrupt = |reason: &dyn std::fmt::Display| {
        StoreError::Corruption(format!("invalid cluster record: {reason}"))
    };
    let Some(value) = store.get(&own_row(RECORD))? else {
        return Ok(None);
    };
    match value.first() {
        Some(&FORMAT) => {}
        Some(format) => return Err(corrupt(&format!("unknown format version {format}"))),
        None => return Err(corrupt(&"the value is empty")),
    }
    let record = proto::ClusterRecord::decode(value.slice(1..)).map_err(|error| corrupt(&error))?;
    let record = ClusterRecord::try_from(record).map_err(|error| corrupt(&error))?;
    Ok(Some(record))
}

/// Writes the cluster record and blocks until the store has flushed it to disk.
pub fn write_record<S: Store>(store: &S, record: &ClusterRecord) -> Result<(), StoreError> {
    write_record_lazily(store, record)?;
    store.flush()
}

/// Writes the cluster record, which becomes durable at the next flush.
pub(super) fn write_record_lazily<S: Store>(
    store: &S,
    record: &ClusterRecord,
) -> Result<(), StoreError> {
    let record = proto::ClusterRecord::from(record);
    let mut value = BytesMut::with_capacity(1 + record.encoded_len());
    value.put_u8(FORMAT);
    value.put_slice(&record.encode_to_vec());
    let mut batch = WriteBatch::new();
    batch.put(own_row(RECORD), value.freeze());
    store.commit(batch)
}

/// Returns the key of a node-local row.
pub(super) fn own_row(row: u8) -> Bytes {
    let mut key = BytesMut::with_capacity(5);
    key.put_u32(OWN_ROWS);
    key.put_u8(row);
    key.freeze()
}

impl From<&ClusterRecord> for proto::ClusterRecord {
    fn from(record: &ClusterRecord) -> Self {
        let stage = match record.stage {
            Stage::Bootstrapping => proto::BootstrapStage::Bootstrapping,
            Stage::Bootstrapped => proto::BootstrapStage::Bootstrapped,
            Stage::Started => proto::BootstrapStage::Started,
        };
        proto::ClusterRecord {
            cluster_id: Bytes::copy_from_slice(&record.cluster_id.0),
            members: record.members.iter().map(Into::into).collect(),
            shard_count: record.shard_count.into(),
            bootstrap_node: record.bootstrap_node.0,
            stage: stage.into(),
            membership_version: record.membership_version,
            placement: record.placement.encode(),
            max_round_trip_ms: record.limits.encode(),
            feature_level: match record.feature_level {
                // Omit the field for level 1, to match the encoding of version 0.1.0, which does
                // not have this field.
                1 => 0,
                level => level,
            },
        }
    }
}

impl TryFrom<proto::ClusterRecord> for ClusterRecord {
    type Error = MalformedError;

    fn try_from(record: proto::ClusterRecord) -> Result<Self, MalformedError> {
        let stage = match record.stage() {
            proto::BootstrapStage::Bootstrapping => Stage::Bootstrapping,
            proto::BootstrapStage::Bootstrapped => Stage::Bootstrapped,
            proto::BootstrapStage::Started => Stage::Started,
            proto::BootstrapStage::Unspecified => return Err(MalformedError("bootstrap stage")),
        };
        let id = record.cluster_id.as_ref().try_into();
        let shard_count = u16::try_from(record.shard_count)
            .ok()
            .filter(|count| *count > 0);
        let shard_count = shard_count.ok_or(MalformedError("shard count"))?;
        let members = record.members.iter().map(Member::try_from);
        let members: Vec<_> = members.collect::<Result<_, _>>()?;
        if members.is_empty() || !members.is_sorted_by(|a, b| a.node < b.node) {
            return Err(MalformedError("members"));
        }
        let placement =
            Placement::decode(record.placement.as_ref())?.or_derived(&members, shard_count);
        Ok(ClusterRecord {
            cluster_id: id
                .map(ClusterId)
                .map_err(|_| MalformedError("cluster ID"))?,
            members,
            shard_count,
            bootstrap_node: NodeId(record.bootstrap_node),
            stage,
            membership_version: record.membership_version,
            placement,
            feature_level: record.feature_level.max(1),
            limits: TimeLimits::decode(record.max_round_trip_ms)
                .ok_or(MalformedError("round trip"))?,
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_store::memory::MemoryStore;

    use super::*;

    fn record() -> ClusterRecord {
        let member = |node, address: &str| Member::active(NodeId(node), address.to_owned());
        ClusterRecord {
            limits: Default::default(),
            cluster_id: ClusterId([7; 16]),
            members: vec![member(1, "a:9326"), member(2, "b:9326")],
            shard_count: 8,
            bootstrap_node: NodeId(1),
            stage: Stage::Bootstrapping,
            membership_version: 0,
            feature_level: 1,
            placement: crate::testing::derived(1..=2, 8),
        }
    }

    #[test]
    fn a_record_survives_a_crash_once_it_is_written() {
        let store = MemoryStore::new();
        assert_eq!(read_record(&store).unwrap(), None);
        write_record(&store, &record()).unwrap();
        let store = store.crash(1);
        assert_eq!(read_record(&store).unwrap(), Some(record()));
    }

    /// Pins the on-disk encoding. Any change to the encoding requires a new format version.
    #[test]
    fn golden() {
        let store = MemoryStore::new();
        write_record(&store, &record()).unwrap();
        let value = store.get(&[0xff, 0xff, 0xff, 0xff, 1]).unwrap().unwrap();
        let mut expected = vec![1, 0x0a, 16];
        expected.extend([7; 16]);
        for (node, letter) in [(1, b'a'), (2, b'b')] {
            expected.extend([0x12, 10, 0x08, node, 0x12, 6, letter]);
            expected.extend(b":9326");
        }
        expected.extend([0x18, 8, 0x20, 1, 0x28, 1]);
        assert_eq!(value, expected);
    }

    #[test]
    fn an_invalid_record_is_reported_as_corruption() {
        for value in [&b""[..], &[2], &[1, 0xff], &[1]] {
            let store = MemoryStore::new();
            let mut batch = WriteBatch::new();
            batch.put(own_row(RECORD), Bytes::copy_from_slice(value));
            store.commit(batch).unwrap();
            let error = read_record(&store).unwrap_err();
            assert!(matches!(error, StoreError::Corruption(_)), "{error}");
        }
    }
}
