//! Checks the additional guarantees of topics. A message must reach all subscribed queues or none,
//! and each queue must preserve the topic's order.

use std::collections::BTreeMap;

use super::{Rule, Violation};
use crate::history::{History, Message, Published, QueueNumber, SendOutcome, Tag};

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

/// Finds published messages that have not yet been received from every subscribed queue, and
/// returns the missing copies.
///
/// A copy is expected only if the publish was acknowledged or another queue received the message.
pub(crate) fn missing_copies(
    history: &History,
    messages: &Messages<'_>,
) -> Vec<(QueueNumber, Tag)> {
    let is_missing = |copy: &_| {
        messages
            .get(copy)
            .is_none_or(|it: &Message<'_>| it.receives.is_empty())
    };
    let mut missing_copies = Vec::new();
    for Published {
        tag,
        queues,
        outcome,
    } in &history.publishes
    {
        let missing: Vec<_> = queues
            .iter()
            .map(|queue| (*queue, *tag))
            .filter(is_missing)
            .collect();
        if missing.len() < queues.len() || matches!(outcome, SendOutcome::Acknowledged { .. }) {
            missing_copies.extend(missing);
        }
    }
    missing_copies
}

pub(super) fn check(history: &History, messages: &Messages<'_>) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut identities = BTreeMap::new();
    // For each queue and message group, record which sequence number the queue gave to each of the
    // topic's messages. We check below that the two orders agree.
    let mut orders = BTreeMap::<_, BTreeMap<_, _>>::new();
    for Published {
        tag,
        queues,
        outcome,
    } in &history.publishes
    {
        let SendOutcome::Acknowledged { sequence, .. } = outcome else {
            continue;
        };
        if *identities.entry(tag).or_insert(outcome) != outcome {
            violations.push(Violation::new(
                Rule::Duplicated,
                format!(
                    "publication {} has more than one ID or sequence number",
                    tag.0
                ),
            ));
        }
        for queue in queues {
            if let Some(copy) = messages.get(&(*queue, *tag))
                && let Some(in_queue) = copy.sequence()
            {
                orders
                    .entry((queue, &copy.sends[0].group))
                    .or_default()
                    .insert(sequence, in_queue);
            }
        }
    }
    for ((queue, group), _) in orders
        .iter()
        .filter(|(_, order)| !order.values().is_sorted())
    {
        violations.push(Violation::new(
            Rule::Order,
            format!("message group {group:?} of queue {queue} does not follow the topic's order"),
        ));
    }
    violations
}
