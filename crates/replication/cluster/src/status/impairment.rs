//! Describes partial failures: stalled groups, lagging and slow members, and cut links.

use std::collections::BTreeSet;
use std::time::Duration;

use squorum_types::{GroupId, NodeId, TimeLimits};

use super::build::{ObservedGroup, StatusInput, has_majority, voting_members};
use super::names::short_list;
use super::{Finding, FindingKind, Standing};
use crate::{Cost, ObservedMember};

/// If more links than this are cut, one finding describes all of them.
const SEPARATE_LINKS_MAX: usize = 3;

const KEEP_OTHERS: &str = "Until then, do not stop any other node.";

pub(super) fn findings(input: &StatusInput<'_>, groups: &[ObservedGroup<'_>]) -> Vec<Finding> {
    let mut findings = cut_links(input);
    // Without a majority, every group stalls and every round trip is unanswered.
    if has_majority(input) {
        findings.extend(stalled(input, groups));
        findings.extend(long_round_trip(input));
        findings.extend(input.members.iter().filter_map(|it| impaired(input, it)));
    }
    let alive = input.members.iter().filter(|member| member.is_alive);
    findings.extend(alive.filter_map(|member| lagging(input, groups, member)));
    findings
}

fn stalled(input: &StatusInput<'_>, groups: &[ObservedGroup<'_>]) -> Option<Finding> {
    let stalled = groups.iter().filter(|it| it.stalled_leader.is_some());
    let names = Vec::from_iter(stalled.map(|it| it.group.to_string()));
    let what = match &names[..] {
        [] => return None,
        [name] => format!("Raft group {name} is stalled"),
        _ => format!("Raft groups {} are stalled", short_list(names)),
    };
    let leaders = groups.iter().filter_map(|it| it.stalled_leader);
    let leaders = BTreeSet::from_iter(leaders.map(|node| input.names.label(node)));
    Some(Finding::new(
        FindingKind::GroupStalled,
        what,
        format!(
            "Requests fail because a leader cannot commit entries. This affects the leaderships \
             of {}.",
            short_list(leaders)
        ),
        "Check the network between the nodes, and check their disks.",
    ))
}

/// Describes a round trip to the majority that the cluster's limits do not allow for.
pub fn exceeded_round_trip(round_trip: Duration, limits: TimeLimits) -> Option<String> {
    (round_trip > limits.max_round_trip()).then(|| {
        format!(
            "the round trip to a majority takes {} ms, but --max-round-trip-ms is {}",
            round_trip.as_millis(),
            limits.max_round_trip_ms()
        )
    })
}

fn long_round_trip(input: &StatusInput<'_>) -> Option<Finding> {
    let distances = voting_members(input).filter_map(|it| Some(it.fitness()?.distance));
    let mut distances = Vec::from_iter(distances);
    distances.sort_unstable_by(|a, b| b.cmp(a));
    let of_majority = distances.get(voting_members(input).count() / 2)?;
    Some(Finding::new(
        FindingKind::RoundTripExceeded,
        exceeded_round_trip(*of_majority, input.record.limits)?,
        "At this distance, leaders lose their leases, so requests are slow or fail.",
        "Repair the network. If the distance is permanent, bootstrap a new cluster with a higher \
         --max-round-trip-ms, and restore a backup into it.",
    ))
}

