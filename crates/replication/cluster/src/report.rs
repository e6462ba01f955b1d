//! The status report that each node sends to its peers in gossip.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use squorum_log::LogId;
use squorum_proto::cluster as proto;
use squorum_proto::push::PushReport;
use squorum_types::{Clock, GroupId, GroupMembership, NodeId, Timestamp};

use super::disk::DiskSpace;
use super::file_system::FileSystemType;
use super::fitness::Fitness;

/// Maximum length of [`GroupReport::fixed_digests`] in a report that is sent or received.
const FIXED_DIGESTS_MAX: usize = 16;

#[derive(Clone, Debug, PartialEq)]
pub struct NodeReport {
    pub node: NodeId,
    /// The node's human-readable name. Empty if the node has no name.
    pub name: String,
    /// The node's zone. Empty if the node has no zone.
    pub zone: String,
    /// The node's advertised address. If `None`, peers use the address at which they reached the
    /// node.
    pub address: Option<String>,
    /// The version of the node's binary.
    pub version: String,
    pub wall_clock: Timestamp,
    /// One report per Raft group, ordered by group ID.
    pub groups: Vec<GroupReport>,
    pub disk: Option<DiskSpace>,
    /// `None` if the node cannot tell.
    pub file_system: Option<FileSystemType>,
    /// The disk space still usable for messages, as calculated by the reporting node.
    pub usable_bytes: Option<u64>,
    /// Whether the node has initialized all of its Raft groups in the write-ahead log.
    pub has_started: bool,
    /// The highest feature level that the node's binary supports.
    pub feature_level: u32,
    /// The feature level that the node has durably stored for the metadata group, or 0 if unknown.
    /// This is the level that the node would recover after a crash.
    pub stored_feature_level: u32,
    /// The members that have recently responded to the node, including the node itself. Empty if
    /// unknown.
    pub reachable_members: BTreeSet<NodeId>,
    /// See [`ClusterView::members_to_watch`](crate::ClusterView::members_to_watch).
    pub members_to_watch: Vec<NodeId>,
    /// `None` if the node has just started.
    pub fitness: Option<Fitness>,
    /// The error that prevents the node from writing to its state store, if any.
    pub state_failure: Option<String>,
    /// The processes that the node has rejected for falsely claiming to be a member.
    pub rejected: Vec<RejectedPeer>,
    /// The names of the master keys available to the node.
    pub master_keys: Vec<String>,
    /// Whether the node uses TLS for its connections to all other members.
    pub uses_peer_tls: bool,
    pub encryption: proto::EncryptionReport,
    /// The backlog and load of the node's replicas.
    pub load: Vec<proto::ShardLoad>,
    /// The node's disk space state. `None` if the node cannot measure its data directory.
    pub space: Option<proto::SpaceReport>,
    /// The sizes of the node's replicas. They are reported only while disk space is low.
    pub shard_sizes: Vec<proto::ShardSize>,
    /// The state of the node's outgoing calls.
    pub push: Option<PushReport>,
    /// `None` while the node is starting.
    pub scrub: Option<proto::ScrubReport>,
    /// `None` while the node is starting.
    pub client_latency: Option<proto::ClientLatency>,
}

/// A process that claimed to be the member `node` and was rejected.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RejectedPeer {
    pub node: NodeId,
    /// The advertised address of the rejected process.
    pub address: String,
    pub reason: String,
    /// Whether the process and other members have committed different entries.
    pub has_history_conflict: bool,
}

impl NodeReport {
    /// Returns `true` if the node can connect to a majority of `voters`, which may include itself.
    pub(crate) fn reaches_majority(&self, voters: &BTreeSet<NodeId>) -> bool {
        let is_reached = |it: &&NodeId| **it == self.node || self.reachable_members.contains(it);
        voters.iter().filter(is_reached).count() > voters.len() / 2
    }

    pub fn group(&self, group: GroupId) -> Option<&GroupReport> {
        self.groups.iter().find(|it| it.group == group)
    }

