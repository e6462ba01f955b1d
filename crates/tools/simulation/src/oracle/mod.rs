//! Checks the recorded client operations against the guarantees that a queue must provide, whatever
//! faults occur.
//!
//! Each guarantee is a [`Rule`]. When the outcome of an operation is unknown, the checks accept
//! every possible outcome, so there are no false positives.

pub(crate) mod availability;
mod dead_letters;
mod delivery;
mod existence;
mod fifo;
pub(crate) mod overtaking;
pub(crate) mod restored;
pub(crate) mod topics;
mod visible;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::history::{Change, ChangeOutcome, History, Message, QueueNumber, Received};
pub use crate::rule::{Rule, Violation};

/// The parameters of a simulation run that the correctness checks depend on.
#[derive(Clone, Copy, Debug)]
pub struct OracleOptions {
    /// Whether a log entry may move only about one message to another queue.
    pub(crate) has_low_move_limit: bool,
    /// Whether the run starts below `Feature::ConfirmedReceives`, where a receive cannot be undone once
    /// its visibility timeout has expired.
    pub(crate) counts_unconfirmed_receives: bool,
    /// How far a delay or timeout may be off before we report a violation.
    pub clock_skew_ms: u64,
    /// Maximum time that a long poll may take to notice that a message is available.
    pub find_ms: u64,
    /// The longest visibility timeout used in the run.
    pub visibility_timeout_ms_max: u64,
    /// Whether the queues were drained at the end of the run. Draining deletes every message that
    /// still exists, so any message without a recorded delete must have been lost.
    pub is_drained: bool,
    /// The queue that dead-lettered messages are redriven to, if any. A message in this queue may
    /// be seen with more than one ID, because a redrive assigns it a new ID.
    pub redriven_queue: Option<QueueNumber>,
}

impl OracleOptions {
    /// The options for a run whose faults include steps of the clocks.
    pub(crate) const WITH_CLOCK_STEPS: OracleOptions = OracleOptions {
        has_low_move_limit: false,
        counts_unconfirmed_receives: false,
        clock_skew_ms: 1_020,
        find_ms: 1_000,
        visibility_timeout_ms_max: 4_000,
        is_drained: false,
        redriven_queue: None,
    };
}

/// Checks a history, and returns the first few violations of each rule.
pub fn check(history: &History, rules: &OracleOptions) -> Vec<Violation> {
    let messages = history.messages();
    let mut violations = history.violations.clone();
    for (key, message) in &messages {
        violations.extend(existence::check(*key, message, rules));
        violations.extend(delivery::check(*key, message, rules));
        violations.extend(dead_letters::check(*key, message, history, rules));
    }
    violations.extend(existence::misplaced(&messages));
    violations.extend(fifo::check(&messages));
    violations.extend(visible::check(history, &messages, rules));
    violations.extend(topics::check(history, &messages));
    first_of_each_rule(violations)
}

fn first_of_each_rule(mut violations: Vec<Violation>) -> Vec<Violation> {
    const VIOLATIONS_PER_RULE: usize = 5;
    let mut counts = BTreeMap::new();
    violations.retain(|violation| {
        let count = counts.entry(violation.rule).or_insert(0);
        *count += 1;
        *count <= VIOLATIONS_PER_RULE
    });
    violations
}

/// Returns the earliest time at which a received message could become visible again. This takes
/// into account every visibility change that may have been applied by `until_ms`.
fn earliest_end_ms(received: &Received, message: &Message<'_>, until_ms: u64) -> u64 {
    let mut end_ms = received.interval.began_ms + received.visibility_timeout_ms;
    // A visibility change with an unknown outcome may be applied late, and may then override a more
    // recent change. Keep track of the earliest time at which any such change could make the
    // message visible.
    let mut uncertain_end_ms = u64::MAX;
    let changes = message.changes.get(received.handle.as_str());
    for changed in changes.into_iter().flatten() {
        let Change::VisibilityTimeout { ms } = changed.change else {
            continue;
        };
        if changed.interval.began_ms > until_ms {
            break;
        }
        let changed_end_ms = changed.interval.began_ms + ms;
        match changed.outcome {
            ChangeOutcome::Done if changed.interval.ended_ms < until_ms => end_ms = changed_end_ms,
            ChangeOutcome::Done | ChangeOutcome::Unknown => {
                uncertain_end_ms = uncertain_end_ms.min(changed_end_ms);
            }
            ChangeOutcome::Rejected => {}
        }
    }
    let others = end_by_others_ms(received, message, until_ms);
    end_ms.min(uncertain_end_ms).min(others.unwrap_or(u64::MAX))
}

/// Returns the earliest time at which another consumer could have made the message visible again.
///
/// A standard queue accepts receipt handles from earlier deliveries, so a previous consumer can
/// shorten the current visibility timeout.
fn end_by_others_ms(received: &Received, message: &Message<'_>, until_ms: u64) -> Option<u64> {
    let changes = message.changes.iter();
    let others = changes.filter(|(handle, _)| **handle != received.handle);
    let concurrent = others.flat_map(|(_, changes)| changes).filter(|changed| {
        let interval = changed.interval;
        interval.ended_ms >= received.interval.began_ms && interval.began_ms <= until_ms
    });
    let ends = concurrent.filter_map(|changed| match changed.change {
        Change::VisibilityTimeout { ms } if changed.outcome != ChangeOutcome::Rejected => {
            Some(changed.interval.began_ms + ms)
        }
        _ => None,
    });
    ends.min().filter(|_| received.group.is_none())
}
