//! Detects problems with the members and Raft groups, and describes each one for the operator.

use std::collections::BTreeMap;

use squorum_meta::{Member, MemberState};
use squorum_types::{GroupId, NodeId};

use super::build::{
    ObservedGroup, StatusInput, address, alive_count, has_majority, has_majority_without,
    voting_members,
};
use super::history_conflict::history_conflict;
use super::names::{counted, is_valid_argument, short_list};
use super::placement::{held_shards, shards_in};
use super::upgrade::{UPGRADE_REMAINING_NODES, upgrade};
use super::{
    Finding, FindingKind, GroupCondition, Severity, impairment, placement_findings, unreachable,
};
use crate::view::majority;
use crate::{DiskSpace, JoiningNode, ObservedMember, RejectedPeer};

/// A clock is reported as wrong if it is off by more than this amount, which is enough to affect
/// the timestamps in the log.
const CLOCK_OFFSET_MS_MAX: u64 = 1_000;
const GIB: u64 = 1 << 30;

/// The advice for every finding that is caused by a lost majority. The text is shared so that the CLI
/// prints it only once.
pub(super) const RESTORE_MAJORITY: &str = "Start the unreachable members with their data directories, or restore network \
     connectivity to them. If a machine has failed, you can move its data directory to another \
     machine. Keep the data directories of all nodes. If the other members are still serving \
     requests, then only this node is cut off, and you can direct your clients to the other \
     members. If their disks are permanently lost, use `squorum backup salvage` as described in \
     docs/operate/disaster-recovery.md.";

/// Returns the findings ordered from most to least severe.
///
/// While the cluster has no majority, no finding recommends changing the membership or discarding
/// data.
pub(super) fn findings(input: &StatusInput<'_>, groups: &[ObservedGroup<'_>]) -> Vec<Finding> {
    let members = input.members.iter();
    let mut findings = unreachable::findings(input);
    findings.extend(cut_off(input));
    findings.extend(placement_findings::redundancy(input));
    findings.extend(leaderless(input, groups));
    findings.extend(impairment::findings(input, groups));
    findings.extend(groups.iter().filter_map(|group| diverged(input, group)));
    findings.extend(wrong_clocks(input));
    findings.extend(
        members
            .clone()
            .filter_map(|member| state_write_failure(input, member)),
    );
    findings.extend(members.filter_map(|member| full_disk(input, member)));
    findings.extend(several_versions(input));
    findings.extend(upgrade(input).filter(|_| has_majority(input)));
    findings.extend(membership_changes(input));
    findings.extend(
        input
            .waiting
            .iter()
            .map(|candidate| waiting(input, candidate)),
    );
    findings.extend(rejected_nodes(input));
    // The sort is stable, so findings of equal severity keep the order above.
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    findings
}

fn cut_off(input: &StatusInput<'_>) -> Option<Finding> {
    if has_majority(input) {
        return None;
    }
    let all = voting_members(input).count();
    let (alive, needed) = (alive_count(input), majority(all));
    let voters = match input.membership.is_fully_replicated() {
        true => "members, including itself",
        false => "voters of the metadata group",
    };
    Some(Finding::new(
        FindingKind::NoQuorum,
        "this node cannot reach a majority of the cluster",
        format!(
            "This node can reach {alive} of {all} {voters}, but needs {needed} for a majority."
        ),
        RESTORE_MAJORITY,
    ))
}

/// Returns a finding for each member that is joining or leaving the cluster.
fn membership_changes(input: &StatusInput<'_>) -> Vec<Finding> {
    let finding = |member: &Member| {
        let node = input.names.label(member.node);
        let (kind, change) = match (member.state, member.replaces) {
            (MemberState::Active, _) => return None,
            (MemberState::Leaving, _) => {
                (FindingKind::NodeLeaving, "leaving the cluster".to_owned())
            }
            (_, Some(replaced)) => {
                let change = format!("replacing node {}", input.names.label(replaced));
                (FindingKind::NodeJoining, change)
            }
            (_, None) => (FindingKind::NodeJoining, "joining the cluster".to_owned()),
        };
        let count = held_shards(input.membership, member.node);
        Some(Finding::new(
            kind,
            format!("node {node} is {change}"),
            format!("The node currently stores {}.", counted(count, "shard")),
            "No action is needed. If the change makes no progress, run `squorum cluster \
                 rebalance status` to see what it is waiting for.",
        ))
    };
    let members = input.membership.members.iter();
    members.filter_map(finding).collect()
}

