//! Describes the members that do not respond.

use std::collections::BTreeSet;

use squorum_meta::MemberState;
use squorum_types::{GroupId, NodeId};

use super::build::{StatusInput, address, has_majority, quorums, zone};
use super::findings::RESTORE_MAJORITY;
use super::history_conflict::has_history_conflict;
use super::names::short_list;
use super::placement::{running_voters, shards_in};
use super::{Finding, FindingKind, GroupCondition};
use crate::ObservedMember;
use crate::view::majority;

/// If more members than this are unreachable, one finding describes all of them.
const SEPARATE_FINDINGS_MAX: usize = 5;

/// The advice for members whose data may be needed to restore the majority of a shard.
const START_WITH_DATA: &str = "Start the unreachable members with their data directories, or \
     restore network connectivity to them. They will catch up automatically.";

pub(super) fn findings(input: &StatusInput<'_>) -> Vec<Finding> {
    let members = input.members.iter();
    let silent = members.filter(|it| !it.is_alive && !has_history_conflict(input, it.node));
    // A member behind a cut link is running, and must not be restarted or replaced.
    let own = input.members.iter().find(|it| it.node == input.this_node);
    let own = own.and_then(ObservedMember::fitness);
    let is_cut = |node| own.is_some_and(|it| it.cut_members.contains(node));
    let silent = Vec::from_iter(silent.filter(|it| !is_cut(&it.node)));
    match silent.len() > SEPARATE_FINDINGS_MAX {
        true => vec![several(input, &silent)],
        false => silent.iter().map(|it| single(input, it)).collect(),
    }
}

fn single(input: &StatusInput<'_>, member: &ObservedMember) -> Finding {
    let (node, address) = (input.names.label(member.node), address(input, member.node));
    let consequence = consequence(input);
    let since = match member.last_seen {
        Some(silence) => format!("for {} s", silence.as_secs()),
        None => "since this node started".to_owned(),
    };
    let state = input.membership.member(member.node).map(|it| it.state);
    let next_step = if !has_majority(input) {
        RESTORE_MAJORITY.to_owned()
    } else if is_needed_by_a_shard(input, member.node) {
        START_WITH_DATA.to_owned()
    } else if matches!(state, Some(MemberState::Admitted | MemberState::Joining)) {
        format!(
            "Start node {node} or restore network connectivity to it, and it will continue to \
             join. If it is lost, run `squorum node remove {node}`."
        )
    } else if (member.report.as_ref())
        .is_some_and(|it| it.feature_level < input.feature_levels.meta)
    {
        format!(
            "Node {node} last ran a version that is too old for this cluster. Start it with the \
             version of the other members and its existing data directory."
        )
    } else {
        format!(
            "Start node {node} or restore network connectivity to it, and it will catch \
             up automatically. If its disk is lost, start it with an empty data directory \
             and run `squorum node replace {node}`."
        )
    };
    Finding::new(
        FindingKind::NodeUnreachable,
        format!("node {node} at {address} is unreachable"),
        format!("Node {node} has not responded {since}. {consequence}"),
        next_step,
    )
    .escalate_if(!has_majority(input))
}

fn several(input: &StatusInput<'_>, members: &[&ObservedMember]) -> Finding {
    let labels: BTreeSet<_> = members
        .iter()
        .map(|it| input.names.label(it.node))
        .collect();
    let zones: BTreeSet<_> = members.iter().map(|it| zone(input, it)).collect();
    let place = match Vec::from_iter(zones)[..] {
        [Some(zone)] => format!(" in zone {zone}"),
        _ => String::new(),
    };
    Finding::new(
        FindingKind::NodeUnreachable,
        format!("{} nodes{place} are unreachable", members.len()),
        format!("These are {}. {}", short_list(labels), consequence(input)),
        match has_majority(input) {
            true => START_WITH_DATA,
            false => RESTORE_MAJORITY,
        },
    )
    .escalate_if(!has_majority(input))
}

fn consequence(input: &StatusInput<'_>) -> &'static str {
    if !has_majority(input) {
        return "This node cannot reach a majority of the cluster.";
    }
    let placement = &input.membership.placement;
    let is_open = |group: GroupId| placement.group(group).is_some_and(|it| it.is_open);
    let spares = quorums(input)
        .filter(|(group, _)| is_open(*group))
        .map(|(group, voters)| {
            running_voters(input.members, group, &voters).checked_sub(majority(voters.len()))
        });
    match spares.min().flatten() {
        None => "Some shards have lost their majority.",
        Some(0) => "The cluster is available, but cannot tolerate another failure.",
        Some(_) => "The cluster is available and can tolerate another failure.",
    }
}

/// Returns `true` if `node` is a voter of a shard that has no majority.
fn is_needed_by_a_shard(input: &StatusInput<'_>, node: NodeId) -> bool {
    let shards = shards_in(input.membership, input.members, GroupCondition::Unavailable);
    let mut voters = shards.iter().map(|shard| input.membership.voters(*shard));
    voters.any(|voters| voters.contains(&node))
}
