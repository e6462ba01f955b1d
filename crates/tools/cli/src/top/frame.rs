//! Lays out a snapshot as lines of text.

use std::time::Duration;

use clap::ValueEnum;
use comfy_table::CellAlignment;
use squorum_admin_api::problems::ProblemSeverity;
use squorum_admin_api::queues::{QueueList, QueueSummary};
use squorum_admin_api::status::{ClusterHealth, ClusterStatus, Severity};
use squorum_client::{Address, RequestError, table};
use squorum_types::printable;

use super::snapshot::Snapshot;
use crate::queue::{duration, problem_title, uncounted_shards};
use crate::resource::display_name;
use crate::status;

const FINDINGS_MAX: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tone {
    Plain,
    Heading,
    Good,
    Warning,
    Critical,
}

/// A line whose text contains no control characters.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) text: String,
    pub(super) tone: Tone,
}

fn line(tone: Tone, text: &str) -> Line {
    Line {
        text: printable::line(text.trim_end()).into_owned(),
        tone,
    }
}

/// `stale` is the error of the latest request, with the age of the snapshot.
pub(super) fn lines(snapshot: &Snapshot, stale: Option<(&RequestError, Duration)>) -> Vec<Line> {
    let mut lines = Vec::new();
    if let Some((error, age)) = stale {
        let age = duration(age.as_secs() * 1000);
        lines.push(line(
            Tone::Critical,
            &format!("STALE for {age}, retrying: {error}"),
        ));
    }
    // Stale health is left out, because a node that does not respond may not be healthy.
    if let Some(status) = snapshot.status.as_ref().filter(|_| stale.is_none()) {
        lines.extend(health(status));
    }
    if let Some(error) = &snapshot.error {
        let part = snapshot.status.as_ref().map_or("health", |_| "queues");
        lines.push(line(
            Tone::Warning,
            &format!("Cannot show the {part}: {error}"),
        ));
    }
    if let Some(list) = &snapshot.queues {
        lines.extend(totals(list));
        let gaps = uncounted_shards(&list.uncounted_shards);
        lines.extend(gaps.lines().map(|text| line(Tone::Warning, text)));
        let stale =
            (list.stale.iter()).map(|it| format!("These may be out of date, because {it}."));
        lines.extend(stale.map(|text| line(Tone::Warning, &text)));
        lines.push(line(Tone::Plain, ""));
        lines.extend(queues(list));
    }
    lines
}

pub(super) fn footer(snapshot: &Snapshot, address: &Address) -> Line {
    let order = snapshot.order.to_possible_value();
    let order = order.as_ref().map_or("", |it| it.get_name());
    let keys = "q quit  p problem  t traffic  s size  a age  n name";
    line(
        Tone::Heading,
        &format!(" {keys}  |  sorted by {order}  |  {address}"),
    )
}

fn health(status: &ClusterStatus) -> Vec<Line> {
    let tone = match status.health {
        ClusterHealth::Healthy => Tone::Good,
        ClusterHealth::Degraded => Tone::Warning,
        ClusterHealth::NoQuorum => Tone::Critical,
    };
    let findings = status.findings.iter();
    let findings = findings
        .filter(|it| it.severity > Severity::Info)
        .take(FINDINGS_MAX);
    let findings = findings.map(|it| line(tone, &format!("  {}.", it.what.trim_end_matches('.'))));
    let conclusion = line(tone, &status::conclusion(status));
    let drops = status::dropped_notifications(status)
        .map(|it| line(Tone::Critical, &format!("  {}", it.why)));
    std::iter::once(conclusion)
        .chain(drops)
        .chain(findings)
        .collect()
}

fn totals(list: &QueueList) -> Vec<Line> {
    let (queues, problems, totals) = (list.queue_count, list.problem_count, &list.totals);
    let texts = [
        format!("Queues:      {queues} in total, {problems} with a problem"),
        format!(
            "Messages:    {} visible, {} in flight, {} delayed",
            totals.visible, totals.in_flight, totals.delayed
        ),
        format!(
            "Per minute:  {} sent, {} received, {} deleted",
            totals.sent_last_minute, totals.received_last_minute, totals.deleted_last_minute
        ),
    ];
    texts.iter().map(|text| line(Tone::Plain, text)).collect()
}

fn queues(list: &QueueList) -> Vec<Line> {
    if list.queues.is_empty() {
        let advice = "There are no queues. Create one with `squorum queue create NAME`.";
        return vec![line(Tone::Plain, advice)];
    }
    let mut table = table::plain(&[
        "QUEUE",
        "PROBLEM",
        "VISIBLE",
        "IN FLIGHT",
        "OLDEST",
        "SENT/MIN",
        "RECEIVED/MIN",
        "DELETED/MIN",
    ]);
    for queue in &list.queues {
        table.add_row(row(queue));
    }
    for column in table.column_iter_mut().skip(2) {
        column.set_cell_alignment(CellAlignment::Right);
    }
    let severity = |queue: &QueueSummary| queue.problems.first().map(|it| it.severity);
    let tone = |queue: &QueueSummary| match severity(queue) {
        None => Tone::Plain,
        Some(ProblemSeverity::Warning) => Tone::Warning,
        Some(ProblemSeverity::Critical) => Tone::Critical,
    };
    let tones = std::iter::once(Tone::Heading).chain(list.queues.iter().map(tone));
    tones
        .zip(table.lines())
        .map(|(tone, text)| line(tone, &text))
        .collect()
}

fn row(queue: &QueueSummary) -> [String; 8] {
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let more = match queue.problems.len() {
        0 | 1 => String::new(),
        problems => format!(" +{}", problems - 1),
    };
    [
        display_name(queue),
        problem_title(queue).unwrap_or("-").to_owned() + &more,
        queue.visible.to_string(),
        queue.in_flight.to_string(),
        oldest.map_or("-".to_owned(), |it| duration(it.saturating_mul(1000))),
        queue.sent.messages_last_minute.to_string(),
        queue.received.messages_last_minute.to_string(),
        queue.deleted.messages_last_minute.to_string(),
    ]
}
