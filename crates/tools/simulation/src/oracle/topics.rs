//! Checks the additional guarantees of topics. A message must reach all subscribed queues or none,
//! and each queue must preserve the topic's order.

use std::collections::BTreeMap;

use super::{Rule, Violation};
use crate::history::{History, Message, Published, QueueNumber, SendOutcome, Tag};

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

/// Returns the copies that must be delivered but have not been received. A copy must be delivered
/// if its publish was acknowledged or if another queue received the message.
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
    // For each queue and message group, maps the topic's sequence numbers to the queue's sequence
    // numbers.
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
