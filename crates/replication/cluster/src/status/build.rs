use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use squorum_meta::{ClusterMembership, GroupPlacement, MemberState};
use squorum_types::{GroupId, NodeId};

use super::findings::findings;
use super::{
    ClusterHealth, ClusterStatus, FeatureLevels, GroupCondition, GroupStatus, MembershipStatus,
    NodeNames, NodeState, NodeStatus, ReplicaStatus, Severity, WaitingNode, damage, file_systems,
    placement, placement_findings, push, topology,
};
use crate::view::majority;
use crate::{ClusterRecord, GroupReport, JoiningNode, ObservedMember, Seed};

/// The inputs from which a [`ClusterStatus`] is computed.
#[derive(Debug)]
pub struct StatusInput<'a> {
    pub record: &'a ClusterRecord,
    pub membership: &'a ClusterMembership,
    pub waiting: &'a [JoiningNode],
    pub this_node: NodeId,
    /// This node's seeds, excluding its own address.
    pub other_seeds: &'a [Seed],
    /// All members, ordered by ID.
    pub members: &'a [ObservedMember],
    /// The current address of each member.
    pub addresses: &'a BTreeMap<NodeId, String>,
    pub names: &'a NodeNames,
    pub feature_levels: FeatureLevels,
}

/// The state of a Raft group, combined from the reports of its replicas.
pub(super) struct ObservedGroup<'a> {
    pub(super) group: GroupId,
    /// The group's leader, if it is alive and makes progress.
    pub(super) leader: Option<NodeId>,
    /// The group's leader, if it makes no progress.
    pub(super) stalled_leader: Option<NodeId>,
    pub(super) term: u64,
    /// The highest log index that any replica has reported.
    pub(super) last_log_index: u64,
    pub(super) placed: &'a GroupPlacement,
    /// The voters according to the membership, which may differ from the reported ones.
    expected_voters: BTreeSet<NodeId>,
    pub(super) condition: Option<GroupCondition>,
    /// Each member that stores the group, and its latest report for this group, if any.
    pub(super) replicas: Vec<(&'a ObservedMember, Option<&'a GroupReport>)>,
}

pub fn cluster_status(input: &StatusInput<'_>) -> ClusterStatus {
    let mut status = operational_status(input);
    let findings = topology::findings(input).chain(placement_findings::layout(input));
    for finding in findings
        .chain(push::findings(input))
        .chain(damage::findings(input))
        .chain(file_systems::findings(input))
    {
        status.add(finding);
    }
    status
}

/// Returns `true` if the members and groups are healthy. The findings that only [`cluster_status`]
/// adds are ignored, because they may never go away.
pub(crate) fn is_stable(input: &StatusInput<'_>) -> bool {
    operational_status(input).health == ClusterHealth::Healthy
}

fn operational_status(input: &StatusInput<'_>) -> ClusterStatus {
    let groups = input.membership.placement.iter();
    let groups = Vec::from_iter(groups.map(|(group, placed)| observed_group(input, group, placed)));
    let findings = findings(input, &groups);
    let has_leader = groups.iter().any(|group| group.leader.is_some());
    let health = if !has_majority(input) || !has_leader {
        ClusterHealth::NoQuorum
    } else if findings.iter().any(|f| f.severity > Severity::Info) {
        ClusterHealth::Degraded
    } else {
        ClusterHealth::Healthy
    };
    let members = input.members.iter();
    ClusterStatus {
        cluster_id: Some(input.record.cluster_id.to_string()),
        this_node: Some(input.this_node.to_string()),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        feature_level: Some(input.feature_levels.lowest),
        max_round_trip_ms: Some(input.record.limits.max_round_trip_ms()),
        health,
        placement: Some(placement::placement_status(input.membership, input.members)),
        nodes: members
            .map(|member| node_status(input, member, &groups))
            .collect(),
        waiting: input.waiting.iter().map(waiting).collect(),
        groups: groups.iter().map(group_status).collect(),
        findings,
    }
}

pub(super) fn has_majority(input: &StatusInput<'_>) -> bool {
    alive_count(input) >= majority(voting_members(input).count())
}

