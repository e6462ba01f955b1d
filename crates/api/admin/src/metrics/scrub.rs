//! Metrics for the scrubber and for damaged data.

use std::fmt;

use squorum_proto::cluster::ScrubReport;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, scrub: &ScrubReport) -> fmt::Result {
    encoder.gauge(
        "squorum_scrub_completed_at_seconds",
        "Unix time at which this node last completed a scrub, or 0 if it has completed none",
        scrub.completed_at_ms / 1000,
    )?;
    encoder.counter(
        "squorum_scrub_read_bytes",
        "Bytes that the scrubber has verified",
        scrub.scrubbed_bytes,
    )?;
    encoder.counter(
        "squorum_repaired_messages",
        "Damaged messages that this node has repaired from another replica",
        scrub.repaired_messages,
    )?;
    encoder.gauge(
        "squorum_damaged_messages",
        "Number of damaged messages for which this node has found no intact copy",
        u64::from(scrub.damaged_message_count),
    )?;
    encoder.counter(
        "squorum_log_discarded_segments",
        "Damaged log segments that this node has discarded",
        scrub.discarded_segments,
    )?;
    encoder.gauge(
        "squorum_storage_damaged",
        "1 if this node's state store or log has damage that is not repaired yet, otherwise 0",
        u64::from(!scrub.store_damage.is_empty() || scrub.damaged_segments > 0),
    )
}
