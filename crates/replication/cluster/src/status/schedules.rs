//! Findings about schedule groups. Like those about subscriptions, they are only informational.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use squorum_proto::push::{JobReport, PushReport};
use squorum_types::NodeId;

use super::names::counted;
use super::{Finding, FindingKind, merge_drops};

/// Maximum number of groups that one finding describes.
const DESCRIBED_MAX: usize = 3;

/// Returns `true` if the subject of a job report or a drop report is a schedule group.
pub(super) fn is_group(id: &str) -> bool {
    id.contains(":schedule-group/")
}

pub(super) fn findings(reports: &[(NodeId, &PushReport)]) -> impl Iterator<Item = Finding> {
    // Two nodes can report the same job while one of them takes it over.
    let jobs = reports.iter().flat_map(|(_, report)| &report.problems);
    let jobs = BTreeMap::from_iter(jobs.filter(|it| is_group(&it.id)).map(|it| (&it.id, it)));
    let (failing, waiting): (Vec<&JobReport>, Vec<_>) =
        jobs.into_values().partition(|it| it.idle_reason.is_empty());
    let failing = finding(
        FindingKind::SchedulesFailing,
        "runs of schedules are failing".to_owned(),
        failing.iter().map(|job| {
            let what = format!(
                "has had {} failed attempts in a row",
                job.consecutive_failures
            );
            describe(&job.id, &what, &job.last_error)
        }),
        "Repair the target. `squorum schedule list` shows which schedules have failed attempts.",
    );
    let waiting = finding(
        FindingKind::SchedulesWaiting,
        "schedules are waiting instead of running".to_owned(),
        (waiting.iter()).map(|job| describe(&job.id, "is waiting", &job.idle_reason)),
        "Check the clocks of the nodes, and correct them if they are wrong. The runs that are due \
         start when the wait ends.",
    );
    [lost_runs(reports), failing, waiting].into_iter().flatten()
}

fn lost_runs(reports: &[(NodeId, &PushReport)]) -> Option<Finding> {
    let drops = reports.iter().flat_map(|(_, report)| &report.drops);
    let mut drops = merge_drops(drops.filter(|it| is_group(&it.subscription)));
    drops.sort_by_key(|it| Reverse(it.count));
    let total = drops.iter().map(|it| it.count).fold(0, u64::saturating_add);
    let is_partial = reports.iter().any(|(_, report)| report.has_more_drops);
    let bound = if is_partial { "at least " } else { "" };
    let verb = if total == 1 { "was" } else { "were" };
    let runs = counted(total as usize, "run");
    finding(
        FindingKind::ScheduleRunsLost,
        format!("{bound}{runs} of schedules {verb} dropped or skipped"),
        drops.iter().map(|it| {
            let (group, runs) = (&it.subscription, counted(it.count as usize, "run"));
            format!(
                "The schedule group {group} lost {runs}, most recently because {}.",
                it.reason
            )
        }),
        "If runs failed, repair the schedule's target or role, and give it a dead-letter queue. If they \
         were too old, raise its maximum event age. `squorum schedule show NAME` shows the last failure.",
    )
}

fn describe(group: &str, what: &str, reason: &str) -> String {
    let reason = reason.trim_end_matches('.');
    format!("The schedule group {group} {what}: {reason}.")
}

/// Returns `None` if no group is affected.
fn finding(
    kind: FindingKind,
    what: String,
    mut groups: impl Iterator<Item = String>,
    next_step: &str,
) -> Option<Finding> {
    let mut why = Vec::from_iter(groups.by_ref().take(DESCRIBED_MAX));
    if groups.next().is_some() {
        why.push("Other schedule groups are also affected.".to_owned());
    }
    (!why.is_empty()).then(|| Finding::new(kind, what, why.join(" "), next_step))
}
