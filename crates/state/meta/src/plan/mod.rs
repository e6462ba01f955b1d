//! Pure functions that decide the placement of leaders, replicas and partitions.

mod converge;
mod leaders;
mod membership;
mod partitions;
mod rebalance;
mod recovery;
mod width;

pub use self::converge::{Step, group_step, next_placed_step};
pub use self::leaders::{
    Candidate, LedGroup, STEADY_MS_MIN, Transfer, leader_transfers, leaders, preferred_leader,
    successor,
};
pub use self::membership::{MembershipChange, ObservedGroup, membership_change, next_step};
pub use self::partitions::{partition_count, partitions_for_every_leader};
pub use self::rebalance::{
    DiskUsage, Forecast, MoveReason, MoveRejection, NodeCondition, Observations, Obstacle,
    PlannedMove, RebalancePlan, ZoneCheck, check_zones, forecast, manual_move, rebalance,
};
pub use self::recovery::{RecoveryPlan, ShardRecovery, Survivor, may_need_recovery, recovery};
pub use self::width::{
    ClusterLoad, OpenShards, PartitionLoad, STANDARD_PARTITIONS, ShardLoad, WidthChange,
    WidthReason, WidthTracker,
};
