//! Formats the cluster status as text. The output starts with a one-line summary, followed by any
//! findings and the tables of nodes and Raft groups.

use comfy_table::{CellAlignment, Table};
use squorum_admin_api::status::{
    ClusterStatus, Finding, FindingKind, GroupCondition, GroupStatus, MembershipStatus, NodeState,
    NodeStatus, Severity, Standing,
};
use squorum_client::output::count;
use squorum_client::table;

use super::{Condition, findings, placement};
use crate::node_names::NodeNames;
use crate::scrub::time;

const UNKNOWN: &str = "-";
pub(super) const METADATA_GROUP: &str = "meta";

/// Formats the status. The tables of a large cluster contain only the rows that need attention.
pub(super) fn format(status: &ClusterStatus) -> String {
    let nodes = placement::notable_nodes(status);
    format_with(status, &nodes, &placement::notable_groups(status))
}

pub(super) fn format_all(status: &ClusterStatus) -> String {
    format_with(
        status,
        &Vec::from_iter(&status.nodes),
        &Vec::from_iter(&status.groups),
    )
}

/// Formats the table of all members.
pub(crate) fn format_nodes(status: &ClusterStatus) -> String {
    nodes_table(status, &Vec::from_iter(&status.nodes))
}

fn format_with(status: &ClusterStatus, nodes: &[&NodeStatus], groups: &[&GroupStatus]) -> String {
    let names = NodeNames::new(status);
    let mut text = conclusion(status) + &placement::summary(status);
    text += &findings::format(&status.findings);
    // If some nodes are left out, all of them are summarized by zone.
    if nodes.len() < status.nodes.len() {
        text += &format!("\n{}", placement::zones_table(status));
    }
    if !nodes.is_empty() {
        text += &format!("\n{}", nodes_table(status, nodes));
    }
    if !groups.is_empty() {
        text += &format!("\n{}", groups_table(groups, &names));
    }
    text += &placement::omitted(
        status.nodes.len() - nodes.len(),
        status.groups.len() - groups.len(),
    );
    text + "\n" + &footer(status, &names)
}

pub(crate) fn conclusion(status: &ClusterStatus) -> String {
    let condition = Condition::from(status.health);
    let label = condition.label();
    if status.nodes.is_empty() {
        let mut kinds = status.findings.iter().filter_map(Finding::kind);
        return match kinds.any(|kind| kind == FindingKind::HistoryConflict) {
            true => format!("{label}: this node has stopped serving.\n"),
            false => format!("{label}: this node is still starting.\n"),
        };
    }
    let up = status
        .nodes
        .iter()
        .filter(|node| node.state == NodeState::Alive)
        .count();
    let verb = if up == 1 { "is" } else { "are" };
    let nodes = count(status.nodes.len(), "node");
    let mut text = format!(
        "{label}: {up} of {nodes} {verb} up and {}.",
        leadership(&status.groups)
    );
    let findings = status.findings.iter();
    match findings
        .filter(|finding| finding.severity > Severity::Info)
        .count()
    {
        problems if problems == 0 || condition != Condition::Degraded => {}
        1 => text += " 1 problem needs attention.",
        problems => text += &format!(" {problems} problems need attention."),
    }
    if let Some(drops) = dropped_notifications(status) {
        text += &format!(" However, {}.", drops.what);
    }
    text + "\n"
}

/// Returns the first finding about dropped notifications or runs. It does not affect the cluster's
/// health, but it means that messages were lost.
pub(crate) fn dropped_notifications(status: &ClusterStatus) -> Option<&Finding> {
    let mut findings = status.findings.iter();
    findings.find(|it| {
        matches!(
            it.kind(),
            Some(FindingKind::NotificationsDropped | FindingKind::ScheduleRunsLost)
        )
    })
}

/// Describes which Raft groups have no leader, for use in the summary line.
fn leadership(groups: &[GroupStatus]) -> String {
    let in_use = groups
        .iter()
        .filter(|it| it.condition != Some(GroupCondition::Starting));
    let leaderless = Vec::from_iter(in_use.filter(|group| group.leader.is_none()));
    match leaderless[..] {
        [] => "every shard has a leader".to_owned(),
        [group] if group.name == METADATA_GROUP => "the metadata group has no leader".to_owned(),
        [group] => format!("{} has no leader", group.name),
        _ if leaderless.len() == groups.len() => "no shard has a leader".to_owned(),
        _ => format!(
            "{} of {} Raft groups have no leader",
            leaderless.len(),
            groups.len()
        ),
    }
}

fn footer(status: &ClusterStatus, names: &NodeNames) -> String {
    let passes = status.nodes.iter().filter_map(|node| node.scrub.as_ref());
    let mut text = match passes.map(|it| it.completed_at_ms).min() {
        Some(Some(at_ms)) => format!(
            "Every running node has been scrubbed since {}.\n",
            time(at_ms)
        ),
        Some(None) => "The first scrub has not finished yet.\n".to_owned(),
        None => String::new(),
    };
    if let Some(id) = &status.cluster_id {
        text += &match status.feature_level {
            Some(level) => format!("Cluster {id}, feature level {level}. "),
            None => format!("Cluster {id}. "),
        };
    }
    let node = status.this_node.as_deref();
    let node = node.map_or("a starting node", |id| names.get(id));
    text + &format!("Reported by {node} (version {}).\n", status.version)
}

