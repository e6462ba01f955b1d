//! Pure functions that decide the placement of leaders, replicas and partitions.

mod converge;
mod leaders;
mod partitions;
mod rebalance;
mod recovery;
mod width;

pub use self::converge::{MembershipChange, ObservedGroup, Step, group_step, next_step};
pub use self::leaders::{
    Candidate, LedGroup, STEADY_MS_MIN, Transfer, leader_transfers, leaders, preferred_leader,
    successor,
};
pub use self::partitions::partition_count;
pub use self::rebalance::{
    DiskUsage, Forecast, MoveReason, MoveRejection, NodeCondition, Observations, Obstacle,
    PlannedMove, RebalancePlan, ZoneCheck, check_zones, forecast, manual_move, rebalance,
};
pub use self::recovery::{RecoveryPlan, ShardRecovery, Survivor, may_need_recovery, recovery};
pub use self::width::{
    ClusterLoad, OpenShards, PartitionLoad, ShardLoad, WidthChange, WidthReason, WidthTracker,
};
