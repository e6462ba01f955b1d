//! Metrics for quotas and connection limits.

use std::fmt;

use squorum_http::LimitCounts;
use squorum_node::QuotaObservation;
use squorum_types::service::{QuotaKind, QuotaUsage};

use super::encoder::MetricsEncoder;

#[derive(Clone, Debug, Default)]
pub struct LimitMetrics {
    pub quotas: QuotaObservation,
    pub sqs_port: LimitCounts,
    pub admin_port: LimitCounts,
}

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, limits: &LimitMetrics) -> fmt::Result {
    let (quotas, sqs, admin) = (&limits.quotas, limits.sqs_port, limits.admin_port);
    let of = |kind: QuotaKind| {
        (
            kind.setting(),
            quotas.rejected.get(&kind).copied().unwrap_or(0),
        )
    };
    let rejections = [
        ("allowed-regions", quotas.rejected_by_regions),
        of(QuotaKind::Queues),
        of(QuotaKind::Topics),
        of(QuotaKind::StoredBytes),
        of(QuotaKind::MetadataBytes),
        of(QuotaKind::RequestRate),
        of(QuotaKind::Connections),
        ("connection-memory-mib", sqs.rejected_for_memory),
    ];
    encoder.counters(
        "squorum_limit_rejections",
        "Number of requests and connections rejected because they exceeded a limit. The \
         label identifies the setting that defines the limit",
        rejections.map(|(limit, count)| ([("limit", limit)], count)),
    )?;
    let evictions = [
        ("sqs", "slots", sqs.evicted_for_slots),
        ("sqs", "memory", sqs.evicted_for_memory),
        ("admin", "slots", admin.evicted_for_slots),
        ("admin", "memory", admin.evicted_for_memory),
    ];
    encoder.counters(
        "squorum_connections_evicted",
        "Number of idle or slow connections that were closed to free memory or to make \
         room for new connections",
        evictions.map(|(port, reason, count)| ([("port", port), ("reason", reason)], count)),
    )?;
    encoder.counters(
        "squorum_connections_yielded",
        "Number of connections that were closed after a response because their caller held the \
         most of a full port. A long poll on such a connection ends early",
        [
            ([("port", "sqs")], sqs.yielded),
            ([("port", "admin")], admin.yielded),
        ],
    )?;
    write_usage(encoder, quotas)
}

fn labels(usage: &QuotaUsage) -> [(&'static str, &str); 2] {
    [("limit", usage.kind.setting()), ("subject", &usage.subject)]
}

fn write_usage(encoder: &mut MetricsEncoder<'_>, quotas: &QuotaObservation) -> fmt::Result {
    if !quotas.usage.is_empty() {
        encoder.gauges(
            "squorum_quota_usage",
            "Amount of a quota that an account, user, role or client address uses. Sizes are in \
             bytes. Exported only for quotas that are set",
            quotas.usage.iter().map(|it| (labels(it), it.used)),
        )?;
        encoder.gauges(
            "squorum_quota_limit",
            "The limit that applies to `squorum_quota_usage`, in the same unit",
            quotas.usage.iter().map(|it| (labels(it), it.limit)),
        )?;
    }
    if let Some(bytes_max) = quotas.stored_bytes_max {
        encoder.gauge(
            "squorum_account_stored_bytes_max",
            "Maximum number of bytes that an account without an override may store. Exported \
             only if this quota is set",
            bytes_max,
        )?;
    } else if quotas.stored_bytes.is_empty() {
        return Ok(());
    }
    let accounts = quotas.stored_bytes.iter();
    encoder.gauges(
        "squorum_account_stored_bytes",
        "Total size of the messages in the account's queues across the cluster. Exported \
         only if a storage quota is set",
        accounts.map(|(account, bytes)| ([("account", account.as_str())], *bytes)),
    )
}
