//! Summarizes the placement of the shards, so that the status stays short however large the cluster is.

use std::collections::BTreeMap;

use squorum_admin_api::status::{
    ClusterStatus, GroupCondition, GroupStatus, MembershipStatus, NodeState, NodeStatus,
};
use squorum_client::output::count;
use squorum_client::table;

use super::cluster_table::{METADATA_GROUP, align_right, bytes};
use crate::node_names::NodeNames;

/// Maximum number of rows in the table of nodes and in the table of groups.
const ROWS_MAX: usize = 12;

/// Returns the line that follows the conclusion. It is empty while the node is starting, and for an
/// intact cluster of up to three members that has the default replication factor.
pub(super) fn summary(status: &ClusterStatus) -> String {
    let Some(placement) = status.placement else {
        return String::new();
    };
    let counts = [
        (placement.unavailable_shards, "unavailable"),
        (placement.under_replicated_shards, "under-replicated"),
        (placement.moves_in_progress, "moving"),
    ];
    let counts = counts.iter().filter(|(count, _)| *count > 0);
    let states = Vec::from_iter(counts.map(|(count, state)| format!("{count} {state}")));
    let is_joining = |node: &&NodeStatus| node.membership == MembershipStatus::Joining;
    let members = status.nodes.iter().filter(|it| !is_joining(it)).count();
    if states.is_empty() && members <= 3 && placement.replication_factor == 3 {
        return String::new();
    }
    format!(
        "{} with replication factor {}: {}.\n",
        count(placement.shard_count as usize, "shard"),
        placement.replication_factor,
        match states.is_empty() {
            true if members < placement.replication_factor as usize => {
                format!(
                    "each has only {}, one on every member",
                    count(members, "replica")
                )
            }
            true => "all fully replicated".to_owned(),
            false => states.join(", "),
        }
    )
}

/// Returns all nodes of a small cluster, and otherwise those that are down, joining or leaving.
pub(super) fn notable_nodes(status: &ClusterStatus) -> Vec<&NodeStatus> {
    select(&status.nodes, |node| match (node.state, node.membership) {
        (NodeState::Unreachable, _) => Some(0),
        (_, MembershipStatus::Joining | MembershipStatus::Leaving) => Some(1),
        (_, MembershipStatus::Active) => None,
    })
}

/// Returns all groups of a small cluster, and otherwise the metadata group and the shards that have
/// a problem or are moving.
pub(super) fn notable_groups(status: &ClusterStatus) -> Vec<&GroupStatus> {
    select(&status.groups, |group| match group.condition {
        _ if group.name == METADATA_GROUP => Some(0),
        Some(GroupCondition::Unavailable) => Some(1),
        Some(GroupCondition::Starting) => Some(5),
        _ if group.leader.is_none() => Some(2),
        Some(GroupCondition::UnderReplicated) => Some(3),
        _ => group.moving_to.as_ref().map(|_| 4),
    })
}

/// Selects the rows to show. If there are too many, only those that have a `rank` are shown, lowest
/// rank first.
fn select<T>(rows: &[T], rank: fn(&T) -> Option<u8>) -> Vec<&T> {
    if rows.len() <= ROWS_MAX {
        return rows.iter().collect();
    }
    let mut ranked = Vec::from_iter(rows.iter().filter(|row| rank(row).is_some()));
    ranked.sort_by_key(|row| rank(row));
    ranked.truncate(ROWS_MAX);
    ranked
}

/// Returns a paragraph about the rows that are not shown, or an empty string if there are none.
pub(super) fn omitted(nodes: usize, groups: usize) -> String {
    let counts = [(nodes, "node"), (groups, "shard")].into_iter();
    let counts = counts.filter(|(number, _)| *number > 0);
    match Vec::from_iter(counts.map(|(number, noun)| count(number, noun))).join(" and ") {
        text if text.is_empty() => text,
        text => format!("\nNot listed: {text}. Run `squorum status --all` to list them.\n"),
    }
}

