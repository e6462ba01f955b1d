//! Metrics for the placement of shards.

use std::fmt;

use squorum_management::PlacementObservation;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, it: &PlacementObservation) -> fmt::Result {
    let cluster = &it.cluster;
    let gauges = [
        (
            "squorum_replication_factor",
            "Number of nodes that should store each shard",
            cluster.replication_factor,
        ),
        (
            "squorum_shards",
            "Number of shards in the cluster",
            cluster.shard_count,
        ),
        (
            "squorum_shards_under_replicated",
            "Number of shards that have a majority, but too few running replicas",
            cluster.under_replicated_shards,
        ),
        (
            "squorum_shards_unavailable",
            "Number of shards that have no running majority",
            cluster.unavailable_shards,
        ),
        (
            "squorum_replica_moves",
            "Number of Raft groups that are moving to other nodes",
            cluster.moves_in_progress,
        ),
        (
            "squorum_rebalancing_paused",
            "1 if rebalancing is paused, otherwise 0",
            cluster.is_paused.into(),
        ),
        (
            "squorum_node_replicas",
            "Number of shards of which this node runs a replica",
            it.replica_count,
        ),
        (
            "squorum_node_leaders",
            "Number of shards that this node leads",
            it.leader_count,
        ),
    ];
    for (name, help, value) in gauges {
        encoder.gauge(name, help, u64::from(value))?;
    }
    Ok(())
}
