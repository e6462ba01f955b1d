//! A snapshot of a node's metrics as plain values. Formatting is left to the caller.

use std::time::Duration;

use squorum_cluster::Fitness;
use squorum_consensus::SnapshotCounts;
use squorum_log::Space;
use squorum_meta::QueueKey;
use squorum_queue::Discards;
use squorum_types::NodeId;
use squorum_types::measure::DurationCounts;

use super::PushObservation;
use crate::monitor::QueueMessages;
use squorum_node::traffic::QueueCounters;
use squorum_node::{AdmissionObservation, CommandCounts};

/// A snapshot of all metrics of a node. Counters start at zero when the process starts.
#[derive(Clone, Debug)]
pub struct Observation {
    pub node: NodeId,
    /// The human-readable name of the node, or an empty string if it has none.
    pub name: String,
    /// The current feature level of the cluster.
    pub feature_level: u32,
    pub members: MemberCounts,
    pub fitness: Fitness,
    pub max_round_trip: std::time::Duration,
    /// The wire time to each other member.
    pub wires: Vec<(NodeId, std::time::Duration)>,
    pub pacing: Vec<(squorum_types::ShardId, squorum_node::shards::Pacing)>,
    /// The metadata group, followed by the shards in order.
    pub groups: Vec<GroupObservation>,
    pub log: LogObservation,
    pub snapshots: SnapshotCounts,
    /// A histogram of checkpoint durations.
    pub checkpoints: DurationCounts,
    pub commands: CommandCounts,
    pub admission: AdmissionObservation,
    pub messages: MessageTotals,
    pub discards: Discards,
    pub encryption: EncryptionObservation,
    pub scrub: squorum_proto::cluster::ScrubReport,
    pub queues: QueuesByName,
    pub push: PushObservation,
}

#[derive(Clone, Debug, Default)]
pub struct EncryptionObservation {
    /// Whether this node is configured for encryption at rest but the cluster has not enabled it
    /// yet.
    pub is_pending: bool,
    pub is_kms_failing: bool,
    /// The number of messages that this node cannot decrypt, for each affected queue ARN.
    pub unreadable: Vec<(String, u64)>,
}

/// Per-queue metrics. Only a limited number of queues are reported individually, so the size of an
/// observation does not depend on the number of queues.
#[derive(Clone, Debug, Default)]
pub struct QueuesByName {
    /// Message counters for the requests that this node has handled.
    pub counters: QueueCounters,
    /// The queues that are reported individually, sorted by key. These are the queues that have
    /// their own counters, the largest queues, and the queues with the oldest messages.
    pub queues: Vec<NamedQueue>,
}

#[derive(Clone, Debug)]
pub struct NamedQueue {
    pub key: QueueKey,
    /// Message counts for the queue, including only the partitions that this node counts.
    pub messages: QueueMessages,
    /// Whether this queue is the dead-letter queue of another queue.
    pub is_dead_letter_queue: bool,
}

/// Counts the cluster's active members, and how many of them this node considers alive.
#[derive(Clone, Copy, Debug, Default)]
pub struct MemberCounts {
    pub all: usize,
    pub alive: usize,
    /// Whether this node is rejecting requests because it has been unable to reach a majority for
    /// too long.
    pub cut_off: bool,
}

/// The state of a Raft group according to the local replica.
#[derive(Clone, Debug)]
pub struct GroupObservation {
    pub name: String,
    pub has_leader: bool,
    pub is_leader: bool,
    pub is_stalled: bool,
    pub term: u64,
    pub applied_index: u64,
    pub last_log_index: u64,
    /// Number of leader changes that this node has observed.
    pub leader_changes: u64,
    /// The lag of each of the other replicas. The list is empty unless this node is the leader.
    pub replicas: Vec<ReplicaLag>,
}

/// The number of log entries that a replica has not acknowledged yet.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaLag {
    pub node: NodeId,
    pub entries: u64,
}

#[derive(Clone, Debug, Default)]
pub struct LogObservation {
    /// The free and total space of the file system that contains the log, if the file system
    /// reports them.
    pub space: Option<Space>,
    /// Disk space available for new messages.
    pub usable_bytes: u64,
    /// Whether the node has stopped replicating shards because unrelated files have filled the
    /// disk.
    pub is_standby: bool,
    /// Disk space used by the log segments that have not been freed yet.
    pub disk_bytes: u64,
    pub segments: u64,
    pub written_bytes: u64,
    pub records: u64,
    pub syncs: u64,
    pub queued_bytes: u64,
    pub tail_bytes: u64,
    /// How long the current write and sync have been running.
    pub sync_in_progress: Duration,
    /// A histogram of the time taken to write and sync each batch.
    pub sync_times: DurationCounts,
}

/// Message counts for the partitions that this node leads. Summing them over all nodes gives the
/// totals for the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageTotals {
    /// The messages of all queues together. After a restart, a partition does not contribute to the
    /// age of the oldest message until a log entry has been applied to it.
    pub queued: QueueMessages,
    /// Number of messages that are being transferred to other shards. They are not counted in any
    /// queue until they arrive.
    pub in_transfer: u64,
    /// Number of partitions that contain messages.
    pub partitions: u64,
    /// Number of tenants in standard queues that are considered noisy, meaning that their messages
    /// are delivered after those of other tenants. A tenant is counted once per partition.
    pub noisy_tenants: u64,
}
