//! Changes the placement of groups on nodes, and of partitions on shards.

mod codec;
mod groups;
mod partitions;
mod recover;

use std::collections::{BTreeMap, BTreeSet};

use squorum_store::{StoreError, View};
use squorum_types::{Feature, GroupId, NodeId, QueueId, ShardId};

pub(super) use self::partitions::are_open;
pub use self::recover::{RecoverShards, ShardRestart};
use super::bootstrap::put_cluster;
use crate::command::context::Context;
use crate::{Cluster, MemberState, MetaRejection, Outcome, ReplicationFactor};

/// Maximum length of the name of a zone.
pub const ZONE_BYTES_MAX: usize = 63;

/// A change to the placement. A change that was computed from an outdated state is rejected, so
/// every change is safe to repeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlacementChange {
    /// Sets the replication factor. The first such change stores the placement.
    SetReplicationFactor(ReplicationFactor),
    SetPaused(bool),
    /// Stores the zones of members. An empty name means that the member has no zone.
    SetZones(BTreeMap<NodeId, String>),
    /// Adds one shard for each set of initial voters. `first` is the ID of the first new shard.
    AddShards {
        first: ShardId,
        initial_voters: Vec<BTreeSet<NodeId>>,
    },
    /// Allows queues and topics to use a shard that has reached `Feature::Placement`.
    OpenShard(ShardId),
    /// Sets the target and the preferred leader of some groups. Either all moves start or none.
    Move(Vec<GroupMove>),
    /// Reports that a group's configuration at log index `index` is the target of `version`.
    Settle {
        group: GroupId,
        version: u64,
        index: u64,
    },
    SetPartitions(SetPartitions),
    Recover(RecoverShards),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMove {
    pub group: GroupId,
    /// The version of the group's placement that the move was computed from.
    pub version: u64,
    pub target: BTreeSet<NodeId>,
    pub leader: Option<NodeId>,
}

/// Adds partitions to a standard queue, and sets how many of its partitions receive new messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetPartitions {
    pub queue: QueueId,
    /// The number of partitions that the queue must have before the change.
    pub known_count: u16,
    /// The shards of the new partitions.
    pub added: Vec<ShardId>,
    pub active_count: u16,
}

/// The reason that a [`PlacementChange`] had no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlacementRejection {
    #[error("the cluster has not stored its replication factor yet")]
    NoReplicationFactor,
    #[error("node {0} is still joining or leaving the cluster; try again when it has finished")]
    MembershipChanging(NodeId),
    #[error("node {0} is not a member of the cluster, or has not joined yet")]
    NoSuchMember(NodeId),
    #[error("node {0} is about to stop; try again when it has restarted")]
    StopPermit(NodeId),
    #[error("{0} does not exist")]
    NoSuchGroup(GroupId),
    #[error("the placement has changed since the request was made")]
    Outdated,
    #[error("the request has an invalid {0}")]
    Invalid(&'static str),
}

impl PlacementChange {
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<Outcome, StoreError> {
        if !cluster.feature_level.has(Feature::Placement) {
            let rejection = MetaRejection::Malformed("command for the feature level");
            return Ok(Outcome::Rejected(rejection));
        }
        let before = context.membership()?;
        if let PlacementChange::SetPartitions(set) = self {
            let result = set.apply(context, cluster, &before)?;
            return Ok(result.map_or_else(Outcome::PlacementRejected, |()| Outcome::Done));
        }
        if matches!(self, PlacementChange::SetReplicationFactor(_))
            && !before.placement.is_stored()
            && !cluster.feature_level.has(Feature::FactorDuringChanges)
            && let Some(member) = (before.members.iter()).find(|it| it.state != MemberState::Active)
        {
            let rejection = PlacementRejection::MembershipChanging(member.node);
            return Ok(Outcome::PlacementRejected(rejection));
        }
        let mut membership = before.clone();
        let is_recovery = matches!(self, PlacementChange::Recover(_));
        if let Err(rejection) = self.change(&mut membership, cluster.shard_count) {
            return Ok(Outcome::PlacementRejected(rejection));
        }
        let count = membership.placement.shard_count();
        if count > cluster.total_shard_count() {
            let mut cluster = cluster.clone();
            cluster.added_shard_count = count - cluster.shard_count;
            put_cluster(context, cluster);
        }
        if membership != before {
            context.put_membership(membership);
        }
        if is_recovery {
            super::controls::start_epochs(context, cluster)?;
        }
        Ok(Outcome::Done)
    }
}
