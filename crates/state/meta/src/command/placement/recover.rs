//! Restarts shards that have lost their majority.

use std::collections::BTreeSet;

use squorum_proto::{MalformedError, decode_shard, meta as proto};
use squorum_types::{GroupId, NodeId, ShardId};

use super::PlacementRejection;
use super::groups::{check_nodes, group_at, placement};
use crate::ClusterMembership;
use crate::placement::{decode_nodes, encode_nodes};

/// Maximum number of recoveries of one shard. It keeps log indexes below 2^53, which is the largest
/// integer that every JSON parser can represent.
const RECOVERIES_MAX: u32 = 500;

/// Removes the lost members, and restarts each listed shard on a single node.
///
/// The members are removed at once instead of being drained. If they came back, they would still be
/// a majority of a shard's old configuration, and could continue its old history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoverShards {
    pub lost: BTreeSet<NodeId>,
    pub restarts: Vec<ShardRestart>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShardRestart {
    pub shard: ShardId,
    /// The version of the shard's placement that the recovery was planned for.
    pub version: u64,
    /// The node that becomes the shard's only voter.
    pub node: NodeId,
}

impl RecoverShards {
    pub(super) fn change(
        self,
        membership: &mut ClusterMembership,
    ) -> Result<(), PlacementRejection> {
        for node in &self.lost {
            if membership.member(*node).is_some() {
                membership.remove(*node);
            }
        }
        if self.restarts.is_empty() || membership.active().next().is_none() {
            return Err(PlacementRejection::Invalid("list of lost nodes"));
        }
        for restart in &self.restarts {
            restart.change(membership)?;
        }
        for group in &mut placement(membership)?.groups {
            let remaining = [&group.target, &group.replicas].map(|nodes| nodes - &self.lost);
            let target = remaining.into_iter().find(|nodes| !nodes.is_empty());
            group.move_to(target.ok_or(PlacementRejection::Outdated)?, group.leader);
        }
        Ok(())
    }

    pub(super) fn decode(recover: &proto::RecoverShards) -> Result<RecoverShards, MalformedError> {
        let restarts = recover.restarts.iter().map(|it| {
            Ok(ShardRestart {
                shard: decode_shard(it.shard)?,
                version: it.version,
                node: NodeId(it.node),
            })
        });
        Ok(RecoverShards {
            lost: decode_nodes(&recover.lost),
            restarts: restarts.collect::<Result<_, MalformedError>>()?,
        })
    }
}

impl ShardRestart {
    fn change(self, membership: &mut ClusterMembership) -> Result<(), PlacementRejection> {
        let only = BTreeSet::from([self.node]);
        check_nodes(membership, &only)?;
        let group = group_at(membership, GroupId::for_shard(self.shard), self.version)?;
        if group.recoveries >= RECOVERIES_MAX {
            return Err(PlacementRejection::Invalid("number of recoveries"));
        }
        group.recoveries += 1;
        group.move_to(only, Some(self.node));
        group.version = self.version + 1;
        group.settle(group.restart_position().1);
        group.restart_node = Some(self.node);
        Ok(())
    }
}

impl From<&RecoverShards> for proto::RecoverShards {
    fn from(recover: &RecoverShards) -> Self {
        let restarts = recover.restarts.iter().map(|it| proto::ShardRestart {
            shard: it.shard.0.into(),
            version: it.version,
            node: it.node.0,
        });
        proto::RecoverShards {
            lost: encode_nodes(&recover.lost),
            restarts: restarts.collect(),
        }
    }
}
