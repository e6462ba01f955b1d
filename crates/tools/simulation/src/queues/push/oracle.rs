//! Checks the history of the push workload.
//!
//! Delivery is at least once, so a message may succeed several times, and may both succeed and
//! become a dead letter.

use std::collections::BTreeMap;

use super::history::{Acceptance, Key, Progress, PushHistory};
use super::plan::Route;
use crate::oracle::{Rule, Violation};

/// Maximum number of violations to report for each check.
const VIOLATIONS_MAX: usize = 5;

pub(in crate::queues) fn check(history: &PushHistory) -> Vec<Violation> {
    let mut checks = vec![invented(history), outages(history)];
    match &history.progress {
        Progress::Running => {}
        // These checks are sound only once all dead letters are known.
        Progress::Drained => checks.extend([lost(history), order(history)]),
        Progress::Stuck(routes) => {
            let text = format!("the push routes {routes:?} did not drain after the faults ended");
            checks.push(vec![Violation::new(Rule::Liveness, text)]);
        }
    }
    let limited = |found: Vec<_>| found.into_iter().take(VIOLATIONS_MAX);
    checks.into_iter().flat_map(limited).collect()
}

fn invented(history: &PushHistory) -> Vec<Violation> {
    let is_invented = |key: &&Key| {
        let sent = history.sent.get(key);
        sent.is_none_or(|sent| sent.acceptance == Acceptance::Rejected)
    };
    let seen = history.offered.union(&history.dead_letters);
    let text = "was delivered, but it was never sent or its send was rejected";
    let unknown = seen.filter(is_invented);
    let unknown = unknown.map(|key| violation(Rule::Invented, key, text));
    let corrupt = history.corrupt.iter();
    let corrupt = corrupt.map(|text| Violation::new(Rule::Invented, text));
    unknown.chain(corrupt).collect()
}

/// Checks that an unavailable function causes no dead letters.
///
/// A fault can still make a receive count in two ways: the runner restarts before it can undo the
/// receive, or it cannot delete a message that the function has accepted.
fn outages(history: &PushHistory) -> Vec<Violation> {
    let is_protected = |key: &&Key| {
        let is_calm = history.sent.get(key).is_some_and(|sent| sent.is_calm);
        let may_count = history.before_restart.contains(key) || history.accepted.contains(key);
        key.0 == Route::Throttled && (is_calm || !may_count)
    };
    let text = "became a dead letter, although its function was only unavailable";
    let dead = history.dead_letters.iter().filter(is_protected);
    dead.map(|key| violation(Rule::Outage, key, text)).collect()
}

fn lost(history: &PushHistory) -> Vec<Violation> {
    let successes = first_successes(history);
    let text = "was acknowledged, but neither succeeded nor became a dead letter";
    let lost = must_succeed(history).filter(|key| !successes.contains_key(key));
    lost.map(|key| violation(Rule::Lost, key, text)).collect()
}

/// Checks that the first successes in each FIFO group are in the order of the sends.
///
/// A dead letter is exempt, because a delayed call can succeed after its group has moved on. So is
/// a message whose send has an unknown outcome, because it may have been stored after later ones.
fn order(history: &PushHistory) -> Vec<Violation> {
    let successes = first_successes(history);
    let mut previous = BTreeMap::new();
    let mut violations = Vec::new();
    for key in must_succeed(history) {
        if let (Some(group), Some(position)) = (history.sent[key].group, successes.get(key))
            && let Some((tag, before)) = previous.insert((key.0, group), (key.1, position))
            && before > position
        {
            let text = format!("succeeded before message {} of its group", tag.0);
            violations.push(violation(Rule::Order, key, &text));
        }
    }
    violations
}

/// Returns the acknowledged messages that are not dead letters, in the order of their sends.
fn must_succeed(history: &PushHistory) -> impl Iterator<Item = &Key> {
    let sent = history.sent.iter();
    let acknowledged = sent.filter(|(_, sent)| sent.acceptance == Acceptance::Acknowledged);
    let keys = acknowledged.map(|(key, _)| key);
    keys.filter(|key| !history.dead_letters.contains(key))
}

