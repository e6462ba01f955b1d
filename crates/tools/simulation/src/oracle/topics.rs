//! Checks the additional guarantees of topics. A message must reach all subscribed queues or none,
//! and each queue must preserve the topic's order.

use std::collections::BTreeMap;

use super::{Rule, Violation};
use crate::history::{History, Message, Published, QueueNumber, SendOutcome, Tag};

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

/// Returns the copies of published messages that have not been received yet.
///
/// Every subscribed queue should get one copy of each message. We require this only if the publish
/// is known to have taken effect, either because it was acknowledged or because a copy was received
/// from another queue.
pub(crate) fn missing_copies(
    history: &History,
    messages: &Messages<'_>,
) -> Vec<(QueueNumber, Tag)> {
    let was_received = |copy| {
        messages
            .get(&copy)
            .is_some_and(|it| !it.receives.is_empty())
    };
    // After a restore, the history has the deletes that may be in the backup, but not their receives.
    // Such a delete explains a missing copy, but does not show that the publish is in the backup.
    let may_be_deleted = |copy| messages.get(&copy).and_then(Message::may_be_deleted_ms);
    let mut missing = Vec::new();
    for publish in &history.publishes {
        let copies = publish.queues.iter().map(|queue| (*queue, publish.tag));
        if publish.outcome.is_acknowledged() || copies.clone().any(was_received) {
            missing.extend(copies.filter(|it| !was_received(*it) && may_be_deleted(*it).is_none()));
        }
    }
    missing
}

pub(super) fn check(history: &History, messages: &Messages<'_>) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut identities = BTreeMap::new();
    // For each queue and message group, map the topic's sequence numbers to the sequence numbers
    // that the queue assigned. We check below that the queue kept the messages in the topic's
    // order.
    let mut orders = BTreeMap::<_, BTreeMap<_, _>>::new();
    for Published {
        tag,
        queues,
        outcome,
        ..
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
