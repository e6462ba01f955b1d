//! Plans the moves that keep every group replicated, spread over zones and balanced.
//!
//! [`rebalance`] returns only the next steps. Each of them is safe on its own, so nothing has to be
//! undone when a node fails. The rules are applied in this order:
//!
//! 1. Cancel the moves that cannot finish.
//! 2. Restore missing replicas.
//! 3. Spread each group over the zones.
//! 4. Empty the nodes that are leaving, and drop surplus replicas.
//! 5. Relieve full disks.
//! 6. Even out the stored data, and then the number of replicas.
//! 7. Add shards.
//! 8. Even out the preferred leaders.
//!
//! Invariants:
//!
//! 1. A group makes one move at a time, and a node receives one replica at a time.
//! 2. A move starts only if a majority of both the old and the new voters is up.
//! 3. A move never concentrates a group in one zone, unless the members leave no other choice
//!    or it replaces a voter in a zone that has failed.
//! 4. No rule makes a move that an earlier rule would undo, so the moves come to an end.
//! 5. No move starts in a group while one of its old or new voters holds a stop permit.

mod balance;
mod forecast;
mod growth;
mod layout;
mod leaders;
mod manual;
mod observations;
mod repair;
#[cfg(test)]
mod tests;
mod zone_check;
mod zones;

use std::collections::BTreeSet;

use squorum_types::{GroupId, NodeId, ShardId};

pub use self::forecast::{Forecast, forecast};
use self::layout::Layout;
pub use self::manual::{MoveRejection, manual_move};
pub use self::observations::{DiskUsage, NodeCondition, Observations};
pub use self::zone_check::{ZoneCheck, check_zones};
use crate::ClusterMembership;
use crate::command::{GroupMove, PlacementChange};

/// The reason for a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MoveReason {
    Cancel,
    Repair,
    Zone,
    Drain,
    Surplus,
    Disk,
    Data,
    Balance,
    /// Only the preferred leader changes.
    Leader,
}

impl MoveReason {
    /// Returns the name that logs and the admin API use.
    pub const fn name(self) -> &'static str {
        match self {
            MoveReason::Cancel => "cancel",
            MoveReason::Repair => "repair",
            MoveReason::Zone => "zone",
            MoveReason::Drain => "drain",
            MoveReason::Surplus => "surplus",
            MoveReason::Disk => "disk",
            MoveReason::Data => "data",
            MoveReason::Balance => "balance",
            MoveReason::Leader => "leader",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedMove {
    pub change: GroupMove,
    /// The group's target before the move.
    pub previous: BTreeSet<NodeId>,
    pub reason: MoveReason,
}

/// The reason that a group cannot get the replicas that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// A majority of the group's voters is down, or would be down after the move.
    NoMajority,
    /// No running node in a suitable zone has space for the replica.
    NoDestination,
}

/// The next steps toward a balanced cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RebalancePlan {
    pub moves: Vec<PlannedMove>,
    /// The initial voters of each shard to add.
    pub new_shards: Vec<BTreeSet<NodeId>>,
    /// The groups that need a repair or a drain that is not possible at the moment.
    pub blocked: Vec<(GroupId, Obstacle)>,
    shard_count: u16,
}

impl RebalancePlan {
    /// Returns the changes to propose, in order.
    pub fn changes(&self) -> Vec<PlacementChange> {
        let moves = Vec::from_iter(self.moves.iter().map(|it| it.change.clone()));
        let moves = (!moves.is_empty()).then_some(PlacementChange::Move(moves));
        let shards = (!self.new_shards.is_empty()).then(|| PlacementChange::AddShards {
            first: ShardId(self.shard_count),
            initial_voters: self.new_shards.clone(),
        });
        moves.into_iter().chain(shards).collect()
    }
}

/// Returns the next steps.
///
/// While rebalancing is paused, only repairs and drains are planned.
/// Moves that cannot finish are still canceled.
pub fn rebalance(membership: &ClusterMembership, observed: &Observations) -> RebalancePlan {
    let placement = &membership.placement;
    let mut layout = Layout::new(membership, placement, observed);
    let is_running = !placement.is_paused;
    layout.cancel_stalled_moves();
    let mut blocked = layout.repair();
    if is_running {
        layout.spread_over_zones();
    }
    blocked.extend(layout.drain());
    let mut new_shards = Vec::new();
    if is_running {
        layout.drop_surplus();
        layout.relieve_disks();
        layout.balance();
        new_shards = layout.new_shards();
    }
    layout.assign_leaders();
    if is_running {
        layout.balance_leaders();
    }
    RebalancePlan {
        moves: layout.moves(placement),
        new_shards,
        blocked,
        shard_count: placement.shard_count(),
    }
}
