//! Checks each message that the restored cluster delivered or acknowledged.

use std::collections::BTreeMap;

use super::Restored;
use crate::backups::history::{Received, Sent};
use crate::backups::queues::{DEAD, DEAD_FIFO, FAILING, FAILING_FIFO, PASSED, origin};
use crate::oracle::{Rule, Violation};

/// No message is older than a run, apart from clock steps of up to an hour in each cluster.
const AGE_MS_MAX: u64 = 3 * 3_600_000;

pub(super) fn check(restored: &Restored<'_>) -> Vec<Violation> {
    let mut first_deliveries = BTreeMap::new();
    let mut violations = Vec::new();
    for received in restored.deliveries() {
        let first = first_deliveries.entry((received.queue, received.tag));
        if let Some((rule, what)) = check_delivery(restored, received, first.or_insert(received)) {
            violations.push(violation(restored, rule, received, what));
        }
    }
    violations.extend(check_order(restored, first_deliveries.into_values()));
    violations.extend(check_deduplication(restored));
    violations
}

/// `first` is the target's first delivery of the same message from the same queue.
fn check_delivery(
    restored: &Restored<'_>,
    received: &Received,
    first: &Received,
) -> Option<(Rule, &'static str)> {
    let (history, queue, tag) = (restored.history, received.queue, received.tag);
    let sends = history.sends.iter().filter(|it| it.message.tag == tag);
    let mut sends = sends
        .filter(|it| it.message.queues.contains(&origin(queue)))
        .peekable();
    let deletes = history.deletes.iter();
    let mut deletes = deletes.filter(|it| (it.queue, it.tag) == (queue, tag));
    let mut holds = history.holds.iter();
    // A job may be passed on twice, and a move task gives a message a new ID.
    let has_one_id = !matches!(queue, PASSED | FAILING | DEAD);
    // A delete also succeeds if the message has just been moved to another queue.
    let is_delete_final = has_one_id && queue != FAILING_FIFO;

    if sends.peek().is_none() {
        Some((Rule::Misplaced, "was never sent to that queue"))
    } else if !sends.any(|sent| restored.may_include(sent.side, sent.began)) {
        Some((Rule::Invented, "was sent after the backup"))
    } else if has_one_id && received.message.id != first.message.id {
        Some((Rule::Duplicated, "was delivered with two IDs"))
    } else if is_delete_final
        && deletes.any(|it| {
            let ended = it.acknowledged.filter(|ended| *ended < received.began);
            ended.is_some_and(|ended| restored.must_include(it.side, ended))
        })
    {
        Some((Rule::Returned, "had been deleted"))
    } else if holds.any(|(held, at)| held.tag == tag && restored.must_include(held.side, *at)) {
        Some((
            Rule::Early,
            "was hidden for an hour when the backup was taken",
        ))
    } else if !has_valid_age(restored, received) {
        Some((
            Rule::Aged,
            "does not have the age that it had in the backup",
        ))
    } else {
        None
    }
}

fn has_valid_age(restored: &Restored<'_>, received: &Received) -> bool {
    let is_about = |age_ms: u64| received.age_ms.abs_diff(age_ms.cast_signed()) <= AGE_MS_MAX;
    // A FIFO dead letter carries its original `SentTimestamp` in its envelope, which a restore does
    // not change. Its retention period does not depend on that time.
    is_about(0) || (received.queue == DEAD_FIFO && is_about(restored.history.gap_ms))
}

/// Checks the order of each FIFO group. `deliveries` is sorted by queue and then by tag.
fn check_order<'a>(
    restored: &Restored<'_>,
    deliveries: impl Iterator<Item = &'a Received>,
) -> Vec<Violation> {
    let is_fifo = |it: &&Received| restored.history.queues[it.queue].attributes.is_fifo();
    let mut last = BTreeMap::new();
    let mut violations = Vec::new();
    for later in deliveries.filter(is_fifo) {
        let Some(earlier) = last.insert((later.queue, &later.message.group_id), later) else {
            continue;
        };
        // The responses to overlapping calls can arrive in any order.
        let is_same_call = later.began == earlier.began;
        if later.ended < earlier.began || (is_same_call && later.ended < earlier.ended) {
            let what = format!("overtook message {}", earlier.tag.0);
            violations.push(violation(restored, Rule::Order, later, &what));
        } else if later.message.sequence_number <= earlier.message.sequence_number {
            let what = format!("is not numbered after message {}", earlier.tag.0);
            violations.push(violation(restored, Rule::Order, later, &what));
        }
    }
    violations
}

/// Checks that a repeated FIFO send or publish is answered with the original's ID and number.
fn check_deduplication(restored: &Restored<'_>) -> Vec<Violation> {
    let mut originals = BTreeMap::new();
    let mut violations = Vec::new();
    for Sent {
        side,
        message,
        acknowledged,
        ..
    } in &restored.history.sends
    {
        if let Some((ended, response)) = acknowledged
            && message.group.is_some()
            && restored.must_include(*side, *ended)
            && *originals.entry(message.tag).or_insert(response) != response
        {
            let text = format!(
                "the repetition of message {} was not recognized",
                message.tag.0
            );
            violations.push(Violation::new(Rule::Duplicated, text));
        }
    }
    violations
}

fn violation(restored: &Restored<'_>, rule: Rule, received: &Received, what: &str) -> Violation {
    let (tag, name) = (
        received.tag.0,
        &restored.history.queues[received.queue].name,
    );
    let backup = &restored.backup.id;
    Violation::new(
        rule,
        format!("after restoring {backup}, message {tag} from queue {name} {what}"),
    )
}
