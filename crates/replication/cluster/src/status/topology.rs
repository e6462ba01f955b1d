//! Findings about the size of the cluster and the seeds of this node.

use squorum_meta::MemberState;

use super::build::has_majority;
use super::{Finding, Severity, StatusInput};
use crate::{Seed, SeedState};

pub(super) fn findings(input: &StatusInput<'_>) -> impl Iterator<Item = Finding> {
    let seeds = other_cluster(input).or_else(|| alone(input));
    seeds.into_iter().chain(two_members(input))
}

fn other_cluster(input: &StatusInput<'_>) -> Option<Finding> {
    let seeds = input.other_seeds.iter();
    let foreign = seeds.filter_map(|Seed { address, state }| match state {
        SeedState::OtherCluster(cluster) => Some(format!("{address} is in cluster {cluster}")),
        _ => None,
    });
    let foreign: Vec<_> = foreign.collect();
    if foreign.is_empty() {
        return None;
    }
    let (severity, next_step) = match input.members.len() {
        1 => (
            Severity::Critical,
            "choose the cluster whose queues you keep; on each node outside it, consume the remaining \
             messages, stop the node, move its data directory aside and start it again; then run \
             `squorum node add` in the cluster that you keep",
        ),
        _ => (
            Severity::Warning,
            "correct this node's seeds and restart it, or run `squorum status` on those seeds if they \
             should be members of this cluster",
        ),
    };
    Some(Finding {
        severity,
        what: "seeds of this node belong to another cluster".to_owned(),
        why: format!(
            "{}, but this node is in cluster {}; separate clusters share no queues and never merge",
            foreign.join(", "),
            input.record.cluster_id
        ),
        next_step: next_step.to_owned(),
    })
}

/// Seeds express the intent to run several nodes. Most likely, the node was first started without them.
fn alone(input: &StatusInput<'_>) -> Option<Finding> {
    let seeds = input.other_seeds.iter();
    let others = seeds.filter(|seed| seed.state != SeedState::ThisNode);
    let others: Vec<_> = others.map(|seed| seed.address.as_str()).collect();
    (input.members.len() == 1 && !others.is_empty()).then(|| Finding {
        severity: Severity::Warning,
        what: "this node is the only one of its cluster, although it has seeds".to_owned(),
        why: "only a node with an empty data directory joins its seeds, so nothing is replicated"
            .to_owned(),
        next_step: format!(
            "to grow this cluster, start {} with the same seeds and no data, and run `squorum node add` \
             here; to join their cluster instead, stop this node, move its data directory aside and start \
             it again; to stay a single node, remove the seeds",
            others.join(", ")
        ),
    })
}

/// Omitted without a majority, because no member can be added then.
fn two_members(input: &StatusInput<'_>) -> Option<Finding> {
    let membership = input.membership;
    let staying = membership.members.iter().filter(|member| {
        member.state != MemberState::Leaving && membership.replacement_of(member.node).is_none()
    });
    (staying.count() == 2 && has_majority(input)).then(|| Finding {
        severity: Severity::Warning,
        what: "a cluster of two members tolerates no failure".to_owned(),
        why: "both are needed for a majority, so the cluster stops when either one does".to_owned(),
        next_step: "start a third node with the same seeds and run `squorum node add`".to_owned(),
    })
}