fn nodes_table(status: &ClusterStatus, nodes: &[&NodeStatus]) -> String {
    let has_zones = status.nodes.iter().any(|node| node.zone.is_some());
    let shard_count = status
        .groups
        .iter()
        .filter(|it| it.name != METADATA_GROUP)
        .count();
    let has_shares = status
        .nodes
        .iter()
        .any(|node| node.replica_count as usize != shard_count);
    let mut header = vec![
        "NODE",
        "STATE",
        "ID",
        "ADDRESS",
        "VERSION",
        "LAST SEEN",
        "GROUPS LED",
        "DISK FREE",
        "CLOCK OFFSET",
    ];
    if has_shares {
        header.insert(6, "SHARDS");
    }
    if has_zones {
        header.insert(2, "ZONE");
    }
    let mut table = table::plain(&header);
    let mut nodes = nodes.to_vec();
    // Compare the lengths first, so that node10 follows node9.
    let length = |node: &NodeStatus| node.name.as_ref().map(String::len);
    nodes.sort_by_key(|&node| (&node.zone, length(node), &node.name));
    for node in nodes {
        let is_this_node = status.this_node.as_ref() == Some(&node.id);
        let is_cut = status
            .nodes
            .iter()
            .any(|it| it.cut_members.contains(&node.id));
        let mut row = node_row(node, is_this_node, is_cut).to_vec();
        if has_shares {
            row.insert(6, node.replica_count.to_string());
        }
        if has_zones {
            row.insert(2, or_unknown(node.zone.as_ref()));
        }
        table.add_row(row);
    }
    align_right(&mut table, 5 + usize::from(has_zones)..header.len());
    table::text(&table)
}

fn node_row(node: &NodeStatus, is_this_node: bool, is_cut: bool) -> [String; 9] {
    let state = match (node.state, node.membership) {
        (NodeState::Alive, MembershipStatus::Active) => match node.standing.unwrap_or_default() {
            // The holder of a stop permit keeps serving, and is shown as `may stop`.
            _ if node.has_stop_permit => "may stop",
            Standing::Eligible => "up",
            Standing::Recovering => "recovering",
            Standing::BadlyConnected => "LINK CUT",
            Standing::Slow => "SLOW",
        },
        (NodeState::Alive, MembershipStatus::Joining) => "joining",
        (NodeState::Alive, MembershipStatus::Leaving) => "leaving",
        (NodeState::Unreachable, _) if is_cut => "LINK CUT",
        (NodeState::Unreachable, _) => "UNREACHABLE",
    };
    let last_seen = match node.last_seen_ms {
        _ if is_this_node => "this node".to_owned(),
        Some(ago_ms) => format!("{} ago", duration(ago_ms)),
        None => "never".to_owned(),
    };
    [
        or_unknown(node.name.as_ref()),
        state.to_owned(),
        node.id.clone(),
        node.address.clone(),
        or_unknown(node.version.as_ref()),
        last_seen,
        node.leader_count.to_string(),
        or_unknown(node.disk_free_bytes.map(bytes)),
        or_unknown(node.clock_offset_ms.map(|offset| format!("{offset:+} ms"))),
    ]
}

fn groups_table(groups: &[&GroupStatus], names: &NodeNames) -> String {
    let mut header = vec![
        "RAFT GROUP",
        "LEADER",
        "VOTERS",
        "TERM",
        "APPLIED INDEX",
        "LAG (ENTRIES)",
    ];
    let has_states = groups
        .iter()
        .any(|it| placement::state(it, names).is_some());
    header.extend(has_states.then_some("STATE"));
    let mut table = table::plain(&header);
    for group in groups {
        let state = has_states.then(|| placement::state(group, names).unwrap_or("ok".to_owned()));
        table.add_row(group_row(group, names).into_iter().chain(state));
    }
    align_right(&mut table, 3..5);
    table::text(&table)
}

fn group_row(group: &GroupStatus, names: &NodeNames) -> [String; 6] {
    let mut replicas = Vec::from_iter(&group.replicas);
    replicas.sort_by_key(|replica| names.get(&replica.node).to_owned());
    let voters = replicas.iter().filter(|replica| replica.is_voter);
    let voters = names.list(voters.map(|replica| &replica.node));
    // All other members are learners of the metadata group, and are often a few entries behind.
    let has_many_learners = group.name == METADATA_GROUP;
    let listed = replicas
        .iter()
        .filter(|it| it.is_voter || !has_many_learners);
    let lags = listed.filter_map(|replica| {
        let name = names.get(&replica.node);
        match replica.lag_entries {
            Some(0) => None,
            Some(lag) => Some(format!("{name}: {lag}")),
            None => Some(format!("{name}: unknown")),
        }
    });
    let lags = Vec::from_iter(lags).join(", ");
    let leader = group.leader.as_deref();
    [
        group.name.clone(),
        leader
            .map_or(if group.is_stalled { "STALLED" } else { "NONE" }, |id| {
                names.get(id)
            })
            .to_owned(),
        or_unknown(Some(voters).filter(|voters| !voters.is_empty())),
        group.term.to_string(),
        or_unknown(
            replicas
                .iter()
                .filter_map(|replica| replica.applied_index)
                .max(),
        ),
        if lags.is_empty() {
            "none".to_owned()
        } else {
            lags
        },
    ]
}

pub(super) fn align_right(table: &mut Table, columns: std::ops::Range<usize>) {
    for index in columns {
        if let Some(column) = table.column_mut(index) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
}

fn or_unknown(value: Option<impl ToString>) -> String {
    value.map_or_else(|| UNKNOWN.to_owned(), |value| value.to_string())
}

/// Formats a duration in milliseconds, seconds or minutes, depending on its length.
fn duration(ms: u64) -> String {
    match ms {
        0..1_000 => format!("{ms} ms"),
        1_000..120_000 => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
        _ => format!("{} min", ms / 60_000),
    }
}

pub(crate) fn bytes(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["KiB", "MiB", "GiB", "TiB", "PiB"];
    let mut value = bytes as f64 / 1024.0;
    let mut unit = 0;
    while value >= 1024.0 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    format!("{value:.1} {}", UNITS[unit])
}