fn impaired(input: &StatusInput<'_>, member: &ObservedMember) -> Option<Finding> {
    let (fitness, limits) = (member.fitness()?, input.record.limits);
    let node = input.names.label(member.node);
    // A node that reaches no majority cannot compare itself with the others.
    if fitness.distance > limits.liveness() && member.node != input.this_node {
        let finding = Finding::new(
            FindingKind::NodeImpaired,
            format!("node {node} cannot connect to a majority"),
            "The node responds, but its own requests get no responses. It cannot serve clients.",
            format!("Check the outgoing connections and DNS of node {node}. {KEEP_OTHERS}"),
        );
        return Some(finding.escalate_if(true));
    }
    if fitness.standing != Standing::Slow {
        return None;
    }
    let Cost {
        round_trip,
        sync,
        pause,
    } = fitness.cost;
    let is_network = round_trip >= sync.max(pause);
    let (symptom, time, part) = match () {
        () if is_network => ("its round trip to a majority takes", round_trip, "network"),
        () if sync >= pause => ("its writes wait for the disk for", sync, "disk"),
        () => (
            "its process waits for a CPU for",
            pause,
            "CPU limit and load",
        ),
    };
    let is_allowed = !fitness.needs_repair(limits);
    let finding = Finding::new(
        FindingKind::NodeImpaired,
        format!("node {node} is slow: {symptom} {} ms", time.as_millis()),
        "The node hands over its leaderships, so that it does not delay the clients of other \
         nodes. It gets them back when it has been well for a while.",
        match is_allowed {
            true => "No action is needed if the node is meant to be this far away.".to_owned(),
            false => format!("Check the {part} of node {node}, and repair it. {KEEP_OTHERS}"),
        },
    );
    Some(finding.escalate_if(!is_allowed))
}

fn cut_links(input: &StatusInput<'_>) -> Vec<Finding> {
    let members = input.members.iter();
    let lists = members.filter_map(|it| Some((it.node, &it.fitness()?.cut_members)));
    let links = lists.flat_map(|(from, cut)| cut.iter().map(move |to| (from, *to)));
    let directed = BTreeSet::from_iter(links);
    let links = BTreeSet::from_iter(directed.iter().map(|&(a, b)| (a.min(b), a.max(b))));
    let ends = |(a, b): &(NodeId, NodeId)| {
        let mut labels = [a, b].map(|node| input.names.label(*node));
        labels.sort_unstable();
        labels.join(" and ")
    };
    let finding = |what: String, why: &str| {
        Finding::new(
            FindingKind::LinkCut,
            what,
            format!(
                "{why} Leaderships move to the nodes that are best connected, and a node that \
                 cannot reach the leaders is not ready."
            ),
            format!("Repair the routes, firewall rules or DNS between the nodes. {KEEP_OTHERS}"),
        )
    };
    if links.len() > SEPARATE_LINKS_MAX {
        let what = format!("{} links between running nodes are cut", links.len());
        let ends = links.iter().map(|link| format!("between {}", ends(link)));
        return vec![finding(what, &format!("They are {}.", short_list(ends)))];
    }
    let single = |link @ &(a, b): &(NodeId, NodeId)| {
        let failing = [(a, b), (b, a)]
            .into_iter()
            .filter(|it| directed.contains(it));
        let labels = failing.map(|(from, to)| [from, to].map(|node| input.names.label(node)));
        let why = match &Vec::from_iter(labels)[..] {
            [[from, to]] => format!("Both nodes are running, but {from} cannot connect to {to}."),
            _ => "Both nodes are running, but neither can connect to the other.".to_owned(),
        };
        finding(
            format!("the link between nodes {} is cut", ends(link)),
            &why,
        )
    };
    links.iter().map(single).collect()
}

fn lagging(
    input: &StatusInput<'_>,
    groups: &[ObservedGroup<'_>],
    member: &ObservedMember,
) -> Option<Finding> {
    // A replica that is still being copied to a node, or that the node is giving up, is expected to
    // be behind.
    let is_active = input.membership.active().any(|node| node == member.node);
    let is_settled = |it: &&ObservedGroup<'_>| {
        let mut sets = [&it.placed.replicas, &it.placed.target].into_iter();
        it.group == GroupId::META || (it.placed.is_open && sets.all(|it| it.contains(&member.node)))
    };
    let settled = groups.iter().filter(|_| is_active).filter(is_settled);
    let behind = settled.filter(|it| !member.is_current(it.group));
    let names = Vec::from_iter(behind.map(|it| it.group.to_string()));
    let node = input.names.label(member.node);
    (!names.is_empty()).then(|| {
        Finding::new(
            FindingKind::ReplicaLagging,
            format!("node {node} is behind in {}", short_list(names)),
            "The node was down recently, or its disk or network cannot keep up with the load.",
            "Wait for the node to catch up before you stop any other node.",
        )
    })
}
