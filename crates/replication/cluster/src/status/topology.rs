//! Detects problems with the size of the cluster and with this node's seeds.

use super::build::has_majority;
use super::{Finding, FindingKind, StatusInput};
use crate::{Seed, SeedState};

pub(super) fn findings(input: &StatusInput<'_>) -> impl Iterator<Item = Finding> {
    let seeds = other_cluster(input).or_else(|| alone(input));
    seeds.into_iter().chain(two_members(input))
}

fn other_cluster(input: &StatusInput<'_>) -> Option<Finding> {
    let seeds = input.other_seeds.iter();
    let foreign = seeds.filter_map(|Seed { address, state }| match state {
        SeedState::OtherCluster(cluster) => {
            Some(format!("Seed {address} is in cluster {cluster}."))
        }
        _ => None,
    });
    let foreign: Vec<_> = foreign.collect();
    if foreign.is_empty() {
        return None;
    }
    let is_single_node = input.members.len() == 1;
    let next_step = if is_single_node {
        "Decide which cluster to keep, and move the other nodes into it. To move a node, \
         first consume its remaining messages. Then stop the node, move its data directory \
         aside and restart it. Finally, run `squorum status` on the cluster that you kept. \
         It shows the `squorum node add` command to run."
    } else {
        "Correct this node's seeds and restart the node. If the seed list is already \
         correct, run `squorum status` on each seed that is in another cluster, and follow \
         its advice."
    };
    let finding = Finding::new(
        FindingKind::SeedInOtherCluster,
        "one or more seeds of this node belong to another cluster",
        format!(
            "{} This node is in cluster {}. Separate clusters do not share queues and \
             cannot be merged.",
            foreign.join(" "),
            input.record.cluster_id
        ),
        next_step,
    );
    Some(finding.escalate_if(is_single_node))
}

/// Returns a finding if a single-node cluster has seeds. The seeds show that the operator intended to
/// run several nodes, so this node was probably first started without them.
fn alone(input: &StatusInput<'_>) -> Option<Finding> {
    let seeds = input.other_seeds.iter();
    let others = seeds.filter(|seed| seed.state != SeedState::ThisNode);
    let others: Vec<_> = others.map(|seed| seed.address.as_str()).collect();
    (input.members.len() == 1 && !others.is_empty()).then(|| {
        Finding::new(
            FindingKind::SingleNodeWithSeeds,
            "this node has seeds but is the only member of its cluster",
            "A node joins the cluster of its seeds only if it starts with an empty data \
             directory. This node already had data when it started, so it has remained a \
             single-node cluster, and its data is not replicated.",
            format!(
                "To grow this cluster, start {} with the same seeds and no data, and then run \
                 `squorum node add` for each of them. If the \
                 seeds already form a cluster that this node should join, stop this node, \
                 move its data directory aside and restart it. If you want a single-node \
                 cluster, remove the seeds from this node's configuration.",
                others.join(", ")
            ),
        )
    })
}

/// Returns a finding if the cluster will be left with two members once all pending membership
/// changes are complete. The finding advises adding a third member. That is impossible without a
/// majority, so no finding is returned if the majority has been lost.
fn two_members(input: &StatusInput<'_>) -> Option<Finding> {
    (input.membership.staying_count() == 2 && has_majority(input)).then(|| {
        Finding::new(
            FindingKind::TwoMembers,
            "a cluster with two members cannot tolerate any failure",
            "Both members are needed to form a majority, so the cluster becomes \
             unavailable if either one stops.",
            "Start a third node with the same seeds and no data, and then add it with \
             `squorum node add`.",
        )
    })
}
