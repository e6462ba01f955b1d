//! How a node is, in its own words.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use squorum_log::LogId;
use squorum_proto::cluster as proto;
use squorum_types::{Clock, GroupId, GroupMembership, NodeId, Timestamp};

use super::disk::DiskSpace;
use super::starts::RejectedPeer;

/// Digests that a report carries of one group, at most.
const FIXED_DIGESTS_MAX: usize = 16;

#[derive(Clone, Debug, PartialEq)]
pub struct NodeReport {
    pub node: NodeId,
    /// What people call it; empty: nothing.
    pub name: String,
    /// Where the node wants to be reached, if that is not wherever it was found.
    pub address: Option<String>,
    /// Version of the program.
    pub version: String,
    pub wall_clock: Timestamp,
    /// In the order of their ids.
    pub groups: Vec<GroupReport>,
    pub disk: Option<DiskSpace>,
    /// Bytes of the disk that messages may still take, as the node itself works it out.
    pub usable_bytes: Option<u64>,
    /// Its log knows every group.
    pub has_started: bool,
    /// The highest that its program has.
    pub feature_level: u32,
    /// Feature level of meta, as the node would find it after a crash; 0: not known.
    pub stored_feature_level: u32,
    /// Members that have answered it lately, itself among them; empty: not known.
    pub hears: BTreeSet<NodeId>,
    /// Why it cannot write its state, if so.
    pub state_failure: Option<String>,
    /// Who says that it is a member and is refused.
    pub rejected: Vec<RejectedPeer>,
    /// Names of the master keys that it has.
    pub master_keys: Vec<String>,
    /// It reaches all other members by TLS.
    pub encrypts: bool,
    pub encryption: proto::EncryptionReport,
    /// `None` if the node cannot measure its data directory, or runs an older version.
    pub space: Option<proto::SpaceReport>,
}

impl NodeReport {
    /// Returns true if the node has stopped replicating shards because other files filled its disk.
    pub fn is_standby(&self) -> bool {
        self.space.is_some_and(|space| space.is_standby)
    }
}

/// A group as one replica sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupReport {
    pub group: GroupId,
    pub leader: Option<NodeId>,
    pub term: u64,
    /// 0: nothing is applied.
    pub applied_index: u64,
    /// Term of the entry at `applied_index`; 0: not known.
    pub applied_term: u64,
    /// 0: the log is empty.
    pub last_log_index: u64,
    pub latest_digest: Option<DigestAt>,
    /// Digests at indexes that are the same at every replica.
    pub fixed_digests: Vec<DigestAt>,
    /// As of the last entry that is applied.
    pub membership: GroupMembership,
}

/// Digest of a group's state after the entry of an index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DigestAt {
    pub index: u64,
    pub digest: u64,
}

/// What a report is made of, where the node knows it. Asked several times a second; must not block.
pub trait ReportSource: Send + Sync + 'static {
    fn groups(&self) -> Vec<GroupReport>;

    /// `None` where it is not known.
    fn disk(&self) -> Option<DiskSpace>;

    /// What messages may still take of the disk; `None` where it is not known.
    fn usable_bytes(&self) -> Option<u64>;

    /// The node's log knows every group.
    fn has_started(&self) -> bool;

    /// 0 where it is not known.
    fn stored_feature_level(&self) -> u32;

    /// Members that have answered lately, the node itself among them; empty where it is not known.
    fn hears(&self) -> BTreeSet<NodeId>;

    /// Why the node cannot write its state, if so.
    fn state_failure(&self) -> Option<String>;

    /// The last entries that a member will have for ever, of the groups that this node leads.
    fn acknowledged_by(&self, member: NodeId) -> Vec<(GroupId, LogId)>;

    /// Who says that it is a member and is refused.
    fn rejected(&self) -> Vec<RejectedPeer>;

    /// Names of the master keys that the node has.
    fn master_keys(&self) -> Vec<String>;

    /// Whether the node reaches all other members by TLS.
    fn encrypts(&self) -> bool;

    /// Returns the state of encryption at rest.
    fn encryption(&self) -> proto::EncryptionReport;

    /// Returns how the node copes with its disk space, if it measures that.
    fn space(&self) -> Option<proto::SpaceReport>;
}

/// Makes this node's report. A cheap handle.
#[derive(Clone)]
pub struct Reporter {
    pub node: NodeId,
    pub name: String,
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
            address: self.address.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            wall_clock: self.clock.now(),
            groups: self.source.groups(),
            disk: self.source.disk(),
            usable_bytes: self.source.usable_bytes(),
            has_started: self.source.has_started(),
            feature_level: self.feature_level,
            stored_feature_level: self.source.stored_feature_level(),
            hears: self.source.hears(),
            state_failure: self.source.state_failure(),
            rejected: self.source.rejected(),
            master_keys: self.source.master_keys(),
            encrypts: self.source.encrypts(),
            encryption: self.source.encryption(),
            space: self.source.space(),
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
            address: report.address.unwrap_or_default(),
            version: report.version,
            wall_clock_ms: report.wall_clock.0,
            groups: report.groups.into_iter().map(Into::into).collect(),
            disk_free_bytes: report.disk.map(|disk| disk.free_bytes),
            disk_total_bytes: report.disk.map(|disk| disk.total_bytes),
            disk_usable_bytes: report.usable_bytes,
            has_started: report.has_started,
            feature_level: report.feature_level,
            stored_feature_level: report.stored_feature_level,
            hears: report.hears.into_iter().map(|node| node.0).collect(),
            state_failure: report.state_failure.unwrap_or_default(),
            rejected: report.rejected.into_iter().map(Into::into).collect(),
            master_keys: report.master_keys,
            encrypts: report.encrypts,
            encryption: Some(report.encryption),
            space: report.space,
        }
    }
}

impl From<proto::NodeReport> for NodeReport {
    fn from(report: proto::NodeReport) -> Self {
        let disk = report.disk_free_bytes.zip(report.disk_total_bytes);
        NodeReport {
            node: NodeId(report.node),
            name: report.name,
            address: Some(report.address).filter(|address| !address.is_empty()),
            version: report.version,
            wall_clock: Timestamp(report.wall_clock_ms),
            groups: report.groups.into_iter().map(Into::into).collect(),
            disk: disk.map(|(free_bytes, total_bytes)| DiskSpace {
                free_bytes,
                total_bytes,
            }),
            usable_bytes: report.disk_usable_bytes,
            has_started: report.has_started,
            // The first release does not say it.
            feature_level: report.feature_level.max(1),
            stored_feature_level: report.stored_feature_level,
            hears: report.hears.into_iter().map(NodeId).collect(),
            state_failure: Some(report.state_failure).filter(|reason| !reason.is_empty()),
            rejected: report.rejected.into_iter().map(Into::into).collect(),
            master_keys: report.master_keys,
            encrypts: report.encrypts,
            encryption: report.encryption.unwrap_or_default(),
            space: report.space,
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