fn waiting(input: &StatusInput<'_>, candidate: &JoiningNode) -> Finding {
    let node = candidate.node;
    let mut members = input.members.iter();
    // Guess which member this node is meant to replace. Prefer a member that has the same address,
    // and otherwise pick any unreachable member.
    let has_same_address =
        |member: &&ObservedMember| address(input, member.node) == candidate.address;
    let lost = members
        .clone()
        .find(has_same_address)
        .or_else(|| members.find(|member| !member.is_alive));
    let level = input.feature_levels.meta;
    let stopped_shards = shards_in(input.membership, input.members, GroupCondition::Unavailable);
    let next_step = match lost.map(|lost| input.names.label(lost.node)) {
        _ if !has_majority(input) => {
            "A new node cannot restore the majority, because a majority is needed to add \
             it. First start the unreachable members with their data directories."
                .to_owned()
        }
        _ if candidate.feature_level < level => format!(
            "Start the node with the same version as the members. The cluster requires \
             feature level {level}, but the node supports only level {}.",
            candidate.feature_level
        ),
        _ if !stopped_shards.is_empty() => format!(
            "A new node cannot restore the majority of a shard. First start the unreachable members, \
             or run `squorum shard recover` if they are lost. Then run `squorum node add {node}`."
        ),
        Some(lost) => format!(
            "If node {lost} is permanently lost, run `squorum node replace {lost}`. To \
             add the new node as an additional member instead, run `squorum node add \
             {node}`."
        ),
        None => format!("Run `squorum node add {node}` to add the node to the cluster."),
    };
    let why = match candidate.replaces {
        Some(lost) => format!(
            "The node used to be member {}, but has lost its data.",
            input.names.label(lost)
        ),
        None => "The node's data directory was empty when it started.".to_owned(),
    };
    let name = Some(&candidate.name).filter(|name| is_valid_argument(name) && !name.is_empty());
    let name = name.map(|name| format!(" ({name})")).unwrap_or_default();
    let address = &candidate.address;
    let what = format!("node {node}{name} at {address} is waiting to join");
    Finding::new(FindingKind::NodeWaitingToJoin, what, why, next_step)
}

/// Returns one finding per rejected node, even if several members have rejected it.
fn rejected_nodes(input: &StatusInput<'_>) -> Vec<Finding> {
    let alive = input.members.iter().filter(|member| member.is_alive);
    let reports = alive.filter_map(|member| member.report.as_deref());
    let rejected = reports.flat_map(|report| &report.rejected);
    let rejected: BTreeMap<_, _> = rejected
        .map(|rejected| ((rejected.node, &rejected.address), rejected))
        .collect();
    let finding = |rejected| rejected_node(input, rejected);
    rejected.into_values().map(finding).collect()
}

fn rejected_node(input: &StatusInput<'_>, rejected: &RejectedPeer) -> Finding {
    if rejected.has_history_conflict {
        return history_conflict(input, rejected);
    }
    let (node, address) = (input.names.label(rejected.node), &rejected.address);
    let next_step = if has_majority(input) {
        format!(
            "Stop the node at {address}. To add it as a new member, restart it with an \
             empty data directory."
        )
    } else {
        format!(
            "Stop the node at {address} and keep its data directory. Then start node \
             {node} from the most recent copy of its data."
        )
    };
    Finding::new(
        FindingKind::NodeRejected,
        format!("the node at {address} was rejected as a copy of node {node}"),
        format!("The node failed the identity check: {}.", rejected.reason),
        next_step,
    )
}

