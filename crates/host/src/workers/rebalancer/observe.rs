//! Derives the planner's input from the members' gossip reports.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_cluster::{ClusterPeers, NodeReport, ObservedMember};
use squorum_meta::ClusterMembership;
use squorum_meta::command::{PlacementChange, ZONE_BYTES_MAX};
use squorum_meta::plan::{DiskUsage, NodeCondition, Observations};
use squorum_node::options::RebalanceOptions;
use squorum_proto::decode_shard;

/// Returns the planner's input, except for the leader of the metadata group.
pub fn observe(
    peers: &ClusterPeers,
    members: &[ObservedMember],
    options: RebalanceOptions,
) -> Observations {
    let mut observed = Observations {
        initial_shard_count: peers.record.shard_count,
        replicas_per_node: options.replicas_per_node,
        replace_after_ms: milliseconds(options.replace_after),
        ..Observations::default()
    };
    for member in members {
        let report = member.report.as_deref();
        let condition = NodeCondition {
            is_up: member.is_alive && report.is_some_and(|it| it.has_started),
            silent_ms: match member.is_alive {
                true => 0,
                false => milliseconds(peers.view.silence(member.node)),
            },
            is_standby: report.is_some_and(NodeReport::is_standby),
            disk: report.and_then(disk_usage),
        };
        observed.nodes.insert(member.node, condition);
        // A node in standby does not apply deletes, so its sizes are out of date.
        let report = report.filter(|_| condition.is_up && !condition.is_standby);
        for load in report.iter().flat_map(|report| &report.load) {
            if let Ok(shard) = decode_shard(load.shard) {
                let bytes = observed.shard_bytes.entry(shard).or_default();
                *bytes = load.backlog_bytes.max(*bytes);
            }
        }
    }
    observed
}

/// Returns the change that stores the zones of the members, if a running member reports a new one.
pub fn changed_zones(
    membership: &ClusterMembership,
    members: &[ObservedMember],
) -> Option<PlacementChange> {
    let running = members.iter().filter(|member| member.is_alive);
    let zones = running.filter_map(|member| {
        let zone = &member.report.as_ref()?.zone;
        let is_new = membership.member(member.node)?.zone != *zone && zone.len() <= ZONE_BYTES_MAX;
        is_new.then(|| (member.node, zone.clone()))
    });
    let zones: BTreeMap<_, _> = zones.collect();
    (!zones.is_empty()).then_some(PlacementChange::SetZones(zones))
}

fn disk_usage(report: &NodeReport) -> Option<DiskUsage> {
    let used_bytes = report.space.as_ref()?.state_bytes;
    Some(DiskUsage {
        used_bytes,
        capacity_bytes: used_bytes.saturating_add(report.usable_bytes?),
    })
}

pub(super) fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