/// Returns `true` if every group of `member` would still have a majority without it. A member can
/// only be replaced if this is the case.
pub(super) fn has_majority_without(input: &StatusInput<'_>, member: NodeId) -> bool {
    quorums(input).all(|(group, voters)| {
        let others = voters.iter().filter(|node| **node != member);
        let running = others.filter(|it| placement::is_running(input.members, **it, group));
        (group != GroupId::META && !voters.contains(&member))
            || running.count() >= majority(voters.len())
    })
}

/// Returns the voters of each group.
pub(super) fn quorums<'a>(
    input: &StatusInput<'a>,
) -> impl Iterator<Item = (GroupId, BTreeSet<NodeId>)> + use<'a> {
    let groups = input.membership.placement.iter();
    groups.map(|(group, placed)| (group, placed.replicas.clone()))
}

/// Returns the members that count toward the cluster's majority, which are the voters of the
/// metadata group.
pub(super) fn voting_members<'a>(
    input: &StatusInput<'a>,
) -> impl Iterator<Item = &'a ObservedMember> {
    let voters = input.membership.voters(GroupId::META);
    input
        .members
        .iter()
        .filter(move |it| voters.contains(&it.node))
}

/// Returns the zone that a member last reported, or else the one in the membership.
pub(super) fn zone<'a>(input: &StatusInput<'a>, member: &'a ObservedMember) -> Option<&'a str> {
    let reported = member.report.as_ref().map(|report| report.zone.as_str());
    let stored = || Some(input.membership.member(member.node)?.zone.as_str());
    reported.or_else(stored).filter(|zone| !zone.is_empty())
}

/// Returns the number of voting members that are alive.
pub(super) fn alive_count(input: &StatusInput<'_>) -> usize {
    voting_members(input)
        .filter(|member| member.is_alive)
        .count()
}

/// Returns a member's address for display, or an empty string if the address is unknown.
pub(super) fn address(input: &StatusInput<'_>, node: NodeId) -> String {
    let recorded = || {
        input
            .record
            .member(node)
            .map(|member| member.address.clone())
    };
    let address = input.addresses.get(&node).cloned().or_else(recorded);
    address.unwrap_or_default()
}

/// Combines the members' reports for `group`. If the reports disagree about the leader, we trust
/// the live replica with the highest term.
fn observed_group<'a>(
    input: &StatusInput<'a>,
    group: GroupId,
    placed: &'a GroupPlacement,
) -> ObservedGroup<'a> {
    let report = |member: &'a ObservedMember| member.report.as_deref()?.group(group);
    let members = input.members.iter();
    let holders = members.filter(|it| input.membership.holds(it.node, group));
    let replicas: Vec<_> = holders.map(|member| (member, report(member))).collect();
    let alive = replicas.iter().filter(|(member, _)| member.is_alive);
    let alive = alive.filter_map(|(_, report)| *report);
    // Among reports with the same term, prefer one that knows the leader. They cannot conflict,
    // because each term has at most one leader.
    let newest = alive.max_by_key(|report| (report.term, report.leader));
    let is_alive = |node: &NodeId| input.members.iter().any(|m| m.node == *node && m.is_alive);
    let condition = placement::condition(input.membership, input.members, group);
    // A replica may still name its last leader after the group has lost its majority.
    let leader = newest.and_then(|report| report.leader).filter(is_alive);
    let leader = leader.filter(|_| condition != Some(GroupCondition::Unavailable));
    let stalled_leader = leader.filter(|leader| {
        let mut own = replicas.iter().filter(|(member, _)| member.node == *leader);
        own.any(|(_, report)| report.is_some_and(|it| it.is_stalled))
    });
    let known = replicas.iter().filter_map(|(_, report)| *report);
    ObservedGroup {
        group,
        leader: leader.filter(|_| stalled_leader.is_none()),
        stalled_leader,
        term: newest.map_or(0, |report| report.term),
        last_log_index: known.map(|report| report.last_log_index).max().unwrap_or(0),
        placed,
        expected_voters: input.membership.voters(group),
        condition,
        replicas,
    }
}