/// Reports the groups that have no leader. They are combined into one finding, because losing the
/// majority affects every group at once.
fn leaderless(input: &StatusInput<'_>, groups: &[ObservedGroup<'_>]) -> Option<Finding> {
    // A shard without a majority has a finding of its own, and a new shard is not in use yet.
    let is_explained = |group: &ObservedGroup<'_>| match group.condition {
        Some(GroupCondition::Unavailable) => has_majority(input),
        condition => condition == Some(GroupCondition::Starting),
    };
    let names = groups
        .iter()
        .filter(|it| it.leader.or(it.stalled_leader).is_none() && !is_explained(it));
    let names: Vec<_> = names.map(|group| group.group.to_string()).collect();
    let what = match &names[..] {
        [] => return None,
        [name] => format!("Raft group {name} has no leader"),
        _ => format!("Raft groups {} have no leader", short_list(names)),
    };
    let (why, next_step) = if has_majority(input) {
        (
            "An election is in progress, or the members cannot communicate reliably \
             enough to complete one.",
            "Wait a few seconds. If the problem persists, check for slow disks and for \
             network problems between the nodes.",
        )
    } else {
        (
            "A leader cannot be elected without a majority of the group's voters.",
            RESTORE_MAJORITY,
        )
    };
    Some(Finding::new(FindingKind::NoLeader, what, why, next_step))
}

/// Returns a finding if two replicas of `group` have different digests at the same log index.
fn diverged(input: &StatusInput<'_>, group: &ObservedGroup<'_>) -> Option<Finding> {
    let mut first = BTreeMap::new();
    for (member, report) in &group.replicas {
        for at in report.iter().flat_map(|report| &report.fixed_digests) {
            let (other, digest) = *first.entry(at.index).or_insert((member.node, at.digest));
            if digest != at.digest {
                return Some(Finding::new(
                    FindingKind::ReplicasDiverged,
                    format!(
                        "the replicas of {} on nodes {} and {} have diverged",
                        group.group,
                        input.names.label(other),
                        input.names.label(member.node)
                    ),
                    format!(
                        "After applying log entry {}, the two replicas have different \
                         state digests ({digest:016x} and {:016x}). This indicates a bug \
                         in Squorum or a faulty disk.",
                        at.index, at.digest
                    ),
                    "Report the problem before you restart any node. Keep the data \
                     directories of all nodes.",
                ));
            }
        }
    }
    None
}

/// Returns a finding for each member whose clock is wrong. Clocks are compared with the median, so that
/// a wrong local clock does not cause all other members to be reported.
fn wrong_clocks(input: &StatusInput<'_>) -> Vec<Finding> {
    let offset = |member: &ObservedMember| {
        if member.node == input.this_node {
            return Some((0, 0));
        }
        let offset = member.clock_offset.filter(|_| member.is_alive)?;
        Some((offset.offset_ms, offset.uncertainty_ms))
    };
    let known = input.members.iter();
    let known: Vec<_> = known
        .filter_map(|member| Some((member, offset(member)?)))
        .collect();
    let meta = input.membership.placement.group(GroupId::META);
    let is_timekeeper = |node| meta.is_some_and(|it| it.replicas.contains(node));
    let timekeepers = known
        .iter()
        .filter(|(member, _)| is_timekeeper(&member.node));
    let mut sorted: Vec<_> = timekeepers.map(|(_, (offset_ms, _))| *offset_ms).collect();
    sorted.sort_unstable();
    let Some(median_ms) = sorted.get(sorted.len().saturating_sub(1) / 2) else {
        return Vec::new();
    };
    let wrong = known
        .iter()
        .filter_map(|(member, (offset_ms, uncertainty_ms))| {
            let off_ms = offset_ms.saturating_sub(*median_ms);
            let minimum_ms = off_ms.unsigned_abs().saturating_sub(*uncertainty_ms);
            (minimum_ms > CLOCK_OFFSET_MS_MAX).then(|| wrong_clock(input, member.node, off_ms))
        });
    wrong.collect()
}

