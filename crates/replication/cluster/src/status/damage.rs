//! Describes the damage that the members have found on their disks.

use std::collections::BTreeMap;

use squorum_proto::backup::DamagedMessage;
use squorum_proto::cluster::ScrubReport;
use squorum_status::ScrubStatus;
use squorum_types::{NodeId, Timestamp};

use super::build::StatusInput;
use super::names::counted;
use super::{Finding, FindingKind};

/// Maximum number of messages that the finding names.
const NAMED_MAX: usize = 10;
/// A node can only be rebuilt if the others form a majority without it.
const REBUILD_VOTERS_MIN: usize = 3;

pub fn scrub_status(report: &ScrubReport) -> ScrubStatus {
    ScrubStatus {
        completed_at_ms: Some(report.completed_at_ms).filter(|at_ms| *at_ms > 0),
        completed_pass: report.completed_pass,
        percent: report.percent,
        repaired_messages: report.repaired_messages,
        damaged_messages: report.damaged_message_count,
        discarded_segments: report.discarded_segments,
        damaged_segments: report.damaged_segments,
        store_damage: Some(report.store_damage.clone()).filter(|it| !it.is_empty()),
    }
}

/// Returns each message once, sorted by queue and send time, although all of its replicas report it.
pub fn merge_damaged_messages<'a>(
    reports: impl Iterator<Item = &'a ScrubReport>,
) -> Vec<DamagedMessage> {
    let mut merged = BTreeMap::new();
    for message in reports.flat_map(|report| &report.damaged_messages) {
        let known = merged.entry((message.queue, &message.id));
        known.or_insert_with(|| message.clone()).is_lost |= message.is_lost;
    }
    let mut messages = Vec::from_iter(merged.into_values());
    messages.sort_by_key(|it| (it.queue_arn.clone(), it.sent_at_ms));
    messages
}

pub(super) fn findings(input: &StatusInput<'_>) -> Vec<Finding> {
    let alive = input.members.iter().filter(|member| member.is_alive);
    let reports = alive.filter_map(|it| Some((it.node, it.report.as_ref()?.scrub.as_ref()?)));
    let reports = Vec::from_iter(reports);
    let is_damaged = |node: &NodeId| {
        let mut reports = reports.iter();
        reports.any(|(it, report)| it == node && !report.store_damage.is_empty())
    };
    let membership = input.membership;
    let can_rebuild = |node: NodeId| {
        let groups = membership.placement.iter().map(|(group, _)| group);
        let held = groups.filter(|group| membership.holds(node, *group));
        let mut voters = held.map(|group| membership.voters(group));
        voters.all(|it| it.len() >= REBUILD_VOTERS_MIN && !it.iter().all(is_damaged))
    };
    let storage = reports
        .iter()
        .filter_map(|(node, report)| storage(input, *node, report, can_rebuild(*node)));
    messages(&reports).into_iter().chain(storage).collect()
}

fn messages(reports: &[(NodeId, &ScrubReport)]) -> Option<Finding> {
    let reports = reports.iter().map(|(_, report)| *report);
    let messages = merge_damaged_messages(reports.clone());
    let counts = reports.clone().map(|it| it.damaged_message_count as usize);
    let count = counts.max()?.max(messages.len());
    let is_partial = reports.clone().any(|it| {
        it.has_uncounted_messages || it.damaged_message_count as usize > it.damaged_messages.len()
    });
    let is_lost = messages.iter().any(|it| it.is_lost);
    let named = Vec::from_iter(messages.iter().take(NAMED_MAX).map(name));
    let more = if count > named.len() {
        ", and others"
    } else {
        ""
    };
    let (cause, next_step) = match is_lost {
        true => (
            "No replica has an intact copy",
            "Run `squorum scrub status` to list the messages. Send them again from their source, and \
             delete them with `squorum message delete QUEUE ID --include-in-flight`.",
        ),
        false => (
            "A member that may have an intact copy has not answered",
            "Start any members that are down. The messages are then repaired automatically.",
        ),
    };
    let bound = if is_partial { "at least " } else { "" };
    let verb = if count == 1 { "is" } else { "are" };
    let finding = Finding::new(
        FindingKind::MessagesDamaged,
        format!("{bound}{} {verb} damaged", counted(count, "message")),
        format!(
            "{cause}, so these messages and their FIFO groups wait: {}{more}.",
            named.join("; ")
        ),
        next_step,
    );
    (count > 0).then(|| finding.escalate_if(is_lost))
}

fn name(message: &DamagedMessage) -> String {
    let group = match &message.group_id[..] {
        "" => String::new(),
        group => format!("group {group}, "),
    };
    let place = if message.is_in_transfer {
        "leaving"
    } else {
        "in"
    };
    let sent_at = Timestamp(message.sent_at_ms).iso_8601();
    format!(
        "{} {place} {} ({group}sent {sent_at})",
        message.id, message.queue_arn
    )
}

fn storage(
    input: &StatusInput<'_>,
    node: NodeId,
    report: &ScrubReport,
    can_rebuild: bool,
) -> Option<Finding> {
    let (kind, node) = (FindingKind::StorageDamaged, input.names.label(node));
    if report.store_damage.is_empty() {
        return (report.damaged_segments > 0).then(|| {
            Finding::new(
                kind,
                format!("the write-ahead log of node {node} is damaged"),
                "The node discards the damaged part as soon as it has applied all of its entries.",
                "Keep the node running, and check its disk.",
            )
        });
    }
    let next_step = match can_rebuild {
        true => {
            "Keep all members running, and check the node's disk. The node rebuilds itself once the \
             others have verified their data, provided that its `seeds` name them."
        }
        false => {
            "The cluster cannot rebuild this node, and the node may not start again. Run `squorum backup \
             create` now. If that fails, stop the nodes and run `squorum backup salvage`."
        }
    };
    let what = format!("the state store of node {node} is damaged");
    let why = format!("A scrub has failed: {}.", report.store_damage);
    Some(Finding::new(kind, what, why, next_step).escalate_if(!can_rebuild))
}