/// Returns a table with the totals of each zone.
pub(super) fn zones_table(status: &ClusterStatus) -> String {
    let mut zones: BTreeMap<_, Vec<&NodeStatus>> = BTreeMap::new();
    for node in &status.nodes {
        zones.entry(node.zone.as_deref()).or_default().push(node);
    }
    let header = [
        "ZONE",
        "NODES UP",
        "REPLICAS",
        "GROUPS LED",
        "LEAST DISK FREE",
    ];
    let mut table = table::plain(&header);
    for (zone, nodes) in zones {
        let up = nodes.iter().filter(|node| node.state == NodeState::Alive);
        let free = up.clone().filter_map(|node| node.disk_free_bytes).min();
        let total = |of: fn(&&NodeStatus) -> u32| nodes.iter().map(of).sum::<u32>().to_string();
        table.add_row([
            zone.unwrap_or("(none)").to_owned(),
            format!("{} of {}", up.count(), nodes.len()),
            total(|node| node.replica_count),
            total(|node| node.leader_count),
            free.map_or("-".to_owned(), bytes),
        ]);
    }
    align_right(&mut table, 1..header.len());
    table::text(&table)
}

/// Describes the condition of a group and its current move. Returns `None` for a healthy group that
/// is not moving.
pub(super) fn state(group: &GroupStatus, names: &NodeNames) -> Option<String> {
    let condition = match group.condition {
        Some(GroupCondition::Unavailable) => Some("UNAVAILABLE"),
        Some(GroupCondition::UnderReplicated) => Some("under-replicated"),
        Some(GroupCondition::Starting) => Some("starting"),
        Some(GroupCondition::Healthy) | None => None,
    };
    let target = group.moving_to.as_ref().map(|nodes| names.list(nodes));
    match (condition, target) {
        (Some(condition), Some(target)) => Some(format!("{condition}, moving to {target}")),
        (None, Some(target)) => Some(format!("moving to {target}")),
        (condition, None) => condition.map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::super::cluster_table::{format, format_all};
    use super::*;

    /// Returns a cluster of 50 nodes and 130 shards, in which one node is down and the last shard is
    /// being repaired.
    fn large() -> ClusterStatus {
        let id = |node: usize| format!("{node:016x}");
        let nodes = (0..50).map(|node| {
            json!({
                "id": id(node), "name": format!("node{node}"), "zone": format!("z{}", node % 3),
                "address": "host:9326", "state": if node == 7 { "unreachable" } else { "alive" },
                "replica_count": 8, "leader_count": 2, "disk_free_bytes": 1 << 30,
                "membership": "active", "cut_members": [], "has_stop_permit": false,
            })
        });
        let groups = (0..=130).map(|group: usize| {
            let replica = |node| json!({"node": id(node), "is_voter": true, "lag_entries": 0});
            json!({
                "name": group.checked_sub(1).map_or("meta".to_owned(), |it| format!("shard-{it}")),
                "leader": id(0), "term": 1, "replicas": ([0, 2, if group == 130 { 7 } else { 1 }].map(replica)),
                "condition": if group == 130 { "under-replicated" } else { "healthy" },
                "is_stalled": false, "moving_to": (group == 130).then(|| [0, 2, 4].map(id)),
            })
        });
        let status = json!({
            "version": "1", "health": "degraded", "findings": [], "waiting": [], "this_node": id(0),
            "nodes": Vec::from_iter(nodes), "groups": Vec::from_iter(groups),
            "placement": {
                "replication_factor": 3, "is_paused": false, "shard_count": 130,
                "under_replicated_shards": 1, "unavailable_shards": 0, "moves_in_progress": 1,
            },
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn shards_are_not_fully_replicated_on_too_few_members() {
        let mut status = large();
        let placement = status.placement.as_mut().unwrap();
        (
            placement.under_replicated_shards,
            placement.moves_in_progress,
        ) = (0, 0);
        placement.replication_factor = 5;
        status.nodes.truncate(5);
        assert!(summary(&status).contains("all fully replicated"));
        status.nodes.truncate(4);
        status.nodes[3].membership = MembershipStatus::Joining;
        assert!(summary(&status).contains("each has only 3 replicas"));
    }

    #[test]
    fn a_large_cluster_is_summarized_and_only_its_problems_are_listed() {
        let text = format(&large());
        let words = Vec::from_iter(text.split_whitespace()).join(" ");
        for expected in [
            "130 shards with replication factor 3: 1 under-replicated, 1 moving.",
            "z1 16 of 17 136 34 1.0 GiB",
            "node7 UNREACHABLE z1",
            "shard-129 node0 node0, node2, node7 1 - none under-replicated, moving to node0, node2, node4",
            "Not listed: 49 nodes and 129 shards.",
        ] {
            assert!(
                words.contains(expected),
                "{expected} is missing from {text}"
            );
        }
        assert!(text.lines().count() < 20, "{text}");
        assert!(format_all(&large()).lines().count() > 180);
    }
}
