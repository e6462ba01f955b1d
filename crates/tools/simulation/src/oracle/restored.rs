//! Checks a history that continues in a cluster which was restored from a backup.
//!
//! The instant of the backup is only known to lie in an interval. An operation that ended before
//! that interval is in the backup, one that began after it is not, and any other may be either.
//! The history is rewritten accordingly, and must then satisfy the rules of a single cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::{OracleOptions, Rule, Violation, first_of_each_rule, topics};
use crate::environment::EPOCH_MS;
use crate::history::{ChangeOutcome, History, Interval, QueueNumber, Received, Tag};

/// No message is older than a run, apart from clock steps of up to an hour in each cluster.
const AGE_MS_MAX: u64 = 3 * 3_600_000;

#[derive(Clone, Debug)]
pub(crate) struct Restore {
    /// The call that captured the backup.
    pub(crate) backup: Interval,
    /// The time in the history at which the restored cluster starts.
    pub(crate) start_ms: u64,
    /// The wall-clock time between the starts of the two clusters.
    pub(crate) gap_ms: u64,
    /// A queue that has no consumer, because its messages expire.
    pub(crate) expiring: QueueNumber,
    /// Pairs of a job and a message that a client sent before it deleted that job.
    pub(crate) successors: Vec<(Tag, Tag)>,
}

/// Whether an operation has affected the restored cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Included {
    Yes,
    Perhaps,
    No,
}

impl Restore {
    pub(crate) fn check(&self, history: &History, options: &OracleOptions) -> Vec<Violation> {
        let history = self.rewrite(history);
        let mut violations = super::check(&history, options);
        if options.is_drained {
            let missing = topics::missing_copies(&history, &history.messages());
            violations.extend(missing.into_iter().map(|(queue, Tag(tag))| {
                let text = format!("publication {tag} did not reach queue {queue}");
                Violation::new(Rule::Lost, text)
            }));
        }
        let aged = self
            .deliveries(&history)
            .filter(|it| !self.has_valid_age(it));
        let text = "does not have the age that it had in the backup";
        violations.extend(aged.map(|it| violation(Rule::Aged, it, text)));
        violations.extend(self.check_order(&history));
        first_of_each_rule(violations)
    }

    /// Returns the messages that the restored cluster delivered.
    fn deliveries<'a>(&self, history: &'a History) -> impl Iterator<Item = &'a Received> {
        let receives = history.receives.iter();
        receives.filter(|it| it.interval.began_ms >= self.start_ms)
    }

    /// Returns the history of the restored cluster, as far as the clients can know it.
    fn rewrite(&self, history: &History) -> History {
        let delivered = BTreeSet::from_iter(self.deliveries(history).map(|it| it.tag));
        // If the backup contains a message, it is later than the first attempt to send it.
        let messages = history.messages();
        let restored = messages
            .iter()
            .filter(|((_, tag), _)| delivered.contains(tag));
        let attempts = restored.filter_map(|(_, message)| message.first_attempt_ms());
        let attempts = attempts.filter(|ms| *ms <= self.backup.ended_ms);
        let earliest_ms = attempts.fold(self.backup.began_ms, u64::max);
        let included = |call: Interval| match call {
            _ if call.began_ms >= self.start_ms || call.ended_ms < earliest_ms => Included::Yes,
            _ if call.began_ms <= self.backup.ended_ms => Included::Perhaps,
            _ => Included::No,
        };
        // Squorum does not know that a job and its successor are related, so only a backup of a
        // single instant contains at least one of them.
        let mut unfinished = BTreeSet::from_iter(self.successors.iter().map(|it| it.0));
        for (job, _) in self
            .successors
            .iter()
            .filter(|it| delivered.contains(&it.1))
        {
            unfinished.remove(job);
        }

        let mut history = history.clone();
        history.empty_receives.clear();
        history.counts.clear();
        history
            .receives
            .retain(|it| included(it.interval) == Included::Yes);
        history.sends.retain_mut(|it| {
            if included(it.interval) == Included::Perhaps {
                it.outcome = it.outcome.clone().unconfirmed();
            }
            included(it.interval) != Included::No && it.queue != self.expiring
        });
        history.publishes.retain_mut(|it| {
            if included(it.interval) == Included::Perhaps {
                it.outcome = it.outcome.clone().unconfirmed();
            }
            included(it.interval) != Included::No
        });
        history.changes.retain_mut(|it| {
            if included(it.interval) == Included::Perhaps && it.outcome == ChangeOutcome::Done {
                it.outcome = ChangeOutcome::Unknown;
            }
            let is_undone =
                it.interval.began_ms < self.start_ms && unfinished.contains(&it.message.1);
            included(it.interval) != Included::No && !is_undone
        });
        history
    }

    fn has_valid_age(&self, received: &Received) -> bool {
        let now_ms = EPOCH_MS + self.gap_ms + received.interval.ended_ms - self.start_ms;
        let is_about = |age_ms| now_ms.abs_diff(received.sent_at.0 + age_ms) <= AGE_MS_MAX;
        // A FIFO dead letter carries its original `SentTimestamp` in its envelope, which a restore
        // does not change. Its retention period does not depend on that time.
        let keeps_timestamp = received.is_dead_letter() && received.group.is_some();
        is_about(0) || (keeps_timestamp && is_about(self.gap_ms))
    }

    /// Checks that each FIFO group is delivered in the order of its tags, in which it was sent. This
    /// also covers dead letters, and publications whose outcome is unknown.
    fn check_order(&self, history: &History) -> Vec<Violation> {
        let mut first_deliveries = BTreeMap::new();
        for it in self.deliveries(history).filter(|it| it.group.is_some()) {
            first_deliveries.entry((it.queue, it.tag)).or_insert(it);
        }
        let mut last = BTreeMap::new();
        // The responses to overlapping calls can arrive in any order.
        let overtakes = |later: &Received, earlier: &Received| {
            let is_ahead = later.position_in_response < earlier.position_in_response;
            (later.call == earlier.call && is_ahead)
                || later.interval.ended_ms < earlier.interval.began_ms
        };
        let violations = first_deliveries.into_values().filter_map(|later| {
            let earlier = last.insert((later.queue, &later.group), later)?;
            let text = format!("overtook message {} or has a lower number", earlier.tag.0);
            (overtakes(later, earlier) || later.sequence <= earlier.sequence)
                .then(|| violation(Rule::Order, later, &text))
        });
        violations.collect()
    }
}

fn violation(rule: Rule, received: &Received, what: &str) -> Violation {
    let (tag, queue) = (received.tag.0, received.queue);
    Violation::new(
        rule,
        format!("after the restore, message {tag} of queue {queue} {what}"),
    )
}
