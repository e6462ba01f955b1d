//! Chooses the replicas from which a shard is read.

use squorum_meta::ClusterMembership;
use squorum_types::{NodeId, ShardId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Health {
    Replicating,
    Standby,
    Dead,
}

pub(super) fn stores_everything(membership: &ClusterMembership, node: NodeId) -> bool {
    let mut shards = membership.placement.shards();
    shards.all(|(_, shard)| shard.replicas.contains(&node) && shard.target.contains(&node))
}

/// Returns the nodes to ask about `shard`, best first.
///
/// A node that is still receiving its copy is never asked. A node that is in standby or is about to
/// lose its replica may have fallen behind, so it is asked last.
pub(super) fn sources(
    membership: &ClusterMembership,
    shard: ShardId,
    own: NodeId,
    health: impl Fn(NodeId) -> Health,
) -> Vec<NodeId> {
    let Some(shard) = membership.placement.shard(shard) else {
        return Vec::new();
    };
    let mut nodes = Vec::from_iter(shard.replicas.iter().copied());
    nodes.retain(|node| health(*node) != Health::Dead);
    nodes.sort_by_cached_key(|node| {
        let may_lag = (
            health(*node) == Health::Standby,
            !shard.target.contains(node),
        );
        (may_lag, *node != own, Some(*node) != shard.leader)
    });
    nodes
}

#[cfg(test)]
mod tests {
    use squorum_meta::{Placement, ReplicationFactor};

    use super::*;

    /// Shard 0 is moving from node 1 to node 6, and node 4 is its preferred leader.
    fn moving() -> ClusterMembership {
        let nodes = [1, 2, 3, 4, 5].map(NodeId).into();
        let mut placement = Placement::everywhere(ReplicationFactor::Five, &nodes, 1);
        placement.groups[1].move_to([2, 3, 4, 5, 6].map(NodeId).into(), Some(NodeId(4)));
        ClusterMembership {
            placement,
            ..ClusterMembership::default()
        }
    }

    fn order(own: u64, health: impl Fn(NodeId) -> Health) -> Vec<u64> {
        let nodes = sources(&moving(), ShardId(0), NodeId(own), health);
        nodes.iter().map(|node| node.0).collect()
    }

    #[test]
    fn the_local_replica_comes_first_unless_it_is_arriving_or_leaving() {
        assert_eq!(order(3, |_| Health::Replicating), [3, 4, 2, 5, 1]);
        for own in [1, 6] {
            assert_eq!(order(own, |_| Health::Replicating), [4, 2, 3, 5, 1]);
            assert!(!stores_everything(&moving(), NodeId(own)));
        }
        assert!(stores_everything(&moving(), NodeId(3)));
    }

    #[test]
    fn a_dead_node_is_skipped_and_one_in_standby_comes_last() {
        let health = |node: NodeId| match node.0 {
            3 => Health::Standby,
            4 => Health::Dead,
            _ => Health::Replicating,
        };
        assert_eq!(order(3, health), [2, 5, 1, 3]);
    }
}
