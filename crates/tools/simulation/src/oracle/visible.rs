//! Checks that a receive is empty only when no message is available, and that queues report correct
//! message counts.

use std::collections::BTreeMap;

use super::{OracleOptions, Rule, Violation};
use crate::history::{
    Counted, EmptyReceive, History, Interval, Message, QueueNumber, SendOutcome, Tag,
};

/// Maximum time that a call may keep running on a node after its client has stopped waiting.
const PENDING_MS_MAX: u64 = 10_000;

type Messages<'a> = BTreeMap<(QueueNumber, Tag), Message<'a>>;

pub(super) fn check(
    history: &History,
    messages: &Messages<'_>,
    rules: &OracleOptions,
) -> Vec<Violation> {
    let hidden = history
        .empty_receives
        .iter()
        .filter_map(|nothing| hidden(nothing, history, messages, rules));
    let miscounted = history
        .counts
        .iter()
        .filter_map(|counted| miscounted(counted, history, messages, rules));
    hidden.chain(miscounted).collect()
}

/// Returns `true` if a message was dead-lettered before any client had received it, and a restart by
/// `until_ms` explains that.
fn is_forgotten(message: &Message<'_>, history: &History, until_ms: u64) -> bool {
    matches!(message.receives_before_dead_lettering(), Some((0, _)))
        && history.may_have_forgotten(message, until_ms)
}

/// Checks whether a receive came back empty even though a message was available.
///
/// A message counts as available if it existed when the call began and no other consumer had
/// received it. For a long poll, we also count messages that arrived at least `find_ms` before the
/// call ended.
fn hidden(
    nothing: &EmptyReceive,
    history: &History,
    messages: &Messages<'_>,
    rules: &OracleOptions,
) -> Option<Violation> {
    let Interval { began_ms, ended_ms } = nothing.interval;
    let known_ms = began_ms.max(ended_ms.saturating_sub(rules.find_ms));
    // Skip the check if a recent receive had an unknown outcome. That receive may have succeeded,
    // in which case any of the messages could still be in flight.
    let doubt_ms = rules.visibility_timeout_ms_max + rules.clock_skew_ms + PENDING_MS_MAX;
    let in_doubt = history.unknown_receives.iter().any(|unknown| {
        unknown.queue == nothing.queue
            && unknown.interval.began_ms <= ended_ms
            && unknown.interval.ended_ms + doubt_ms >= began_ms
    });
    // A receive skips the partitions on unavailable shards.
    if in_doubt || history.overlaps_outage(nothing.interval) {
        return None;
    }
    // A receive stops at a dead letter that no longer fits into its entry.
    if rules.has_low_move_limit && history.redrive_sources.contains_key(&nothing.queue) {
        return None;
    }
    let of_queue = (nothing.queue, Tag(0))..(nothing.queue + 1, Tag(0));
    let (key, _) = messages.range(of_queue).find(|(_, message)| {
        let untouched = message
            .receives
            .iter()
            .all(|received| received.interval.began_ms > ended_ms);
        let is_first = message.sends.iter().all(|sent| sent.group.is_none());
        let is_damaged = message.sends.iter().any(|sent| {
            matches!(sent.outcome, SendOutcome::Acknowledged { id, .. }
                if history.damaged.contains(&id.to_string()))
        });
        untouched
            && !is_damaged
            && is_first
            && message
                .acknowledged_ms()
                .is_some_and(|at_ms| at_ms < known_ms)
            && !is_forgotten(message, history, ended_ms)
    })?;
    let text = format!(
        "queue {} returned no messages at {ended_ms} ms, but message {} was available",
        nothing.queue, key.1.0
    );
    Some(Violation {
        rule: Rule::Hidden,
        text,
    })
}

fn miscounted(
    counted: &Counted,
    history: &History,
    messages: &Messages<'_>,
    rules: &OracleOptions,
) -> Option<Violation> {
    let Interval { began_ms, ended_ms } = counted.interval;
    let of_queue = (counted.queue, Tag(0))..(counted.queue + 1, Tag(0));
    // At the previous feature level, a receive with an unknown outcome could have moved any message to
    // the dead-letter queue, which would lower the count.
    let mut unknown = history.unknown_receives.iter();
    let in_doubt = rules.counts_unconfirmed_receives
        && unknown.any(|it| it.queue == counted.queue && it.interval.began_ms <= ended_ms);
    let (mut least, mut most) = (0, 0);
    for (_, message) in messages.range(of_queue) {
        let existed = message.acknowledged_ms().is_some_and(|at| at < began_ms);
        let may_be_gone = message.may_be_deleted_ms().is_some_and(|at| at <= ended_ms);
        let may_exist = message.sends.iter().any(|sent| {
            sent.outcome != SendOutcome::Rejected && sent.interval.began_ms <= ended_ms
        });
        let is_gone = message
            .deleted_ms(rules.clock_skew_ms)
            .is_some_and(|at| at < began_ms);
        let mut received = message.receives.iter();
        let was_received = in_doubt
            || received.any(|r| r.interval.began_ms <= ended_ms)
            || is_forgotten(message, history, ended_ms);
        let may_be_dead = message.can_be_dead_lettered && was_received;
        least += u64::from(existed && !may_be_gone && !may_be_dead);
        most += u64::from(may_exist && !is_gone);
    }
    // The count of a standard queue omits the partitions on unavailable shards.
    let is_standard = || {
        history
            .sends
            .iter()
            .any(|it| it.queue == counted.queue && it.group.is_none())
    };
    if history.overlaps_outage(counted.interval) && is_standard() {
        least = 0;
    }
    if (least..=most).contains(&counted.messages) {
        return None;
    }
    let text = format!(
        "queue {} reported {} messages at {ended_ms} ms, but should have had {least} to \
         {most}",
        counted.queue, counted.messages
    );
    Some(Violation {
        rule: Rule::Miscounted,
        text,
    })
}
