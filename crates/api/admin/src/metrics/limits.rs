//! Metrics for quotas and connection limits.

use std::fmt;

use squorum_http::LimitCounts;
use squorum_node::QuotaObservation;

use super::encoder::MetricsEncoder;

#[derive(Clone, Debug, Default)]
pub struct LimitMetrics {
    pub quotas: QuotaObservation,
    pub rate_rejections: u64,
    pub sqs_port: LimitCounts,
    pub admin_port: LimitCounts,
}

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, limits: &LimitMetrics) -> fmt::Result {
    let (quotas, sqs, admin) = (&limits.quotas, limits.sqs_port, limits.admin_port);
    let rejections = [
        ("allowed-regions", quotas.rejected_by_regions),
        ("max-queues-per-account", quotas.rejected_by_queues),
        ("max-topics-per-account", quotas.rejected_by_topics),
        (
            "max-stored-mib-per-account",
            quotas.rejected_by_stored_bytes,
        ),
        ("max-requests-per-second", limits.rate_rejections),
        ("max-connections-per-address", sqs.rejected_by_address),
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
    let Some(bytes_max) = quotas.stored_bytes_max else {
        return Ok(());
    };
    encoder.gauge(
        "squorum_account_stored_bytes_max",
        "Maximum number of bytes that each account may store. Exported only if this quota \
         is set",
        bytes_max,
    )?;
    let accounts = quotas.stored_bytes.iter();
    encoder.gauges(
        "squorum_account_stored_bytes",
        "Total size of the messages in the account's queues across the cluster. Exported \
         only if a storage quota is set",
        accounts.map(|(account, bytes)| ([("account", account.as_str())], *bytes)),
    )
}
