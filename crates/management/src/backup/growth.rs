//! Reconciles a restore with a cluster whose number of shards can grow.
//!
//! A restore covers every shard that exists when it begins. The cluster first gets as many shards as
//! the backup has, and any further shards are restored empty. A shard that is added after that only
//! has to adopt the number of the restore, which the node's `ShardOpener` arranges.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::command::{PlacementChange, PlacementRejection};
use squorum_meta::{ClusterMembership, Command, Outcome};
use squorum_node::error::unexpected_outcome;
use squorum_types::{NodeId, ShardId};

use super::admission::RestorePlan;
use super::{BackupError, Backups};

impl Backups {
    /// Gives the cluster the shards that the backup needs.
    pub(super) async fn grow_for(&self, plan: &RestorePlan) -> Result<(), BackupError> {
        let membership = self.node.membership.get();
        let first = membership.placement.shard_count();
        if first >= plan.total_shard_count() {
            return Ok(());
        }
        let is_alive = |node| self.node.view.is_alive(node);
        let initial_voters =
            initial_voters(&membership, plan.total_shard_count() - first, is_alive);
        let first = ShardId(first);
        self.change_for_restore(PlacementChange::AddShards {
            first,
            initial_voters,
        })
        .await
    }

    async fn change_for_restore(&self, change: PlacementChange) -> Result<(), BackupError> {
        match self
            .node
            .meta
            .propose(&Command::ChangePlacement(change))
            .await?
        {
            Outcome::Done => Ok(self.node.meta.confirm().await?),
            Outcome::PlacementRejected(rejection @ PlacementRejection::Invalid(_)) => {
                Err(BackupError::Rejected(rejection.to_string()))
            }
            Outcome::PlacementRejected(rejection) => {
                Err(BackupError::Unavailable(rejection.to_string()))
            }
            Outcome::Rejected(rejection) => Err(BackupError::Rejected(rejection.to_string())),
            other => Err(unexpected_outcome(&other).into()),
        }
    }
}

/// Chooses the nodes of `count` new shards: running members in different zones, and among those the
/// ones with the fewest replicas.
fn initial_voters(
    membership: &ClusterMembership,
    count: u16,
    is_alive: impl Fn(NodeId) -> bool,
) -> Vec<BTreeSet<NodeId>> {
    let shards = membership.placement.shards();
    let held = |node| {
        shards
            .clone()
            .filter(|(_, it)| it.target.contains(&node))
            .count()
    };
    let mut loads = BTreeMap::from_iter(membership.active().map(|node| (node, held(node))));
    let zone = |node: NodeId| {
        membership
            .member(node)
            .map(|it| &it.zone)
            .filter(|it| !it.is_empty())
    };
    let mut choose = |_| {
        let mut chosen = BTreeSet::new();
        for _ in 0..membership.placement.factor().get() {
            let others = loads.iter_mut().filter(|(node, _)| !chosen.contains(*node));
            let best = others.min_by_key(|(node, load)| {
                let neighbors = chosen
                    .iter()
                    .filter(|it| zone(**it).is_some() && zone(**it) == zone(**node));
                (!is_alive(**node), neighbors.count(), **load)
            });
            if let Some((node, load)) = best {
                *load += 1;
                chosen.insert(*node);
            }
        }
        chosen
    };
    (0..count).map(&mut choose).collect()
}

#[cfg(test)]
mod tests {
    use squorum_meta::{Member, Placement, ReplicationFactor};

    use super::*;

    fn cluster(zones: &[&str]) -> ClusterMembership {
        let members = (1..).map(NodeId).zip(zones).map(|(node, zone)| Member {
            zone: (*zone).to_owned(),
            ..Member::active(node, String::new())
        });
        let first = (1..=zones.len().min(3) as u64).map(NodeId).collect();
        ClusterMembership {
            members: members.collect(),
            placement: Placement::everywhere(ReplicationFactor::Three, &first, 2),
            ..ClusterMembership::default()
        }
    }

    fn chosen(zones: &[&str], count: u16, dead: u64) -> Vec<Vec<u64>> {
        let sets = initial_voters(&cluster(zones), count, |node| node.0 != dead).into_iter();
        sets.map(|set| set.iter().map(|node| node.0).collect())
            .collect()
    }

    #[test]
    fn new_shards_go_to_running_nodes_in_different_zones_with_few_replicas() {
        assert_eq!(chosen(&[""; 6], 3, 0), [[4, 5, 6], [4, 5, 6], [1, 2, 3]]);
        assert_eq!(chosen(&[""; 6], 1, 5), [[1, 4, 6]]);
        assert_eq!(chosen(&["a", "b", "c", "a", "a", "b"], 1, 0), [[3, 4, 6]]);
        assert_eq!(chosen(&[""], 2, 0), [[1], [1]]);
    }
}
