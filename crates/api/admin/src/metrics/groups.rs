//! Metrics for cluster membership and Raft groups.

use std::fmt;

use squorum_management::{GroupObservation, Observation};
use squorum_types::GroupId;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    members(encoder, node)?;
    fitness(encoder, node)?;
    pacing(encoder, node)?;
    let groups = &node.groups;
    encoder.gauges(
        "squorum_group_has_leader",
        "1 if this node knows the current leader of the Raft group, otherwise 0",
        per_group(groups, |group| group.has_leader.into()),
    )?;
    encoder.gauges(
        "squorum_group_leads",
        "1 if this node is the leader of the Raft group, otherwise 0",
        per_group(groups, |group| group.is_leader.into()),
    )?;
    encoder.gauges(
        "squorum_group_stalled",
        "1 if this node leads the Raft group but makes no progress, otherwise 0",
        per_group(groups, |group| group.is_stalled.into()),
    )?;
    encoder.counters(
        "squorum_group_leader_changes",
        "Number of leader changes that this node has observed in the Raft group",
        per_group(groups, |group| group.leader_changes),
    )?;
    encoder.gauges(
        "squorum_group_term",
        "Current term of the Raft group, which increases with every election",
        per_group(groups, |group| group.term),
    )?;
    encoder.gauges(
        "squorum_group_applied_index",
        "Index of the last log entry that this node has applied",
        per_group(groups, |group| group.applied_index),
    )?;
    encoder.gauges(
        "squorum_group_last_log_index",
        "Index of the last entry in this node's log",
        per_group(groups, |group| group.last_log_index),
    )?;
    encoder.gauges(
        "squorum_group_unapplied_entries",
        "Number of entries in this node's log that have not been applied yet",
        per_group(groups, |group| {
            group.last_log_index.saturating_sub(group.applied_index)
        }),
    )?;
    let lags = groups.iter().flat_map(|group| {
        group.replicas.iter().map(|replica| {
            let node = replica.node.to_string();
            let labels = [("group", group.name.clone()), ("replica", node)];
            (labels, replica.entries)
        })
    });
    encoder.gauges(
        "squorum_group_replica_lag_entries",
        "Number of log entries that a replica has not acknowledged yet. Reported only by \
         the group's leader",
        lags,
    )
}

fn members(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let id = node.node.to_string();
    encoder.info(
        "squorum_node",
        "ID and name of this node. The value is always 1",
        &[("id", &id), ("name", &node.name)],
    )?;
    encoder.gauge(
        "squorum_feature_level",
        "Current feature level of the cluster",
        u64::from(node.feature_level),
    )?;
    encoder.gauge(
        "squorum_members",
        "Number of members in the cluster",
        node.members.all as u64,
    )?;
    encoder.gauge(
        "squorum_members_alive",
        "Number of members that this node can reach, including itself",
        node.members.alive as u64,
    )?;
    encoder.gauge(
        "squorum_cut_off",
        "1 if this node cannot reach a majority of the metadata group's voters, otherwise 0",
        u64::from(node.members.cut_off),
    )
}

fn pacing(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let wires = node.wires.iter();
    encoder.gauges(
        "squorum_peer_wire_seconds",
        "Shortest time in which the member has responded to this node in the last minute",
        wires.map(|(peer, wire)| ([("peer", peer.to_string())], wire.as_secs_f64())),
    )?;
    let sessions = node.pacing.iter();
    let sessions = sessions.map(|(id, it)| ([("group", GroupId::for_shard(*id).to_string())], it));
    encoder.gauges(
        "squorum_session_round_seconds",
        "Average time that the shard takes to commit a batch from this node",
        sessions
            .clone()
            .map(|(labels, it)| (labels, it.round.as_secs_f64())),
    )?;
    encoder.gauges(
        "squorum_session_gap_seconds",
        "Time that this node leaves between batches to the shard, which grows with the load",
        sessions.map(|(labels, it)| (labels, it.gap.as_secs_f64())),
    )
}

fn fitness(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let (fitness, cost) = (&node.fitness, node.fitness.cost);
    let parts = [
        ("round_trip", cost.round_trip),
        ("sync", cost.sync),
        ("pause", cost.pause),
    ];
    encoder.gauges(
        "squorum_cost_seconds",
        "Average time that this node waits for its nearest majority, its disk and a CPU",
        parts.map(|(part, time)| ([("part", part)], time.as_secs_f64())),
    )?;
    encoder.gauge(
        "squorum_max_round_trip_seconds",
        "Longest round trip between members that the cluster allows for",
        node.max_round_trip.as_secs_f64(),
    )?;
    encoder.gauge(
        "squorum_impaired",
        "1 if this node hands over its leaderships because it is slow or has a cut link, otherwise 0",
        u64::from(fitness.standing.is_impaired()),
    )?;
    let cut = fitness.cut_members.iter();
    encoder.gauges(
        "squorum_link_cut",
        "1 for each running member that this node cannot reach",
        cut.map(|member| ([("member", member.to_string())], 1_u64)),
    )
}

fn per_group<'a>(
    groups: &'a [GroupObservation],
    value: impl Fn(&GroupObservation) -> u64 + 'a,
) -> impl Iterator<Item = ([(&'static str, &'a str); 1], u64)> {
    let series = move |group: &'a GroupObservation| {
        let labels = [("group", group.name.as_str())];
        (labels, value(group))
    };
    groups.iter().map(series)
}
