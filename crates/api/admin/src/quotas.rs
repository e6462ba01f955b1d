//! Collects the usage of all quotas, and reports the ones that are nearly full.

use std::cmp::Reverse;

use squorum_node::{Finding, FindingKind, QuotaObservation};
use squorum_types::service::{QuotaKind, QuotaUsage};

use crate::running::Running;

const NEARLY_FULL_PERCENT: u64 = 90;
/// Maximum number of findings, so that many full accounts do not bury the rest of the status.
const FINDINGS_MAX: usize = 5;

pub(crate) fn observe(running: &Running) -> QuotaObservation {
    let mut quotas = running.node.quotas.observe(&running.node.store);
    quotas.usage.extend(running.pipeline.rate_usage());
    quotas.usage.extend(running.server.quota_usage());
    let rejected = [
        (QuotaKind::RequestRate, running.pipeline.rate_rejections()),
        (
            QuotaKind::Connections,
            running.server.limit_counts().rejected_by_address,
        ),
    ];
    quotas.rejected.extend(rejected);
    quotas
}

pub(crate) fn findings(running: &Running) -> Vec<Finding> {
    let mut usage = observe(running).usage;
    usage.retain(|it| it.percent() >= NEARLY_FULL_PERCENT);
    usage.sort_by_key(|it| Reverse(it.percent()));
    usage.iter().take(FINDINGS_MAX).map(finding).collect()
}

fn finding(usage: &QuotaUsage) -> Finding {
    let QuotaUsage { used, limit, .. } = *usage;
    let (setting, subject) = (usage.kind.setting(), &usage.subject);
    let mib = format!(
        "{:.1} of {} MiB",
        used as f64 / f64::from(1 << 20),
        limit >> 20
    );
    let (amount, rejected) = match usage.kind {
        QuotaKind::Queues => (format!("{used} of {limit} queues"), "new queues"),
        QuotaKind::Topics => (format!("{used} of {limit} topics"), "new topics"),
        QuotaKind::StoredBytes => (format!("{mib} for messages"), "sends and publishes"),
        QuotaKind::MetadataBytes => (
            format!("{mib} for metadata"),
            "new resources, policies and tags",
        ),
        QuotaKind::RequestRate => (
            format!("{used} of {limit} requests per second on this node"),
            "further requests",
        ),
        QuotaKind::Connections => (
            format!("{used} of {limit} connections to this node"),
            "further connections",
        ),
    };
    let (who, remedy) = match usage.kind {
        QuotaKind::Connections => (format!("address {subject}"), format!("--{setting}")),
        _ => (
            format!("account {}", subject.replacen(':', ", ", 1)),
            format!("--quota-overrides {subject}:{setting}=VALUE"),
        ),
    };
    Finding::new(
        FindingKind::QuotaNearlyFull,
        format!("{who} uses {}% of a quota: {amount}", usage.percent()),
        format!("At the limit, {rejected} are rejected."),
        format!("Reduce the usage, or raise the limit on every node with {remedy}."),
    )
}