    /// Returns the running members that the node cannot reach.
    pub fn cut_members(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.fitness.iter().flat_map(|it| &it.cut_members).copied()
    }

    /// Returns `true` if the node has found damage that only a rebuild can repair.
    pub fn has_store_damage(&self) -> bool {
        self.scrub.iter().any(|it| !it.store_damage.is_empty())
    }

    /// Returns `true` if the node has stopped replicating shards because other files filled its
    /// disk.
    pub fn is_standby(&self) -> bool {
        self.space.as_ref().is_some_and(|space| space.is_standby)
    }
}

/// The state of one replica of a Raft group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupReport {
    pub group: GroupId,
    pub leader: Option<NodeId>,
    pub term: u64,
    /// The index of the last applied entry, or 0 if no entry has been applied.
    pub applied_index: u64,
    /// The term of the entry at `applied_index`, or 0 if unknown.
    pub applied_term: u64,
    /// The index of the last log entry, or 0 if the log is empty.
    pub last_log_index: u64,
    pub latest_digest: Option<DigestAt>,
    /// Digests taken at the same log indexes on every replica, so that replicas can be compared.
    pub fixed_digests: Vec<DigestAt>,
    /// The group's membership as of the last applied entry.
    pub membership: GroupMembership,
    /// Whether this replica is the leader, but makes no progress.
    pub is_stalled: bool,
}

/// A digest of a group's state after the entry at `index` was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DigestAt {
    pub index: u64,
    pub digest: u64,
}

/// Supplies the contents of a [`NodeReport`]. The methods are called several times per second and
/// must not block.
pub trait ReportSource: Send + Sync + 'static {
    fn groups(&self) -> Vec<GroupReport>;

    /// Returns the size and free space of the disk, if known.
    fn disk(&self) -> Option<DiskSpace>;

    fn file_system(&self) -> Option<FileSystemType> {
        None
    }

    /// Returns the disk space still usable for messages, if known.
    fn usable_bytes(&self) -> Option<u64>;

    /// Returns `true` if the node has initialized all of its Raft groups in the write-ahead log.
    fn has_started(&self) -> bool;

    /// Returns the feature level that the node would recover after a crash, or 0 if unknown.
    fn stored_feature_level(&self) -> u32;

    /// Returns the members that have recently responded, including this node. The set is empty if
    /// unknown.
    fn reachable_members(&self) -> BTreeSet<NodeId>;

    fn fitness(&self) -> Option<Fitness> {
        None
    }

    /// Returns the members that this node asks the others to poll constantly.
    fn members_to_watch(&self) -> Vec<NodeId> {
        Vec::new()
    }

    /// Returns the error that prevents the node from writing to its state store, if any.
    fn state_failure(&self) -> Option<String>;

    /// For each group that this node leads, returns the last committed entry that `member` has
    /// acknowledged.
    fn acknowledged_by(&self, member: NodeId) -> Vec<(GroupId, LogId)>;

    /// Returns the processes that this node has rejected for falsely claiming to be a member.
    fn rejected(&self) -> Vec<RejectedPeer>;

    /// Returns the names of the master keys available to this node.
    fn master_keys(&self) -> Vec<String>;

    /// Returns `true` if this node uses TLS for its connections to all other members.
    fn uses_peer_tls(&self) -> bool;

    /// Returns the backlog and load of the node's replicas.
    fn load(&self) -> Vec<proto::ShardLoad> {
        Vec::new()
    }

    /// Returns the state of encryption at rest.
    fn encryption(&self) -> proto::EncryptionReport;

    /// Returns the node's disk space state, or `None` if the node does not measure its disk.
    fn space(&self) -> Option<proto::SpaceReport>;

    /// Returns the sizes of the node's replicas if other nodes need them for disk admission control.
    fn shard_sizes(&self) -> Vec<proto::ShardSize> {
        Vec::new()
    }

    /// Returns the state of the node's outgoing calls, if it is known.
    fn push(&self) -> Option<PushReport>;

    fn scrub(&self) -> Option<proto::ScrubReport> {
        None
    }

    fn client_latency(&self) -> Option<proto::ClientLatency> {
        None
    }
}

