//! Metrics for the runs of schedules that this node has executed.

use std::fmt;

use squorum_management::ScheduleCounts;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, counts: &ScheduleCounts) -> fmt::Result {
    let outcomes = [
        ("enqueued", counts.enqueued),
        ("dead_lettered", counts.dead_lettered),
        ("dropped", counts.dropped),
        ("skipped", counts.skipped),
    ];
    encoder.counters(
        "squorum_schedule_runs",
        "Number of runs that have ended. A skipped run was missed and too old to be made up",
        outcomes.map(|(outcome, count)| ([("outcome", outcome)], count)),
    )?;
    encoder.counter(
        "squorum_schedule_retries",
        "Number of failed attempts after which the run was kept for a retry",
        counts.retries,
    )?;
    encoder.durations(
        "squorum_schedule_lateness_seconds",
        "Time from the moment a run was due until its first attempt enqueued the message",
        &counts.lateness,
    )
}
