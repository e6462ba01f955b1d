//! Findings about event source mappings, and about subscriptions to URLs and functions.
//!
//! These findings are only informational. A broken endpoint says nothing about the cluster, and
//! settings differ during every rolling restart that changes them, so neither may hold up a
//! procedure that waits for the cluster to be healthy.

use std::collections::BTreeMap;

use squorum_proto::push::{JobReport, PushReport};
use squorum_types::NodeId;

use super::build::StatusInput;
use super::{Finding, FindingKind, drops, schedules};

/// Maximum number of jobs that one finding describes.
const DESCRIBED_MAX: usize = 3;

pub(super) fn findings(input: &StatusInput<'_>) -> Vec<Finding> {
    let alive = input.members.iter().filter(|member| member.is_alive);
    let reports = alive.filter_map(|it| Some((it.node, it.report.as_ref()?.push.as_ref()?)));
    let reports = Vec::from_iter(reports);
    let mut findings = job_findings(&reports);
    findings.extend(drops::finding(&reports));
    findings.extend(schedules::findings(&reports));
    findings.extend(different_settings(input, &reports));
    findings
}

/// Returns at most one finding of each kind, however many jobs have a problem.
fn job_findings(reports: &[(NodeId, &PushReport)]) -> Vec<Finding> {
    // Two nodes can report the same job while one of them takes it over.
    let jobs = reports.iter().flat_map(|(_, report)| &report.problems);
    let jobs = jobs.filter(|job| !schedules::is_group(&job.id));
    let jobs = BTreeMap::from_iter(jobs.map(|job| (&job.id, job)));
    let is_partial = reports
        .iter()
        .any(|(_, it)| it.problem_count as usize > it.problems.len());
    let kinds = [
        (
            FindingKind::FunctionFailing,
            "calls to a function are failing",
            "Check that the function is running, and read its log. `squorum function list` shows \
             the backlog.",
        ),
        (
            FindingKind::SubscriptionFailing,
            "deliveries to a subscribed URL are failing",
            "Repair the endpoint or delete the subscription. `squorum topic show NAME` shows the \
             URL and the backlog.",
        ),
        (
            FindingKind::PushIdle,
            "a mapping or subscription cannot deliver messages",
            "Restore the missing queue, setting or permission, or delete the mapping or \
             subscription. `squorum function list` and `squorum topic show NAME` show the backlog.",
        ),
    ];
    let findings = kinds.into_iter().filter_map(|(kind, what, next_step)| {
        let jobs = Vec::from_iter(jobs.values().filter(|job| kind_of(job) == kind));
        let mut why = Vec::from_iter(jobs.iter().take(DESCRIBED_MAX).map(|job| describe(job)));
        if is_partial || jobs.len() > DESCRIBED_MAX {
            why.push("Other mappings or subscriptions also have problems.".to_owned());
        }
        (!jobs.is_empty()).then(|| Finding::new(kind, what, why.join(" "), next_step))
    });
    findings.collect()
}

fn kind_of(job: &JobReport) -> FindingKind {
    match (job.idle_reason.is_empty(), job.function.is_empty()) {
        (false, _) => FindingKind::PushIdle,
        (true, false) => FindingKind::FunctionFailing,
        (true, true) => FindingKind::SubscriptionFailing,
    }
}

fn describe(job: &JobReport) -> String {
    let mut subject = match job.queue_arn.as_str() {
        "" => format!("The subscription {}", job.id),
        queue => format!("The mapping from {queue}"),
    };
    if !job.function.is_empty() {
        subject += &format!(" to the function {}", job.function);
    }
    match job.idle_reason.as_str() {
        "" => format!(
            "{subject} has failed {} times in a row: {}.",
            job.consecutive_failures,
            job.last_error.trim_end_matches('.')
        ),
        reason => format!("{subject} is idle: {reason}."),
    }
}

fn different_settings(
    input: &StatusInput<'_>,
    reports: &[(NodeId, &PushReport)],
) -> Option<Finding> {
    let mut groups: BTreeMap<u64, Vec<String>> = BTreeMap::new();
    for (node, report) in reports {
        let nodes = groups.entry(report.settings_digest).or_default();
        nodes.push(input.names.label(*node));
    }
    if groups.len() < 2 {
        return None;
    }
    let groups = groups.iter().map(|(digest, nodes)| match digest {
        0 => format!("Nothing is configured on {}.", nodes.join(", ")),
        _ => format!(
            "The settings have the digest {digest:016x} on {}.",
            nodes.join(", ")
        ),
    });
    Some(Finding::new(
        FindingKind::PushSettingsDiffer,
        "the nodes have different functions or allowed URLs",
        Vec::from_iter(groups).join(" "),
        "Start every node with the same --function and --push-allow settings. Until then, \
         deliveries can stop or go to another URL when a different node takes them over.",
    ))
}
