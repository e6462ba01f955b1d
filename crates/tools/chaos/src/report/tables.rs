//! The tables of the HTML report.

use maud::{Markup, html};

use super::chart::FAULTS_MAX;
use crate::analysis::{Account, Analysis};
use crate::history::Call;
use crate::text::{count, number, seconds};

/// A title, an explanation and the value for one queue.
type AccountRow = (&'static str, &'static str, fn(&Account) -> Option<usize>);

const ACCOUNT_ROWS: [AccountRow; 9] = [
    (
        "Attempted",
        "A send may have reached the cluster and was not rejected.",
        |it| Some(it.attempted),
    ),
    (
        "Acknowledged",
        "The cluster confirmed the send, so it must deliver the message.",
        |it| Some(it.acknowledged),
    ),
    (
        "Unacknowledged, received",
        "The send took effect, but its response never arrived.",
        |it| Some(it.received_unacknowledged),
    ),
    (
        "Unacknowledged, not received",
        "The sender saw an error, and the send did not take effect.",
        |it| Some(it.attempted - it.acknowledged - it.received_unacknowledged),
    ),
    (
        "Received",
        "The message was delivered at least once.",
        |it| Some(it.received),
    ),
    (
        "Lost",
        "The message was acknowledged but never delivered. This must be zero.",
        |it| it.lost,
    ),
    (
        "Illegal duplicates",
        "No retry or timeout explains the extra delivery. This must be zero.",
        |it| Some(it.illegal_duplicates),
    ),
    (
        "Duplicated by a retry",
        "A retried send stored a second copy. SQS allows this in standard queues.",
        |it| Some(it.duplicated_by_retries),
    ),
    (
        "Redelivered",
        "The visibility timeout expired before the delete. SQS allows this.",
        |it| Some(it.redelivered),
    ),
];

pub(super) fn faults(analysis: &Analysis<'_>) -> Markup {
    html! {
        table {
            tr {
                th { "Fault" } th.number { "Start" } th.number { "Duration" }
                th.number { "Longest stall" } th.number { "Failed with SDK retries" } th.number { "Recovery" }
                th { "Evidence that it happened" }
            }
            @for impact in analysis.impacts.iter().take(FAULTS_MAX) {
                @let fault = impact.fault;
                tr {
                    td.name { b { (fault.name) } @if let Some(target) = &fault.target { small { (target) } } }
                    td.number { (format!("{:.0} s", fault.started)) }
                    td.number { (format!("{:.1} s", fault.ended - fault.started)) }
                    td.number {
                        b { (seconds(impact.stall)) }
                        @if !fault.majority { small { "no majority" } }
                        @if let Some(at) = &impact.node_stall { small { (seconds(at.stall)) " at " (at.endpoint) } }
                    }
                    td.number {
                        b { (number(impact.sdk.failed_sends)) } " of " (count(impact.sdk.sends, "send"))
                        small { "slowest " (seconds(impact.sdk.longest_wait)) }
                    }
                    td.number {
                        (fault.recovered.map_or("not seen".to_owned(), |at| format!("{:.1} s", at - fault.ended)))
                    }
                    td.note {
                        @if fault.aborted { b.inconclusive { "The fault was cut short. " } }
                        @else if impact.evidence.is_empty() { b.inconclusive { "None" } }
                        (impact.evidence.join(" "))
                    }
                }
            }
        }
        @if analysis.impacts.len() > FAULTS_MAX {
            p.note { "Only the first " (number(FAULTS_MAX)) " faults are shown. All were checked." }
        }
    }
}

pub(super) fn messages(analysis: &Analysis<'_>) -> Markup {
    html! {
        table {
            tr { th { "Messages" } th.number { "Standard" } th.number { "FIFO" } th { "Meaning" } }
            @for (title, meaning, value) in ACCOUNT_ROWS {
                tr {
                    td.name { b { (title) } }
                    @for account in &analysis.accounts {
                        td.number { (value(account).map_or("not checked".to_owned(), number)) }
                    }
                    td.note { (meaning) }
                }
            }
        }
    }
}

pub(super) fn rules(analysis: &Analysis<'_>) -> Markup {
    html! {
        table {
            tr { th { "Rule" } th { "Result" } th { "Requirement" } }
            @for (rule, is_checked) in analysis.rules() {
                tr {
                    td.name { b { (rule.name) } }
                    @match analysis.violations.by_rule.get(&rule) {
                        Some(violated) => td.violated { b { (count(violated.count, "violation")) } },
                        None if is_checked => td.passed { "✓ Held" },
                        None => td.note { "Not checked" },
                    }
                    td.note { (rule.statement) }
                }
            }
        }
    }
}

pub(super) fn calls(calls: &[&Call]) -> Markup {
    html! {
        table {
            tr { th { "Call" } th.number { "Start" } th.number { "End" } th { "Outcome" } th { "Messages" } }
            @for call in calls {
                tr {
                    td.name { (format!("{:?}", call.action)) small { (call.queue) " at " (call.endpoint) } }
                    td.number { (format!("{:.6} s", call.started)) }
                    td.number { (format!("{:.6} s", call.ended)) }
                    td { (format!("{:?}", call.outcome)) }
                    td {
                        @for message in call.messages.iter().take(10) {
                            small { code {
                                (message.tag) " " (message.id) " " (message.group)
                                @if let Some(sequence) = message.sequence { " #" (sequence) }
                            } }
                        }
                    }
                }
            }
        }
    }
}
