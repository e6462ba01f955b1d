//! Detects problems with the placement of shards. Each finding covers all affected shards, so the
//! number of findings does not grow with the cluster.

use std::collections::BTreeSet;

use squorum_meta::plan::{ZoneCheck, check_zones};
use squorum_types::GroupId;

use super::build::has_majority;
use super::names::{counted, short_list};
use super::placement::{is_running, moving_groups, shards_in};
use super::{Finding, FindingKind, GroupCondition, StatusInput};

/// Returns the findings about shards that have too few running replicas.
pub(super) fn redundancy(input: &StatusInput<'_>) -> Vec<Finding> {
    // Without a majority, this node cannot tell which members are running.
    if !has_majority(input) {
        return Vec::new();
    }
    let findings = unavailable(input).into_iter();
    findings.chain(under_replicated(input)).collect()
}

/// Returns the findings about zones, rebalancing and the size of the cluster.
pub(super) fn layout(input: &StatusInput<'_>) -> Vec<Finding> {
    if !has_majority(input) {
        return Vec::new();
    }
    let zones = check_zones(input.membership);
    let findings = [
        concentrated(&zones),
        too_few_zones(&zones),
        too_few_members(input),
        paused(input),
        moving(input),
    ];
    findings.into_iter().flatten().collect()
}

/// Returns the subject and verb of a sentence about `groups`, such as "shard-1 and shard-4 are".
fn subject(groups: &[GroupId], noun: &str, [singular, plural]: [&str; 2]) -> Option<String> {
    let list = short_list(groups.iter().map(GroupId::to_string));
    match groups.len() {
        0 => None,
        1 => Some(format!("{list} {singular}")),
        count => Some(format!("{count} {noun}s ({list}) {plural}")),
    }
}

/// Lists the voters of `shards` that are not running. Returns `None` if there are none.
fn stopped_voters(input: &StatusInput<'_>, shards: &[GroupId]) -> Option<String> {
    let stopped = shards.iter().flat_map(|shard| {
        let voters = input.membership.voters(*shard).into_iter();
        voters.filter(|node| !is_running(input.members, *node, *shard))
    });
    let labels: BTreeSet<_> = stopped.map(|node| input.names.label(node)).collect();
    (!labels.is_empty()).then(|| short_list(labels))
}

fn unavailable(input: &StatusInput<'_>) -> Option<Finding> {
    let shards = shards_in(input.membership, input.members, GroupCondition::Unavailable);
    Some(Finding::new(
        FindingKind::ShardUnavailable,
        format!(
            "{} no majority",
            subject(&shards, "shard", ["has", "have"])?
        ),
        format!(
            "The replicas on {} are not running. The messages in the affected partitions cannot \
             be received, and their FIFO message groups reject sends. Standard queues still \
             accept sends on their other partitions.",
            stopped_voters(input, &shards)?
        ),
        "Start these nodes with their data directories, and do not empty any data directory. If \
         their disks are permanently lost, run `squorum shard recover` as described in \
         docs/operate/disaster-recovery.md.",
    ))
}

fn under_replicated(input: &StatusInput<'_>) -> Option<Finding> {
    let shards = shards_in(
        input.membership,
        input.members,
        GroupCondition::UnderReplicated,
    );
    let subject = subject(&shards, "shard", ["is", "are"])?;
    let (why, next_step) = match stopped_voters(input, &shards) {
        // No other node can take these replicas, and the stopped members have their own findings.
        Some(_) if input.membership.is_fully_replicated() => return None,
        Some(nodes) => (
            format!("The replicas on {nodes} are not running."),
            "Do not stop any other node. The missing replicas are rebuilt on other nodes once \
             their node has been removed, or has been unreachable for longer than --replace-after. \
             Run `squorum cluster rebalance status` to follow the repair.",
        ),
        None => (
            "The cluster has not created all of the replicas yet.".to_owned(),
            "Run `squorum cluster rebalance status` to follow the progress.",
        ),
    };
    let what = format!("{subject} under-replicated");
    Some(Finding::new(
        FindingKind::ShardUnderReplicated,
        what,
        why,
        next_step,
    ))
}

fn concentrated(zones: &ZoneCheck) -> Option<Finding> {
    let subject = subject(&zones.concentrated, "Raft group", ["has", "have"])?;
    Some(Finding::new(
        FindingKind::ZoneRuleViolated,
        format!("{subject} too many voters in one zone"),
        "A group stops if a zone that contains its majority fails.",
        "Rebalancing corrects this automatically unless it is paused or the other zones have no \
         running node with enough disk space. Run `squorum cluster rebalance status` to check.",
    ))
}

fn too_few_zones(zones: &ZoneCheck) -> Option<Finding> {
    if let Some(subject) = subject(&zones.unsatisfiable, "Raft group", ["does", "do"]) {
        let finding = Finding::new(
            FindingKind::ZonesInsufficient,
            format!("{subject} not survive the failure of every zone"),
            "Some zones have too few members to take their share of the voters.",
            "Add nodes to the smallest zones.",
        );
        return Some(finding.escalate_if(true));
    }
    (zones.zone_count == 2).then(|| {
        Finding::new(
            FindingKind::ZonesInsufficient,
            "the members are in only two zones",
            "If a zone fails, a copy of every shard survives, but the groups whose majority was \
             in that zone stop.",
            "Add nodes in a third zone.",
        )
    })
}

fn too_few_members(input: &StatusInput<'_>) -> Option<Finding> {
    let factor = input.membership.placement.factor().get();
    let count = input.membership.staying_count();
    // One node is a deliberate choice, and three or four tolerate a failure.
    (count == 2).then(|| {
        Finding::new(
            FindingKind::TooFewMembers,
            format!("the cluster has fewer members than its replication factor of {factor}"),
            format!("Each shard is stored on only {}.", counted(count, "node")),
            "Add a third node.",
        )
    })
}

fn paused(input: &StatusInput<'_>) -> Option<Finding> {
    input.membership.placement.is_paused.then(|| {
        Finding::new(
            FindingKind::RebalancingPaused,
            "rebalancing is paused",
            "Repairs and drains continue, but replicas and leaders are not evened out.",
            "Run `squorum cluster rebalance resume` to resume it.",
        )
    })
}

fn moving(input: &StatusInput<'_>) -> Option<Finding> {
    let subject = subject(
        &moving_groups(input.membership),
        "Raft group",
        ["is", "are"],
    )?;
    Some(Finding::new(
        FindingKind::ReplicasMoving,
        format!("{subject} moving to other nodes"),
        "Clients are not interrupted.",
        "No action is needed. Run `squorum cluster rebalance status` to follow the progress.",
    ))
}
