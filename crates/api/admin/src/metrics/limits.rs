//! Counts enforced limits, and reports the bytes that accounts store.

use std::fmt;

use squorum_http::LimitCounts;
use squorum_node::QuotaObservation;

use super::sheet::MetricsEncoder;

#[derive(Clone, Debug, Default)]
pub struct LimitMetrics {
    pub quotas: QuotaObservation,
    pub rate_rejections: u64,
    pub sqs_port: LimitCounts,
    pub admin_port: LimitCounts,
}

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, limits: &LimitMetrics) -> fmt::Result {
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
    sheet.counters(
        "squorum_limit_rejections",
        "Requests and connections that were rejected, by the setting that limits them",
        rejections.map(|(limit, count)| ([("limit", limit)], count)),
    )?;
    let evictions = [
        ("sqs", "slots", sqs.evicted_for_slots),
        ("sqs", "memory", sqs.evicted_for_memory),
        ("admin", "slots", admin.evicted_for_slots),
        ("admin", "memory", admin.evicted_for_memory),
    ];
    sheet.counters(
        "squorum_connections_evicted",
        "Idle or slow connections that were closed because others needed their slot or memory",
        evictions.map(|(port, reason, count)| ([("port", port), ("reason", reason)], count)),
    )?;
    let Some(bytes_max) = quotas.stored_bytes_max else {
        return Ok(());
    };
    sheet.gauge(
        "squorum_account_stored_bytes_max",
        "The limit of stored bytes for each account",
        bytes_max,
    )?;
    let accounts = quotas.stored_bytes.iter();
    sheet.gauges(
        "squorum_account_stored_bytes",
        "Bytes of the messages in an account's queues, in the whole cluster",
        accounts.map(|(account, bytes)| ([("account", account.as_str())], *bytes)),
    )
}
