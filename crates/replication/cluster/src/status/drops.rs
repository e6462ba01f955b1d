//! Combines the members' reports of dropped notifications, and describes them in a finding.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use squorum_proto::push::{DropReport, PushReport};
use squorum_types::NodeId;

use super::names::counted;
use super::{Finding, FindingKind, schedules};

/// Maximum number of subscriptions that the finding describes.
const DESCRIBED_MAX: usize = 3;

/// Returns one report for each subscription, sorted by ARN. Several members report the same
/// subscription if each of them has published to its topic or has been its runner.
pub fn merge_drops<'a>(reports: impl Iterator<Item = &'a DropReport>) -> Vec<DropReport> {
    let mut sums = BTreeMap::<&str, DropReport>::new();
    // A runner continues the count of its predecessor, which may still report a part of it.
    let mut reports = Vec::from_iter(reports);
    reports.sort_by_key(|it| (&it.subscription, it.series, Reverse(it.count)));
    reports.dedup_by(|one, other| {
        one.series != 0 && (&one.subscription, one.series) == (&other.subscription, other.series)
    });
    for report in reports {
        let add = |sum: &mut DropReport| {
            sum.count = sum.count.saturating_add(report.count);
            sum.first_at_ms = sum.first_at_ms.min(report.first_at_ms);
            if report.last_at_ms > sum.last_at_ms {
                (sum.last_at_ms, sum.reason) = (report.last_at_ms, report.reason.clone());
            }
        };
        let sum = sums.entry(&report.subscription).and_modify(add);
        sum.or_insert_with(|| report.clone());
    }
    sums.into_values().collect()
}

pub(super) fn finding(reports: &[(NodeId, &PushReport)]) -> Option<Finding> {
    let drops = reports.iter().flat_map(|(_, report)| &report.drops);
    let mut drops = merge_drops(drops.filter(|it| !schedules::is_group(&it.subscription)));
    drops.sort_by_key(|it| Reverse(it.count));
    let total = drops
        .iter()
        .map(|it| it.count)
        .reduce(u64::saturating_add)?;
    let is_partial = reports.iter().any(|(_, report)| report.has_more_drops);
    let notifications = |count: u64| counted(count as usize, "notification");
    let mut why = Vec::from_iter(drops.iter().take(DESCRIBED_MAX).map(|it| {
        format!(
            "The subscription {} lost {}, most recently because {}.",
            it.subscription,
            notifications(it.count),
            it.reason
        )
    }));
    if is_partial || drops.len() > DESCRIBED_MAX {
        why.push("Other subscriptions also lost notifications.".to_owned());
    }
    let bound = if is_partial { "at least " } else { "" };
    let verb = if total == 1 { "was" } else { "were" };
    Some(Finding::new(
        FindingKind::NotificationsDropped,
        format!("{bound}{} {verb} dropped", notifications(total)),
        why.join(" "),
        "Repair the subscriber, and give the subscription a dead-letter queue so that it keeps \
         what it cannot deliver. `squorum topic show NAME` shows the subscriber.",
    ))
}
