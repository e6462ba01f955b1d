//! Formats the state of rebalancing as text.

use std::collections::BTreeSet;

use squorum_admin_api::rebalance::{NodeShare, RebalanceStatus, ReplicaMove};
use squorum_client::output::count;
use squorum_client::table;

use crate::node_names::NodeNames;
use crate::status::format_bytes;

pub(super) const FOLLOW: &str =
    "Run `squorum cluster rebalance status --wait` to follow the progress.";

/// Maximum number of blocked groups that are named in one line.
const NAMED_MAX: usize = 8;

/// Number of zones that a cluster needs in order to survive the failure of one.
const ZONES_MIN: usize = 3;

/// Returns `true` if the cluster cannot become balanced on its own.
pub(super) fn needs_operator(status: &RebalanceStatus) -> bool {
    let is_automatic = |it: &ReplicaMove| matches!(it.reason.as_deref(), Some("repair" | "drain"));
    let is_idle = status.moving.is_empty() && !status.planned.iter().any(is_automatic);
    let is_blocked = !status.blocked.is_empty() && status.planned.is_empty();
    !status.is_balanced && is_idle && (status.is_paused || is_blocked)
}

/// Returns one line that describes the progress.
pub(super) fn summary(status: &RebalanceStatus, names: &NodeNames) -> String {
    let (moving, planned) = (status.moving.len(), status.planned.len());
    let progress = format!("{} in progress, {planned} planned", count(moving, "move"));
    let waiting_for = names.list(&status.waiting_for);
    if status.is_paused {
        format!("PAUSED: {progress}. Only repairs and drains start.")
    } else if status.is_balanced {
        // The leaderships can take a few more seconds to reach their preferred nodes.
        "BALANCED: no replica needs to move.".to_owned()
    } else if moving + planned > 0 {
        let bytes = copied_bytes(status.moving.iter().chain(&status.planned));
        format!("REBALANCING: {progress}, about {bytes} to copy.")
    } else if !status.blocked.is_empty() {
        let groups = count(status.blocked.len(), "group");
        format!("BLOCKED: {groups} cannot be repaired or drained.")
    } else if !waiting_for.is_empty() {
        format!("WAITING: members are down, joining, leaving or about to stop: {waiting_for}.")
    } else {
        "REBALANCING: starting shards and choosing leaders.".to_owned()
    }
}

pub(super) fn status(status: &RebalanceStatus, names: &NodeNames) -> String {
    let factor = status.replication_factor;
    let summary = summary(status, names);
    let sections = [
        format!(
            "{summary}\nThe replication factor is {factor}. {}\n",
            shards(status)
        ),
        moves(&status.moving, names),
        blocked(status),
        nodes(status, names),
    ];
    join(sections)
}

/// Describes the moves that would follow with the replication factor `factor`.
pub(super) fn dry_run(status: &RebalanceStatus, names: &NodeNames, factor: u32) -> String {
    let all = [&status.moving[..], &status.planned].concat();
    let sections = [
        format!(
            "Rebalancing would make {} and copy about {}. {}\nNothing was changed.\n",
            count(all.len(), "move"),
            copied_bytes(all.iter()),
            shards(status),
        ),
        moves(&all, names),
        blocked(status),
        nodes(status, names),
        redundancy_warnings(&status.nodes, factor),
    ];
    join(sections)
}

/// Warns if the planned placement has too few nodes, or loses the zones that it needs.
fn redundancy_warnings(nodes: &[NodeShare], factor: u32) -> String {
    let remaining = nodes.iter().filter(|it| it.planned_replicas > 0);
    let zones_before = BTreeSet::from_iter(nodes.iter().map(|it| &it.zone)).len();
    let zones_after = BTreeSet::from_iter(remaining.clone().map(|it| &it.zone)).len();
    let (members, mut text) = (remaining.count(), String::new());
    if members < factor as usize {
        text += &format!(
            "Warning: each shard would have {} instead of {factor}, because there are too few \
             members. Draining or removing a member then requires --allow-fewer-replicas.\n",
            count(members, "replica")
        );
    }
    if zones_after < zones_before.min(ZONES_MIN) {
        text += &format!(
            "Warning: only {} would remain, so the failure of a zone would stop shards.\n",
            count(zones_after, "zone")
        );
    }
    text
}