fn wrong_clock(input: &StatusInput<'_>, node: NodeId, off_ms: i64) -> Finding {
    let direction = if off_ms > 0 { "ahead of" } else { "behind" };
    Finding::new(
        FindingKind::ClockSkew,
        format!(
            "the clock of node {} is {} ms {direction} the cluster median",
            input.names.label(node),
            off_ms.unsigned_abs()
        ),
        "The cluster's time is the median of the members' clocks, so it stays correct only \
         as long as most of the clocks are correct. A node whose clock is wrong leads a \
         Raft group only if no other node can.",
        "Synchronize the clocks of all nodes, for example with NTP.",
    )
}

/// Returns a finding if a member cannot flush its state store. The member is still running at this
/// point, but it will exit the next time it tries to write to the store.
fn state_write_failure(input: &StatusInput<'_>, member: &ObservedMember) -> Option<Finding> {
    let report = member.report.as_ref().filter(|_| member.is_alive)?;
    let failure = report.state_failure.as_ref()?;
    let node = input.names.label(member.node);
    let next_step = if has_majority_without(input, member.node) {
        format!(
            "Repair the disk and restart the node. If the node has lost its data, start it \
             with an empty data directory and run `squorum node replace {node}`."
        )
    } else {
        "Repair the disk and restart the node. Keep its data directory, because the other \
         members cannot form a majority without this node."
            .to_owned()
    };
    Some(Finding::new(
        FindingKind::StateWriteFailed,
        format!("node {node} cannot write its state to disk"),
        format!("The state store reported an error: {failure}."),
        next_step,
    ))
}

fn full_disk(input: &StatusInput<'_>, member: &ObservedMember) -> Option<Finding> {
    let disk = member.report.as_ref()?.disk?;
    let severity = fullness(disk).filter(|_| member.is_alive)?;
    let node = input.names.label(member.node);
    let (free_mib, total_mib) = (disk.free_bytes >> 20, disk.total_bytes >> 20);
    let finding = Finding::new(
        FindingKind::DiskNearlyFull,
        format!("the disk of node {node} is nearly full"),
        format!("Only {free_mib} MiB of {total_mib} MiB are free."),
        match has_majority(input) {
            true => {
                "Free up disk space or enlarge the disk. You can also free space by receiving \
                 and deleting messages."
            }
            false => "Free up disk space outside the data directory, or enlarge the disk.",
        },
    );
    Some(finding.escalate_if(severity == Severity::Critical))
}

/// Checks whether a disk is nearly full, and returns the severity if so. Free space must be low
/// both as a percentage and in bytes, because a small percentage of a large disk is still plenty of
/// space.
fn fullness(disk: DiskSpace) -> Option<Severity> {
    let below = |percent: u64, bytes: u64| {
        disk.free_bytes < bytes && disk.free_bytes / percent < disk.total_bytes / 100
    };
    if below(3, 4 * GIB) {
        Some(Severity::Critical)
    } else if below(10, 16 * GIB) {
        Some(Severity::Warning)
    } else {
        None
    }
}

fn several_versions(input: &StatusInput<'_>) -> Option<Finding> {
    let mut versions: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for member in input.members.iter().filter(|member| member.is_alive) {
        if let Some(report) = &member.report {
            versions
                .entry(&report.version)
                .or_default()
                .push(input.names.label(member.node));
        }
    }
    if versions.len() < 2 {
        return None;
    }
    let versions = versions.into_iter();
    let versions = versions
        .map(|(version, nodes)| format!("Version {version} runs on {}.", short_list(nodes)));
    Some(Finding::new(
        FindingKind::MixedVersions,
        "the nodes run different versions",
        versions.collect::<Vec<_>>().join(" "),
        UPGRADE_REMAINING_NODES,
    ))
}
