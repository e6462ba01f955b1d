//! Node-wide metrics for messages, commands and admission control.

use std::fmt;

use squorum_management::{Observation, QueueMessages};
use squorum_node::CommandCounts;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    messages(encoder, node)?;
    commands(encoder, &node.commands)?;
    let discards = &node.discards;
    encoder.counters(
        "squorum_messages_discarded",
        "Number of messages that were discarded without being deleted by a consumer or an \
         operator. Each node counts only the shards that it leads",
        [
            ([("reason", "retention")], discards.retention),
            ([("reason", "purge")], discards.purge),
            ([("reason", "queue_deleted")], discards.queue_deleted),
            ([("reason", "duplicate")], discards.duplicate),
        ],
    )?;
    let admission = &node.admission;
    encoder.counters(
        "squorum_admission_refusals",
        "Number of requests throttled because this node had too many pending operations",
        [
            ([("operation", "send")], admission.sends_rejected),
            ([("operation", "receive")], admission.receives_rejected),
        ],
    )?;
    encoder.counter(
        "squorum_disk_refusals",
        "Number of send requests that this node rejected because a member's disk was \
         nearly full",
        admission.sends_rejected_by_disk,
    )?;
    encoder.gauge(
        "squorum_polls_waiting",
        "Number of long polls on this node that are waiting for messages",
        admission.polls_waiting,
    )
}

/// Returns each value of the `state` label with its number of messages.
pub(super) fn states(messages: &QueueMessages) -> [(&'static str, u64); 3] {
    [
        ("visible", messages.visible),
        ("in_flight", messages.in_flight),
        ("delayed", messages.delayed),
    ]
}

fn messages(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let messages = &node.messages;
    encoder.gauges(
        "squorum_messages",
        "Number of messages in the partitions that this node leads",
        states(&messages.queued).map(|(state, count)| ([("state", state)], count)),
    )?;
    encoder.gauge(
        "squorum_messages_in_transfer",
        "Number of messages waiting to be transferred to another queue, such as a \
         dead-letter queue. Each node counts only the shards that it leads",
        messages.in_transfer,
    )?;
    encoder.gauge(
        "squorum_partitions_with_messages",
        "Number of non-empty partitions that this node leads",
        messages.partitions,
    )?;
    encoder.gauge(
        "squorum_oldest_message_age_seconds",
        "Age of the oldest message in the partitions that this node leads, or 0 if those \
         partitions are empty",
        messages.queued.oldest_age.unwrap_or_default().as_secs_f64(),
    )?;
    encoder.gauge(
        "squorum_noisy_tenants",
        "Number of tenants in standard queues whose messages are delivered last because \
         the tenant is considered noisy. A tenant is counted separately in each partition \
         that this node leads",
        messages.noisy_tenants,
    )
}

fn commands(encoder: &mut MetricsEncoder<'_>, commands: &CommandCounts) -> fmt::Result {
    encoder.counter(
        "squorum_entries_proposed",
        "Number of log entries that this node has proposed as a shard leader",
        commands.entries_proposed,
    )?;
    encoder.counter(
        "squorum_commands_proposed",
        "Number of commands that this node has proposed as a shard leader",
        commands.commands_proposed,
    )?;
    encoder.counter(
        "squorum_commands_applied",
        "Number of commands applied by this node's shard replicas",
        commands.commands_applied,
    )?;
    encoder.counters(
        "squorum_batches_resubmitted",
        "Number of command batches that this node had to send to a shard again",
        [
            (
                [("reason", "not_leader")],
                commands.batches_resubmitted_not_leader,
            ),
            (
                [("reason", "unknown_outcome")],
                commands.batches_resubmitted_unknown,
            ),
        ],
    )?;
    encoder.counter(
        "squorum_batches_given_up",
        "Number of command batches that were abandoned because they did not complete \
         before the request deadline",
        commands.batches_abandoned,
    )?;
    encoder.counter(
        "squorum_releases",
        "Number of receive requests that were rolled back because they reached no client",
        commands.releases,
    )?;
    encoder.counter(
        "squorum_sessions_reopened",
        "Number of times this node had to reopen its session with a shard because the \
         shard had discarded the session",
        commands.sessions_reopened,
    )
}
