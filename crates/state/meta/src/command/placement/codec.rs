//! Converts placement changes to and from log entries.

use squorum_proto::meta::change_placement::Change;
use squorum_proto::{MalformedError, decode_shard, decode_shards, encode_shards, meta as proto};
use squorum_types::{GroupId, NodeId, QueueId};

use super::{GroupMove, PlacementChange, RecoverShards, SetPartitions, ZONE_BYTES_MAX};
use crate::ReplicationFactor;
use crate::placement::{decode_nodes, encode_nodes};

impl From<&PlacementChange> for proto::ChangePlacement {
    fn from(change: &PlacementChange) -> Self {
        let change = match change {
            PlacementChange::SetReplicationFactor(factor) => {
                Change::ReplicationFactor(*factor as u32)
            }
            PlacementChange::SetPaused(is_paused) => Change::IsPaused(*is_paused),
            PlacementChange::SetZones(zones) => {
                let zones = zones.iter().map(|(node, zone)| proto::MemberName {
                    node: node.0,
                    name: zone.clone(),
                });
                let names = zones.collect();
                Change::Zones(proto::NameMembers { names })
            }
            PlacementChange::AddShards {
                first,
                initial_voters,
            } => {
                let initial_voters = initial_voters.iter().map(encode_nodes);
                Change::AddShards(proto::AddShards {
                    first: first.0.into(),
                    initial_voters: initial_voters.map(|nodes| proto::Nodes { nodes }).collect(),
                })
            }
            PlacementChange::OpenShard(shard) => Change::OpenShard(shard.0.into()),
            PlacementChange::Move(moves) => {
                let moves = moves.iter().map(|it| proto::GroupMove {
                    group: it.group.0,
                    version: it.version,
                    target: encode_nodes(&it.target),
                    leader: it.leader.map(|node| node.0),
                });
                let moves = moves.collect();
                Change::Move(proto::GroupMoves { moves })
            }
            PlacementChange::Settle {
                group,
                version,
                index,
            } => Change::Settle(proto::SettleGroup {
                group: group.0,
                version: *version,
                index: *index,
            }),
            PlacementChange::Recover(recover) => Change::Recover(recover.into()),
            PlacementChange::SetPartitions(set) => Change::SetPartitions(proto::SetPartitions {
                queue: set.queue.0,
                known_count: set.known_count.into(),
                added_shards: encode_shards(&set.added),
                active_count: set.active_count.into(),
            }),
        };
        proto::ChangePlacement {
            change: Some(change),
        }
    }
}

impl PlacementChange {
    pub(in crate::command) fn decode(change: &Change) -> Result<PlacementChange, MalformedError> {
        let count = |count| u16::try_from(count).map_err(|_| MalformedError("partition count"));
        Ok(match change {
            Change::ReplicationFactor(factor) => PlacementChange::SetReplicationFactor(
                ReplicationFactor::decode(*factor)?.ok_or(MalformedError("replication factor"))?,
            ),
            Change::IsPaused(is_paused) => PlacementChange::SetPaused(*is_paused),
            Change::Zones(zones) => {
                let zones = zones.names.iter();
                if zones.clone().any(|it| it.name.len() > ZONE_BYTES_MAX) {
                    return Err(MalformedError("zone"));
                }
                let zones = zones.map(|it| (NodeId(it.node), it.name.clone()));
                PlacementChange::SetZones(zones.collect())
            }
            Change::AddShards(add) => PlacementChange::AddShards {
                first: decode_shard(add.first)?,
                initial_voters: Vec::from_iter(
                    add.initial_voters.iter().map(|it| decode_nodes(&it.nodes)),
                ),
            },
            Change::OpenShard(shard) => PlacementChange::OpenShard(decode_shard(*shard)?),
            Change::Move(moves) => {
                let moves = moves.moves.iter().map(|it| GroupMove {
                    group: GroupId(it.group),
                    version: it.version,
                    target: decode_nodes(&it.target),
                    leader: it.leader.map(NodeId),
                });
                PlacementChange::Move(moves.collect())
            }
            Change::Settle(settle) => PlacementChange::Settle {
                group: GroupId(settle.group),
                version: settle.version,
                index: settle.index,
            },
            Change::Recover(recover) => PlacementChange::Recover(RecoverShards::decode(recover)?),
            Change::SetPartitions(set) => PlacementChange::SetPartitions(SetPartitions {
                queue: QueueId(set.queue),
                known_count: count(set.known_count)?,
                added: decode_shards(&set.added_shards)?,
                active_count: count(set.active_count)?,
            }),
        })
    }
}