fn node_status(
    input: &StatusInput<'_>,
    member: &ObservedMember,
    groups: &[ObservedGroup<'_>],
) -> NodeStatus {
    let leads = groups
        .iter()
        .filter(|group| group.leader == Some(member.node));
    let report = member.report.as_ref();
    let disk = report.and_then(|report| report.disk);
    let clock_offset = member.clock_offset.filter(|_| member.is_alive);
    let row = input.membership.member(member.node);
    let (replaces, fitness) = (row.and_then(|it| it.replaces), member.fitness());
    let cut_members = fitness.into_iter().flat_map(|it| &it.cut_members);
    let own_offset = (member.node == input.this_node).then_some(0);
    NodeStatus {
        id: member.node.to_string(),
        name: input.names.name(member.node).map(str::to_owned),
        zone: zone(input, member).map(str::to_owned),
        address: address(input, member.node),
        state: if member.is_alive {
            NodeState::Alive
        } else {
            NodeState::Unreachable
        },
        membership: membership_status(input.membership, member.node),
        replaces: replaces.map(|node| node.to_string()),
        last_seen_ms: member.last_seen.map(as_ms),
        version: report.map(|report| report.version.clone()),
        leader_count: leads.count() as u32,
        replica_count: placement::held_shards(input.membership, member.node) as u32,
        disk_free_bytes: disk.map(|disk| disk.free_bytes),
        disk_total_bytes: disk.map(|disk| disk.total_bytes),
        clock_offset_ms: clock_offset.map(|offset| offset.offset_ms).or(own_offset),
        standing: fitness.map(|it| it.standing),
        cost_ms: fitness.map(|it| crate::fitness::as_ms(it.cost.total())),
        cut_members: cut_members.map(NodeId::to_string).collect(),
        has_stop_permit: row.is_some_and(|it| it.stop_permit.is_some()),
        scrub: report
            .and_then(|it| it.scrub.as_ref())
            .map(damage::scrub_status),
    }
}

/// The list of observed nodes is updated separately from the membership, so it can include a node
/// that has just been removed or admitted.
fn membership_status(membership: &ClusterMembership, node: NodeId) -> MembershipStatus {
    match membership.member(node).map(|member| member.state) {
        None if membership.is_removed(node) => MembershipStatus::Leaving,
        None | Some(MemberState::Admitted | MemberState::Joining) => MembershipStatus::Joining,
        Some(MemberState::Leaving) => MembershipStatus::Leaving,
        Some(MemberState::Active) => MembershipStatus::Active,
    }
}

fn waiting(candidate: &JoiningNode) -> WaitingNode {
    WaitingNode {
        id: candidate.node.to_string(),
        name: Some(candidate.name.clone()).filter(|name| !name.is_empty()),
        address: candidate.address.clone(),
    }
}

fn group_status(group: &ObservedGroup<'_>) -> GroupStatus {
    let voters = group.voters();
    let replicas = group.replicas.iter().map(|(member, report)| {
        let digest = report.and_then(|report| report.latest_digest);
        ReplicaStatus {
            node: member.node.to_string(),
            is_voter: voters.contains(&member.node),
            applied_index: report.map(|report| report.applied_index),
            // This comes from the last report, so it is out of date for a member behind a cut link.
            lag_entries: report.map(|report| group.lag_entries(report)),
            is_current: member.is_alive.then(|| member.is_current(group.group)),
            digest: digest.map(|at| format!("{:016x}", at.digest)),
            digest_index: digest.map(|at| at.index),
        }
    });
    let target = (!group.placed.is_settled()).then_some(&group.placed.target);
    GroupStatus {
        condition: group.condition,
        moving_to: target.map(|nodes| nodes.iter().map(NodeId::to_string).collect()),
        name: group.group.to_string(),
        leader: group.leader.map(|leader| leader.to_string()),
        is_stalled: group.stalled_leader.is_some(),
        term: group.term,
        replicas: replicas.collect(),
    }
}

impl ObservedGroup<'_> {
    /// Returns the group's voters, as reported by its leader. If there is no leader, uses the
    /// report of the replica with the highest applied index.
    pub(super) fn voters(&self) -> BTreeSet<NodeId> {
        // The reports can still describe the configuration from before the last move.
        if self.placed.is_settled() && self.expected_voters == self.placed.replicas {
            return self.expected_voters.clone();
        }
        let reports = self.replicas.iter();
        let reports = reports.filter_map(|(member, report)| Some((member.node, (*report)?)));
        let best =
            reports.max_by_key(|(node, report)| (Some(*node) == self.leader, report.applied_index));
        let reported = best.map(|(_, report)| &report.membership.voters);
        reported.unwrap_or(&self.expected_voters).clone()
    }

    pub(super) fn lag_entries(&self, report: &GroupReport) -> u64 {
        self.last_log_index.saturating_sub(report.applied_index)
    }
}

fn as_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