fn join(sections: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(sections.into_iter().filter(|it| !it.is_empty())).join("\n")
}

fn copied_bytes<'a>(moves: impl Iterator<Item = &'a ReplicaMove>) -> String {
    format_bytes(moves.map(|it| it.bytes * it.to.len() as u64).sum())
}

fn shards(status: &RebalanceStatus) -> String {
    let shards = count(status.shard_count.into(), "shard");
    match status.planned_shard_count {
        planned if planned > status.shard_count => {
            format!("The cluster grows from {shards} to {planned}.")
        }
        _ => format!("The cluster has {shards}."),
    }
}

fn moves(moves: &[ReplicaMove], names: &NodeNames) -> String {
    if moves.is_empty() {
        return String::new();
    }
    let list = |ids: &[String]| match ids {
        [] => "-".to_owned(),
        ids => names.list(ids),
    };
    let mut table = table::plain(&["GROUP", "FROM", "TO", "BACKLOG", "REASON"]);
    for it in moves {
        let reason = it.reason.as_deref().unwrap_or("in progress").to_owned();
        let size = format_bytes(it.bytes);
        table.add_row([it.group.clone(), list(&it.from), list(&it.to), size, reason]);
    }
    table::text(&table)
}

fn blocked(status: &RebalanceStatus) -> String {
    let explanations = [
        (
            "no-majority",
            "Too many voters are down. Start them, or see `squorum status`.",
        ),
        (
            "no-destination",
            "No running node in a suitable zone has enough space. Add a node, or remove a lost one.",
        ),
    ];
    let lines = explanations.iter().filter_map(|(reason, explanation)| {
        let groups = status.blocked.iter().filter(|it| it.reason == *reason);
        let mut named = Vec::from_iter(groups.clone().take(NAMED_MAX).map(|it| it.group.clone()));
        let others = groups.count() - named.len();
        named.extend((others > 0).then(|| format!("and {others} more")));
        (!named.is_empty()).then(|| format!("Cannot move {}.\n{explanation}\n", named.join(", ")))
    });
    lines.collect()
}

/// Lists each node's share. `REPLICAS` is its number of shards, now and after rebalancing, and
/// `LEADERS` is the number of groups that it should lead afterward.
fn nodes(status: &RebalanceStatus, names: &NodeNames) -> String {
    let mut table = table::plain(&["NODE", "ZONE", "REPLICAS", "LEADERS", "BACKLOG"]);
    let mut nodes = Vec::from_iter(&status.nodes);
    nodes.sort_by_key(|it| (names.get(&it.node).len(), names.get(&it.node)));
    for node in nodes {
        table.add_row([
            names.get(&node.node).to_owned(),
            node.zone.as_deref().unwrap_or("-").to_owned(),
            match node.planned_replicas {
                planned if planned == node.replicas => planned.to_string(),
                planned => format!("{} -> {planned}", node.replicas),
            },
            node.planned_leaders.to_string(),
            format_bytes(node.bytes),
        ]);
    }
    table::text(&table)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the warnings for draining the first of several nodes, whose zones are the letters.
    fn warnings(zones: &str) -> String {
        let nodes = zones.chars().zip(0..).map(|(zone, number)| NodeShare {
            node: format!("node{number}"),
            zone: Some(zone.to_string()),
            replicas: 1,
            planned_replicas: number,
            planned_leaders: 0,
            bytes: 0,
        });
        redundancy_warnings(&Vec::from_iter(nodes), 3)
    }

    #[test]
    fn a_preview_warns_of_lost_redundancy() {
        assert_eq!(["aabc", "abcd", "aaaa"].map(warnings), [""; 3]);
        assert!(warnings("aaa").contains("2 replicas instead of 3"));
        assert!(warnings("abcc").contains("only 2 zones"));
    }
}