/// Builds this node's [`NodeReport`]. Cheap to clone.
#[derive(Clone)]
pub struct Reporter {
    pub node: NodeId,
    pub name: String,
    pub zone: String,
    pub address: Option<String>,
    pub feature_level: u32,
    pub clock: Arc<dyn Clock>,
    pub source: Arc<dyn ReportSource>,
}

impl Reporter {
    pub fn report(&self) -> NodeReport {
        NodeReport {
            node: self.node,
            name: self.name.clone(),
            zone: self.zone.clone(),
            address: self.address.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            wall_clock: self.clock.now(),
            groups: self.source.groups(),
            disk: self.source.disk(),
            file_system: self.source.file_system(),
            usable_bytes: self.source.usable_bytes(),
            has_started: self.source.has_started(),
            feature_level: self.feature_level,
            stored_feature_level: self.source.stored_feature_level(),
            reachable_members: self.source.reachable_members(),
            members_to_watch: self.source.members_to_watch(),
            fitness: self.source.fitness(),
            state_failure: self.source.state_failure(),
            rejected: self.source.rejected(),
            master_keys: self.source.master_keys(),
            uses_peer_tls: self.source.uses_peer_tls(),
            encryption: self.source.encryption(),
            load: self.source.load(),
            space: self.source.space(),
            shard_sizes: self.source.shard_sizes(),
            push: self.source.push(),
            scrub: self.source.scrub(),
            client_latency: self.source.client_latency(),
        }
    }
}

impl fmt::Debug for Reporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reporter")
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}

impl From<NodeReport> for proto::NodeReport {
    fn from(report: NodeReport) -> Self {
        proto::NodeReport {
            node: report.node.0,
            name: report.name,
            zone: report.zone,
            address: report.address.unwrap_or_default(),
            version: report.version,
            wall_clock_ms: report.wall_clock.0,
            groups: report.groups.into_iter().map(Into::into).collect(),
            disk_free_bytes: report.disk.map(|disk| disk.free_bytes),
            disk_total_bytes: report.disk.map(|disk| disk.total_bytes),
            disk_usable_bytes: report.usable_bytes,
            file_system_type: report.file_system.map(|it| it.0),
            has_started: report.has_started,
            feature_level: report.feature_level,
            stored_feature_level: report.stored_feature_level,
            reachable_members: report
                .reachable_members
                .into_iter()
                .map(|node| node.0)
                .collect(),
            members_to_watch: report.members_to_watch.iter().map(|it| it.0).collect(),
            fitness: report.fitness.map(Into::into),
            state_failure: report.state_failure.unwrap_or_default(),
            rejected: report.rejected.into_iter().map(Into::into).collect(),
            master_keys: report.master_keys,
            uses_peer_tls: report.uses_peer_tls,
            encryption: Some(report.encryption),
            load: report.load,
            space: report.space,
            shard_sizes: report.shard_sizes,
            push: report.push,
            scrub: report.scrub,
            client_latency: report.client_latency,
        }
    }
}

