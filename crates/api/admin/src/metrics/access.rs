//! Metrics for requests that failed authentication or authorization.

use std::fmt;

use squorum_pipeline::RejectionCounts;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, counts: &RejectionCounts) -> fmt::Result {
    let labeled = |(reason, count): &(&'static str, u64)| ([("reason", *reason)], *count);
    encoder.counters(
        "squorum_authentication_failures",
        "Number of requests rejected because their credentials were missing or invalid",
        counts.authentication_failures.iter().map(labeled),
    )?;
    encoder.counters(
        "squorum_access_denied",
        "Number of requests denied by a policy or another access rule",
        counts.denials.iter().map(labeled),
    )
}
