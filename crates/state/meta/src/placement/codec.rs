//! Converts the placement to and from its stored form.

use std::collections::BTreeSet;

use squorum_proto::{MalformedError, meta as proto};
use squorum_types::NodeId;

use super::{GroupPlacement, Placement, ReplicationFactor};

pub(crate) fn encode_nodes(nodes: &BTreeSet<NodeId>) -> Vec<u64> {
    nodes.iter().map(|node| node.0).collect()
}

pub(crate) fn decode_nodes(nodes: &[u64]) -> BTreeSet<NodeId> {
    nodes.iter().copied().map(NodeId).collect()
}

impl ReplicationFactor {
    /// Encodes an optional replication factor, using 0 for `None`.
    pub fn encode(factor: Option<ReplicationFactor>) -> u32 {
        factor.map_or(0, |factor| factor as u32)
    }

    pub fn decode(value: u32) -> Result<Option<ReplicationFactor>, MalformedError> {
        let factor = (value != 0).then(|| value.try_into()).transpose();
        factor.map_err(|_| MalformedError("replication factor"))
    }
}

impl Placement {
    /// Returns the stored form, or `None` if the placement is not stored.
    pub fn encode(&self) -> Option<proto::Placement> {
        let factor = self.replication_factor?;
        let groups = self.groups.iter().map(|group| proto::GroupPlacement {
            replicas: encode_nodes(&group.replicas),
            target: encode_nodes(&group.target),
            holders: encode_nodes(&group.holders),
            leader: group.leader.map(|node| node.0),
            version: group.version,
            settled_index: group.settled_index,
            initial_voters: encode_nodes(&group.initial_voters),
            is_open: group.is_open,
            recoveries: group.recoveries,
            restart_node: group.restart_node.map(|node| node.0),
        });
        Some(proto::Placement {
            replication_factor: factor as u32,
            is_paused: self.is_paused,
            groups: groups.collect(),
        })
    }

    /// Decodes the stored form. The placement is empty if there is none.
    pub fn decode(stored: Option<&proto::Placement>) -> Result<Placement, MalformedError> {
        stored.map_or(Ok(Placement::default()), Placement::try_from)
    }
}

impl TryFrom<&proto::Placement> for Placement {
    type Error = MalformedError;

    fn try_from(placement: &proto::Placement) -> Result<Self, MalformedError> {
        let factor = ReplicationFactor::decode(placement.replication_factor)?;
        if !(2..=usize::from(u16::MAX) + 1).contains(&placement.groups.len()) {
            return Err(MalformedError("number of placed groups"));
        }
        let groups = placement.groups.iter().map(|group| GroupPlacement {
            replicas: decode_nodes(&group.replicas),
            target: decode_nodes(&group.target),
            holders: decode_nodes(&group.holders),
            leader: group.leader.map(NodeId),
            version: group.version,
            settled_index: group.settled_index,
            initial_voters: decode_nodes(&group.initial_voters),
            is_open: group.is_open,
            recoveries: group.recoveries,
            restart_node: group.restart_node.map(NodeId),
        });
        Ok(Placement {
            replication_factor: Some(factor.ok_or(MalformedError("replication factor"))?),
            is_paused: placement.is_paused,
            groups: groups.collect(),
        })
    }
}
