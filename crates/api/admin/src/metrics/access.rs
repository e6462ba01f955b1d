//! Requests that were rejected for who made them.

use std::fmt;

use squorum_pipeline::RejectionCounts;

use super::sheet::MetricsEncoder;

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, counts: &RejectionCounts) -> fmt::Result {
    let labelled = |(reason, count): &(&'static str, u64)| ([("reason", *reason)], *count);
    sheet.counters(
        "squorum_authentication_failures",
        "Requests that were rejected because their credentials were missing or invalid",
        counts.authentication_failures.iter().map(labelled),
    )?;
    sheet.counters(
        "squorum_access_denied",
        "Requests that were denied by a policy or another access rule",
        counts.denials.iter().map(labelled),
    )
}
