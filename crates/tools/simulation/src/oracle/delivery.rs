//! Checks that a message is never delivered after it was deleted, or to two consumers at the same
//! time.

use super::{OracleOptions, Rule, Violation, earliest_end_ms};
use crate::history::{Interval, Message, QueueNumber, Received, Tag};

pub(super) fn check(
    (queue, Tag(tag)): (QueueNumber, Tag),
    message: &Message<'_>,
    rules: &OracleOptions,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (position, later) in message.receives.iter().enumerate() {
        let later_ms = later.interval.ended_ms;
        if let Some(deleted_ms) = message.deleted_ms(rules.clock_skew_ms)
            && deleted_ms < later.interval.began_ms
        {
            let text = format!(
                "message {tag} of queue {queue} was received at {later_ms} ms but had been \
                 deleted at {deleted_ms} ms"
            );
            violations.push(Violation {
                rule: Rule::Returned,
                text,
            });
        }
        for earlier in &message.receives[..position] {
            if earlier.handle == later.handle {
                // The same receipt handle may be returned again when a receive is retried, but it
                // must never be returned by two different receives.
                if earlier.call != later.call {
                    let text = format!(
                        "one delivery of message {tag} of queue {queue} went to two consumers, the \
                         second at {later_ms} ms"
                    );
                    violations.push(Violation {
                        rule: Rule::Early,
                        text,
                    });
                }
                continue;
            }
            // If the two receives overlapped, we don't know which one the server executed first.
            // Report a violation only if both orders would be invalid.
            let earlier_ms = earlier.interval.ended_ms;
            let end_ms = earliest_end_ms(earlier, message, later_ms);
            let other_end_ms = earliest_end_ms(later, message, earlier_ms);
            let is_early = later_ms + rules.clock_skew_ms < end_ms
                && !is_changed_late(earlier, message, later.interval, rules);
            if is_early && earlier_ms + rules.clock_skew_ms < other_end_ms {
                let text = format!(
                    "message {tag} of queue {queue} was received at {} ms and again at \
                     {later_ms} ms, but should have been invisible until {end_ms} ms",
                    earlier_ms
                );
                violations.push(Violation {
                    rule: Rule::Early,
                    text,
                });
            }
        }
    }
    violations
}

/// Returns `true` if a delivery from a standard queue may have ended before one of its visibility
/// changes was applied, so that the receive in the interval `later` could get the message.
///
/// That receive must have begun before the change returned.
fn is_changed_late(
    received: &Received,
    message: &Message<'_>,
    later: Interval,
    rules: &OracleOptions,
) -> bool {
    let until_ms = later.ended_ms;
    let changes = message.changes.get(received.handle.as_str());
    let mut intervals = changes.into_iter().flatten().map(|it| it.interval);
    received.group.is_none()
        && intervals.any(|it| {
            let end_ms = earliest_end_ms(received, message, it.began_ms.saturating_sub(1));
            later.began_ms <= it.ended_ms
                && it.began_ms <= until_ms
                && end_ms <= it.ended_ms.min(until_ms) + rules.clock_skew_ms
        })
}