impl From<proto::NodeReport> for NodeReport {
    fn from(report: proto::NodeReport) -> Self {
        let disk = report.disk_free_bytes.zip(report.disk_total_bytes);
        NodeReport {
            node: NodeId(report.node),
            name: report.name,
            zone: report.zone,
            address: Some(report.address).filter(|address| !address.is_empty()),
            version: report.version,
            wall_clock: Timestamp(report.wall_clock_ms),
            groups: report.groups.into_iter().map(Into::into).collect(),
            disk: disk.map(|(free_bytes, total_bytes)| DiskSpace {
                free_bytes,
                total_bytes,
            }),
            file_system: report.file_system_type.map(FileSystemType),
            usable_bytes: report.disk_usable_bytes,
            has_started: report.has_started,
            // Version 0.1.0 does not report a feature level. It only supports level 1, so use that
            // as the default.
            feature_level: report.feature_level.max(1),
            stored_feature_level: report.stored_feature_level,
            reachable_members: report.reachable_members.into_iter().map(NodeId).collect(),
            members_to_watch: report.members_to_watch.into_iter().map(NodeId).collect(),
            fitness: report.fitness.map(Into::into),
            state_failure: Some(report.state_failure).filter(|reason| !reason.is_empty()),
            rejected: report.rejected.into_iter().map(Into::into).collect(),
            master_keys: report.master_keys,
            uses_peer_tls: report.uses_peer_tls,
            encryption: report.encryption.unwrap_or_default(),
            load: report.load,
            space: report.space,
            shard_sizes: report.shard_sizes,
            push: report.push,
            scrub: report.scrub,
            client_latency: report.client_latency,
        }
    }
}

impl From<GroupReport> for proto::GroupReport {
    fn from(report: GroupReport) -> Self {
        let fixed = report.fixed_digests.into_iter();
        proto::GroupReport {
            group: report.group.0,
            leader: report.leader.map(|leader| leader.0),
            term: report.term,
            applied_index: report.applied_index,
            applied_term: report.applied_term,
            is_stalled: report.is_stalled,
            last_log_index: report.last_log_index,
            latest_digest: report.latest_digest.map(Into::into),
            fixed_digests: fixed.take(FIXED_DIGESTS_MAX).map(Into::into).collect(),
            membership: Some(encode_membership(&report.membership)),
        }
    }
}

impl From<proto::GroupReport> for GroupReport {
    fn from(report: proto::GroupReport) -> Self {
        let fixed = report.fixed_digests.into_iter();
        GroupReport {
            group: GroupId(report.group),
            leader: report.leader.map(NodeId),
            term: report.term,
            applied_index: report.applied_index,
            applied_term: report.applied_term,
            is_stalled: report.is_stalled,
            last_log_index: report.last_log_index,
            latest_digest: report.latest_digest.map(Into::into),
            fixed_digests: fixed.take(FIXED_DIGESTS_MAX).map(Into::into).collect(),
            membership: decode_membership(&report.membership.unwrap_or_default()),
        }
    }
}

fn encode_membership(membership: &GroupMembership) -> proto::Membership {
    let ids = |nodes: &BTreeSet<NodeId>| nodes.iter().map(|node| node.0).collect();
    proto::Membership {
        voters: ids(&membership.voters),
        learners: ids(&membership.learners),
        is_joint: membership.is_joint,
    }
}

fn decode_membership(membership: &proto::Membership) -> GroupMembership {
    let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect();
    GroupMembership {
        voters: nodes(&membership.voters),
        learners: nodes(&membership.learners),
        is_joint: membership.is_joint,
    }
}

impl From<DigestAt> for proto::DigestAt {
    fn from(DigestAt { index, digest }: DigestAt) -> Self {
        proto::DigestAt { index, digest }
    }
}

impl From<proto::DigestAt> for DigestAt {
    fn from(proto::DigestAt { index, digest }: proto::DigestAt) -> Self {
        DigestAt { index, digest }
    }
}

impl From<RejectedPeer> for proto::RejectedNode {
    fn from(rejected: RejectedPeer) -> Self {
        proto::RejectedNode {
            node: rejected.node.0,
            address: rejected.address,
            reason: rejected.reason,
            has_history_conflict: rejected.has_history_conflict,
        }
    }
}

impl From<proto::RejectedNode> for RejectedPeer {
    fn from(rejected: proto::RejectedNode) -> Self {
        RejectedPeer {
            node: NodeId(rejected.node),
            address: rejected.address,
            reason: rejected.reason,
            has_history_conflict: rejected.has_history_conflict,
        }
    }
}
