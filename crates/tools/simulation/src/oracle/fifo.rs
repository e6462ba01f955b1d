//! Checks the order of messages within each FIFO message group.

use std::collections::BTreeMap;

use super::{Rule, Violation};
use crate::history::{Message, QueueNumber, Received, Tag};

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

/// A message in a FIFO message group, together with its sequence number.
struct Member<'m, 'a> {
    tag: u64,
    sequence: u128,
    message: &'m Message<'a>,
}

pub(super) fn check(messages: &Messages<'_>) -> Vec<Violation> {
    let mut groups: BTreeMap<(QueueNumber, &str), Vec<Member<'_, '_>>> = BTreeMap::new();
    for ((queue, tag), message) in messages {
        let sent = message.sends.iter().find_map(|sent| sent.group.as_deref());
        if let (Some(group), Some(sequence)) = (sent, message.sequence()) {
            groups.entry((*queue, group)).or_default().push(Member {
                tag: tag.0,
                sequence,
                message,
            });
        }
    }
    let mut violations = Vec::new();
    for ((queue, group), mut members) in groups {
        members.sort_by_key(|member| member.sequence);
        let found = sends_out_of_order(&members).chain(deliveries_out_of_order(&members));
        violations.extend(found.map(|(rule, text)| Violation {
            rule,
            text: format!("queue {queue}, group {group}: {text}"),
        }));
    }
    violations
}

/// Checks that sequence numbers follow the order of the sends. If one send was acknowledged before
/// another began, the first must have the lower number.
fn sends_out_of_order(members: &[Member<'_, '_>]) -> impl Iterator<Item = (Rule, String)> {
    let mut latest_begin: Option<(u64, u64)> = None;
    let mut found = Vec::new();
    for member in members {
        // We visit the messages in sequence order. It's a violation if this message was
        // acknowledged before a message with a lower sequence number had even been sent.
        if let (Some((tag, began_ms)), Some(acknowledged_ms)) =
            (latest_begin, member.message.acknowledged_ms())
            && acknowledged_ms < began_ms
        {
            let text = format!(
                "message {} was acknowledged at {acknowledged_ms} ms, but message {tag} \
                 was not sent until {began_ms} ms and has a lower sequence number",
                member.tag
            );
            found.push((Rule::Order, text));
        }
        let began_ms = member.message.first_attempt_ms().unwrap_or(0);
        if latest_begin.is_none_or(|(_, latest_ms)| latest_ms < began_ms) {
            latest_begin = Some((member.tag, began_ms));
        }
    }
    found.into_iter()
}

/// Checks that the messages in a group are delivered in order. Before a message is delivered, every
/// earlier message must either have been deleted or come before it in the same response.
fn deliveries_out_of_order<'m>(
    members: &'m [Member<'_, '_>],
) -> impl Iterator<Item = (Rule, String)> + 'm {
    members.iter().enumerate().flat_map(|(position, member)| {
        let earlier = &members[..position];
        let receives = member.message.receives.iter();
        let receives = receives.filter(|received| !received.is_dead_letter());
        receives.filter_map(move |received| {
            let skipped = earlier.iter().find(|before| is_skipped(before, received))?;
            let text = format!(
                "message {} was received at {} ms, before its predecessor {} had been deleted",
                member.tag, received.interval.ended_ms, skipped.tag
            );
            Some((Rule::Order, text))
        })
    })
}

fn is_skipped(before: &Member<'_, '_>, received: &Received) -> bool {
    let existed = before
        .message
        .existed_ms()
        .is_some_and(|at_ms| at_ms < received.interval.began_ms);
    let may_be_deleted = before
        .message
        .may_be_deleted_ms()
        .is_some_and(|at_ms| at_ms <= received.interval.ended_ms);
    let precedes = before.message.receives.iter().any(|other| {
        other.call == received.call && other.position_in_response < received.position_in_response
    });
    // A dead-lettered message no longer blocks its message group.
    existed && !may_be_deleted && !precedes && !before.message.was_dead_lettered()
}