/// Returns the position of each message's first success.
fn first_successes(history: &PushHistory) -> BTreeMap<Key, usize> {
    let mut first = BTreeMap::new();
    for (position, key) in history.successes.iter().enumerate() {
        first.entry(*key).or_insert(position);
    }
    first
}

fn violation(rule: Rule, (route, tag): &Key, text: &str) -> Violation {
    let text = format!("message {} of the push route {route:?} {text}", tag.0);
    Violation::new(rule, text)
}

#[cfg(test)]
mod tests {
    use super::Acceptance::{Acknowledged, Rejected, Unknown};
    use super::*;
    use crate::history::Tag;
    use crate::queues::push::Submitted;

    /// Builds a drained history with one message group. A message's tag is its position in `sent`.
    fn history(route: Route, sent: &[Acceptance], successes: &[u64], dead: &[u64]) -> PushHistory {
        let key = |tag: &u64| (route, Tag(*tag));
        let submitted = |(tag, acceptance): (u64, &Acceptance)| {
            let submitted = Submitted {
                acceptance: *acceptance,
                group: (route == Route::Fifo).then_some(0),
                is_calm: false,
            };
            (key(&tag), submitted)
        };
        PushHistory {
            sent: (0..).zip(sent).map(submitted).collect(),
            offered: successes.iter().map(key).collect(),
            successes: successes.iter().map(key).collect(),
            dead_letters: dead.iter().map(key).collect(),
            progress: Progress::Drained,
            ..PushHistory::default()
        }
    }

    fn rules(history: &PushHistory) -> Vec<Rule> {
        check(history).iter().map(|found| found.rule).collect()
    }

    #[test]
    fn an_acknowledged_message_must_succeed_or_become_a_dead_letter() {
        let sent = [Acknowledged, Acknowledged, Unknown];
        for route in Route::ALL {
            let mut with_dead_letter = history(route, &sent, &[0, 0], &[1]);
            with_dead_letter.accepted.insert((route, Tag(1)));
            assert_eq!(rules(&with_dead_letter), []);
            assert_eq!(rules(&history(route, &sent, &[0], &[])), [Rule::Lost]);
        }
    }

    #[test]
    fn a_message_that_was_rejected_or_never_sent_must_not_appear() {
        let found = |successes, dead| {
            rules(&history(
                Route::Topic,
                &[Unknown, Rejected],
                successes,
                dead,
            ))
        };
        assert_eq!(found(&[0], &[0]), []);
        assert_eq!(found(&[1], &[]), [Rule::Invented]);
        assert_eq!(found(&[], &[2]), [Rule::Invented]);
    }

    #[test]
    fn first_successes_in_a_group_must_be_in_order() {
        let sent = [Acknowledged, Unknown, Acknowledged];
        let found = |route, successes, dead| rules(&history(route, &sent, successes, dead));
        assert_eq!(found(Route::Fifo, &[0, 2, 0, 1], &[]), []);
        assert_eq!(found(Route::Fifo, &[2, 0, 2], &[]), [Rule::Order]);
        assert_eq!(found(Route::Fifo, &[2, 0], &[0]), []);
        assert_eq!(found(Route::Standard, &[2, 0], &[]), []);
    }

    #[test]
    fn an_unavailable_function_causes_no_dead_letters_without_a_restart() {
        let mut history = history(Route::Throttled, &[Acknowledged], &[], &[0]);
        assert_eq!(rules(&history), [Rule::Outage]);
        history.record_restart();
        assert_eq!(rules(&history), []);
        history.sent.values_mut().for_each(|it| it.is_calm = true);
        assert_eq!(rules(&history), [Rule::Outage]);
    }

    #[test]
    fn a_message_that_is_still_queued_is_stuck_rather_than_lost() {
        let mut history = history(Route::Standard, &[Acknowledged], &[], &[]);
        history.progress = Progress::Stuck(vec![Route::Standard]);
        assert_eq!(rules(&history), [Rule::Liveness]);
    }
}
