//! What topics promise beyond queues: all recipients or none, and the topic's order in each.

use std::collections::BTreeMap;

use super::{Rule, Violation};
use crate::history::{History, Message, Published, QueueNumber, SendOutcome, Tag};

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

/// Copies that nobody has received, although their publish was acknowledged or another queue has had its own.
pub(crate) fn owed(history: &History, messages: &Messages<'_>) -> Vec<(QueueNumber, Tag)> {
    let is_missing = |copy: &_| {
        messages
            .get(copy)
            .is_none_or(|it: &Message<'_>| it.receives.is_empty())
    };
    let mut owed = Vec::new();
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
            owed.extend(missing);
        }
    }
    owed
}

pub(super) fn check(history: &History, messages: &Messages<'_>) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut identities = BTreeMap::new();
    // For each group of each queue: the queue's sequence numbers by the topic's.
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
                format!("publication {} has two identities", tag.0),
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
            format!("{group:?} of queue {queue} is not in the topic's order"),
        ));
    }
    violations
}
