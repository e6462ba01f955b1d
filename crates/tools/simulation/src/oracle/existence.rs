//! Checks that messages are not lost, invented or duplicated.

use std::collections::BTreeMap;

use squorum_types::MessageId;

use super::{OracleOptions, Rule, Violation};
use crate::history::{Message, QueueNumber, SendOutcome, Tag};

pub(super) fn check(
    (queue, Tag(tag)): (QueueNumber, Tag),
    message: &Message<'_>,
    rules: &OracleOptions,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut violation = |rule, text: String| {
        let text = format!("message {tag} of queue {queue} {text}");
        violations.push(Violation { rule, text });
    };
    if let Some(received) = message.receives.first() {
        if message.sends.is_empty() {
            violation(Rule::Invented, "was never sent".to_owned());
        } else if message
            .sends
            .iter()
            .all(|sent| sent.outcome == SendOutcome::Rejected)
        {
            let at_ms = received.interval.ended_ms;
            violation(
                Rule::Invented,
                format!("was received at {at_ms} ms, but its send was rejected"),
            );
        }
    }
    let mut ids = identities(message);
    ids.sort();
    ids.dedup();
    let is_duplicated = match rules.redriven_queue == Some(queue) {
        true => ids.len() > 1 && has_concurrent_ids(message),
        false => ids.len() > 1,
    };
    if is_duplicated {
        violation(
            Rule::Duplicated,
            format!("has more than one ID or sequence number: {ids:?}"),
        );
    }
    if rules.is_drained
        && let Some(at_ms) = message.existed_ms()
        && message.may_be_deleted_ms().is_none()
    {
        let received = message.receives.len();
        violation(
            Rule::Lost,
            format!(
                "existed at {at_ms} ms and was received {received} times, but disappeared \
                 without being deleted"
            ),
        );
    }
    violations
}

/// Finds the messages that were received from a queue although they were sent only to others.
pub(super) fn misplaced(messages: &BTreeMap<(QueueNumber, Tag), Message<'_>>) -> Vec<Violation> {
    let (unsent, sent): (Vec<_>, Vec<_>) = messages.iter().partition(|it| it.1.sends.is_empty());
    let violations = unsent.into_iter().filter_map(|((queue, tag), _)| {
        let ((other, _), _) = sent.iter().find(|((_, other), _)| other == tag)?;
        let text = format!("message {} of queue {other} came from queue {queue}", tag.0);
        Some(Violation::new(Rule::Misplaced, text))
    });
    violations.collect()
}

/// Returns `true` if a message existed under two different IDs at the same time.
///
/// A redrive gives the message a new ID, so seeing several IDs is not an error in itself. However,
/// if two IDs were in use at the same time, there must have been two copies of the message. We
/// assume that the ID in the send response was in use before any other.
fn has_concurrent_ids(message: &Message<'_>) -> bool {
    // Maps each ID to the earliest and latest times at which it is known to have existed.
    let mut lifetimes = BTreeMap::new();
    for sent in &message.sends {
        if let SendOutcome::Acknowledged { id, .. } = sent.outcome {
            lifetimes.insert(id, (0, 1));
        }
    }
    for received in &message.receives {
        let (first_ms, last_ms) = lifetimes.entry(received.id).or_insert((u64::MAX, 0));
        *first_ms = received.interval.ended_ms.min(*first_ms);
        *last_ms = received.interval.began_ms.max(*last_ms);
    }
    lifetimes.iter().any(|(id, one)| {
        let mut others = lifetimes.iter().filter(|(other, _)| *other != id);
        others.any(|(_, other)| one.0 < other.1 && other.0 < one.1)
    })
}

/// Returns the message ID and sequence number from every response that included the message.
fn identities(message: &Message<'_>) -> Vec<(MessageId, Option<u128>)> {
    let sent = message.sends.iter().filter_map(|sent| match sent.outcome {
        SendOutcome::Acknowledged { id, sequence } => Some((id, sequence)),
        _ => None,
    });
    // A dead-letter queue assigns its own sequence numbers, so use the number from the source queue
    // instead.
    let received = message.receives.iter().map(|r| match r.is_dead_letter() {
        true => (r.id, message.sequence()),
        false => (r.id, r.sequence),
    });
    sent.chain(received).collect()
}
