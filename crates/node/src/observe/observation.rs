//! A node at one moment, in plain values. How it is shown is for others to say.

use std::time::Duration;

use squorum_consensus::SnapshotCounts;
use squorum_log::Space;
use squorum_meta::QueueKey;
use squorum_queue::Discards;
use squorum_types::NodeId;
use squorum_types::measure::DurationCounts;

use crate::metrics::{AdmissionObservation, CommandCounts};
use crate::operations::QueueMessages;
use crate::traffic::QueueCounters;

/// All that a node tells of itself. Counters begin with the process.
#[derive(Clone, Debug)]
pub struct Observation {
    pub node: NodeId,
    /// What people call it; empty: nothing.
    pub name: String,
    /// Feature level of the cluster.
    pub feature_level: u32,
    pub members: MemberCounts,
    /// Meta first, then the shards in order.
    pub groups: Vec<GroupObservation>,
    pub log: LogObservation,
    pub snapshots: SnapshotCounts,
    /// How long each took.
    pub checkpoints: DurationCounts,
    pub commands: CommandCounts,
    pub admission: AdmissionObservation,
    pub messages: MessageTotals,
    pub discards: Discards,
    pub encryption: EncryptionObservation,
    pub queues: QueuesByName,
}

#[derive(Clone, Debug, Default)]
pub struct EncryptionObservation {
    /// The node has keys, but the cluster does not encrypt yet.
    pub is_pending: bool,
    pub is_kms_failing: bool,
    /// The ARNs of queues, each with its number of messages that this node cannot decrypt.
    pub unreadable: Vec<(String, u64)>,
}

/// What deserves a name of its own, so that an observation is bounded however many queues there are.
#[derive(Clone, Debug, Default)]
pub struct QueuesByName {
    /// What clients did through this node.
    pub counters: QueueCounters,
    /// Queues with counters of their own, those with the most messages and those with the oldest ones; in
    /// order.
    pub queues: Vec<NamedQueue>,
}

#[derive(Clone, Debug)]
pub struct NamedQueue {
    pub key: QueueKey,
    /// In partitions that this node leads.
    pub messages: QueueMessages,
    /// Other queues send it their dead letters.
    pub takes_dead_letters: bool,
}

/// How many nodes the cluster has and this one hears.
#[derive(Clone, Copy, Debug, Default)]
pub struct MemberCounts {
    pub all: usize,
    pub alive: usize,
    /// This node has heard no majority for too long to serve.
    pub cut_off: bool,
}

/// A group as this node's replica sees it.
#[derive(Clone, Debug)]
pub struct GroupObservation {
    pub name: String,
    pub has_leader: bool,
    pub leads: bool,
    pub term: u64,
    pub applied_index: u64,
    pub last_log_index: u64,
    /// Times that this node heard of another leader than before.
    pub leader_changes: u64,
    /// Of the other replicas, if this node leads.
    pub replicas: Vec<ReplicaLag>,
}

/// What a replica has yet to be sent, or to acknowledge.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaLag {
    pub node: NodeId,
    pub entries: u64,
}

#[derive(Clone, Debug, Default)]
pub struct LogObservation {
    /// Room in the file system that it lies in, if that says so.
    pub space: Option<Space>,
    /// What messages may still take of it.
    pub usable_bytes: u64,
    /// Other files have filled the disk, and the node has stopped replicating shards.
    pub is_standby: bool,
    /// Held by segments that are not freed yet.
    pub disk_bytes: u64,
    pub segments: u64,
    pub written_bytes: u64,
    pub records: u64,
    pub syncs: u64,
    pub queued_bytes: u64,
    pub tail_bytes: u64,
    /// For how long the write and sync in progress have been running.
    pub sync_in_progress: Duration,
    /// How long each batch took to write and sync.
    pub sync_times: DurationCounts,
}

/// Of the partitions that this node leads, so that the sum over all nodes is the cluster's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageTotals {
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Messages on their way to other shards; until they arrive they are in no queue.
    pub in_transfer: u64,
    /// Partitions with messages.
    pub partitions: u64,
    /// Age of the oldest message that is not deleted, as far as it is known. After a start, a partition
    /// is known once an entry has touched it.
    pub oldest_age: Duration,
    /// Tenants of standard queues that wait behind others for being noisy, once for each partition.
    pub noisy_tenants: u64,
}
