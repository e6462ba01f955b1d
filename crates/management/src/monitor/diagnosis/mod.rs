//! Decides which problems a queue has. This module performs no I/O.

mod controls;

use std::cmp::Reverse;
use std::time::Duration;

use squorum_node::operations::replica_reads::reports::encode_expiry;
use squorum_node::replicas::SUSPECT_RECEIVES;
use squorum_node::traffic::{QueueTraffic, RecentCalls};
use squorum_proto::gateway::{Expiring, Nothing, StalledMove, UnfinishedMessage};
use squorum_proto::push::JobReport;
use squorum_types::Timestamp;

use super::catalog::{Entry, Redrive};
use super::{Expiry, ObservedSymptom, QueueMessages, Symptom};

/// The time after which a waiting message is a problem. It is also the default processing time.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(60);
/// A message that has been received this many times is a poison message.
const POISON_RECEIVES: u64 = 10;
/// A message is about to expire during the last fifth of its retention period.
const EXPIRY_WARNING_DIVISOR: u32 = 5;

/// Everything that is known about one queue.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence<'a> {
    pub(super) entry: &'a Entry,
    pub(super) messages: &'a QueueMessages,
    pub(super) traffic: &'a QueueTraffic,
    pub(super) unfinished: &'a [UnfinishedMessage],
    /// The time that a consumer may need for one message.
    pub(super) processing_time: Duration,
    pub(super) expired: Option<Expiry>,
    /// The number of visible messages in the queue's dead-letter queue.
    pub(super) dead_letters: u64,
    pub(super) failing_mapping: Option<&'a JobReport>,
    pub(super) stalled_move: Option<&'a StalledMove>,
    /// The time of the previous diagnosis, or 0 if there was none. A problem that is new must have
    /// begun after that time.
    pub(super) previous: Timestamp,
    /// The time of this node's first diagnosis. Traffic from before it may not have been counted.
    pub(super) first: Timestamp,
    pub(super) now: Timestamp,
}

/// Returns the problems of a queue, most serious first.
pub(super) fn diagnose(evidence: &Evidence<'_>) -> Vec<ObservedSymptom> {
    let blocked_group = evidence.blocked_group();
    let poison_message = match (evidence.poison_message(), &blocked_group) {
        // A message that blocks its group is reported only once.
        (Some((Symptom::PoisonMessage(one), _)), Some((Symptom::BlockedGroup(other), _)))
            if one == *other =>
        {
            None
        }
        (poison_message, _) => poison_message,
    };
    let problems = [
        evidence.broken_redrive_policy(),
        evidence.failing_function(),
        blocked_group,
        poison_message,
        evidence.hung_consumer(),
        evidence.expiring(),
        evidence.pause_outlasts_retention(),
        evidence.paused(),
        evidence.full(),
        evidence.stalled_move(),
        evidence.waiting(),
        evidence.dead_letters(),
        evidence.retries_outlast_retention(),
        evidence.inactive_controls(),
    ];
    let problems = problems.into_iter().flatten();
    let diagnoses = problems.map(|(symptom, since)| ObservedSymptom {
        symptom,
        since: since.min(evidence.now),
    });
    diagnoses.collect()
}

type Found = Option<(Symptom, Timestamp)>;

impl Evidence<'_> {
    fn broken_redrive_policy(&self) -> Found {
        let since = self.previous.max(self.entry.queue.created_at);
        match self.entry.redrive {
            Redrive::NoPolicy | Redrive::Works { .. } => None,
            Redrive::TargetMissing => Some((
                Symptom::DeadLetterQueueMissing(Nothing {}),
                since.max(self.entry.queue.modified_at),
            )),
            Redrive::Circular => Some((
                Symptom::DeadLetterLoop(Nothing {}),
                since.max(self.entry.queue.modified_at),
            )),
            Redrive::Denied { target_modified_at } => Some((
                Symptom::DeadLetterQueueDenied(Nothing {}),
                since.max(target_modified_at),
            )),
        }
    }

    fn failing_function(&self) -> Found {
        // No call can end a series of failures during a pause.
        let is_current = |job: &&JobReport| !self.is_paused() || !job.idle_reason.is_empty();
        let job = self.failing_mapping.filter(is_current)?;
        Some((
            Symptom::FailingFunction(job.clone()),
            Timestamp(job.failing_since_ms),
        ))
    }

    fn blocked_group(&self) -> Found {
        let message = self.worst(|it| {
            let is_retried = it.receive_count >= SUSPECT_RECEIVES && self.is_retried_indefinitely();
            let is_overdue = self.is_overdue(it.first_received_at_ms)
                && (it.in_flight_since_ms.is_some() || self.is_polled() || self.may_be_waiting(it));
            let is_held_back = self.is_paused() && it.in_flight_since_ms.is_none();
            it.blocked_messages > 0 && (is_retried || is_overdue) && !is_held_back
        })?;
        let since = Timestamp(message.first_received_at_ms);
        Some((Symptom::BlockedGroup(message), since))
    }

    fn poison_message(&self) -> Found {
        let message =
            self.worst(|it| it.receive_count >= POISON_RECEIVES && self.is_retried_indefinitely())?;
        let since = Timestamp(message.first_received_at_ms);
        Some((Symptom::PoisonMessage(message), since))
    }

    fn hung_consumer(&self) -> Found {
        if self.messages.in_flight == 0 || is_within(&self.traffic.deleted, self.processing_time) {
            return None;
        }
        let message =
            self.worst(|it| it.in_flight_since_ms.is_some_and(|at| self.is_overdue(at)))?;
        let since = Timestamp(message.in_flight_since_ms?);
        Some((Symptom::HungConsumer(message), since))
    }

    fn expiring(&self) -> Found {
        let retention = self.retention();
        let warning = retention / EXPIRY_WARNING_DIVISOR;
        let may_be_waiting = self.entry.queue.controls.retry_delay.is_some();
        let is_available = self.messages.visible + self.messages.in_flight > 0
            || (may_be_waiting && self.has_old_retry());
        let age = self.messages.oldest_age.filter(|_| is_available);
        let time_left = age
            .map(|age| retention.saturating_sub(age))
            .filter(|it| *it <= warning);
        let starts = [
            self.expired.map(|expired| expired.first_at),
            time_left.map(|left| self.ago(warning - left)),
        ];
        let since = starts.into_iter().flatten().min()?;
        let expiring = Expiring {
            expired: self
                .expired
                .map(|it| encode_expiry(self.entry.queue.id, it)),
            time_left_ms: time_left.map(|time| time.as_millis() as u64),
        };
        Some((Symptom::Expiring(expiring), since))
    }

    fn stalled_move(&self) -> Found {
        let stall = self.stalled_move?.clone();
        let since = Timestamp(stall.since_ms);
        Some((Symptom::StalledMove(stall), since))
    }

    fn waiting(&self) -> Found {
        let age = self.messages.oldest_age.filter(|age| *age >= WAIT_MAX)?;
        if self.messages.visible == 0 || self.entry.is_dead_letter_queue || self.is_paused() {
            return None;
        }
        let mut stuck = self.unfinished.iter();
        if stuck.any(|it| it.blocked_messages > 0 && self.may_be_waiting(it)) {
            return None;
        }
        // The age of a message that keeps failing says nothing about the others. They are a backlog
        // only if the consumers need more than a minute for them.
        let unfinished = self.unfinished.len() as u64;
        let is_draining = self.has_old_retry()
            && self.messages.visible <= unfinished.max(self.traffic.received.messages_last_minute);
        if self.is_at_limit() {
            return (!is_draining).then(|| (Symptom::Limited(Nothing {}), self.ago(age)));
        }
        // A consumer may stop polling for a long time while it processes a message. So if any
        // message is in flight, assume that the queue has a consumer.
        if self.is_polled() || self.messages.in_flight > 0 {
            return (!is_draining).then(|| (Symptom::Backlog(Nothing {}), self.ago(age)));
        }
        if let Some(function) = &self.entry.paused_mapping {
            return Some((Symptom::MappingPaused(function.clone()), self.ago(age)));
        }
        let last_poll = self.traffic.received.last.as_ref();
        Some((
            Symptom::NoConsumer(Nothing {}),
            self.ago(last_poll.map_or(age, |last| last.ago.min(age))),
        ))
    }

    fn dead_letters(&self) -> Found {
        if self.entry.is_dead_letter_queue {
            // A dead letter keeps its original send time, so it arrived later than its age suggests.
            let sent_at = self.ago(self.messages.oldest_age.unwrap_or_default());
            let has_messages = self.messages.visible > 0;
            return has_messages.then(|| {
                (
                    Symptom::HoldsDeadLetters(Nothing {}),
                    sent_at.max(self.previous),
                )
            });
        }
        (self.traffic.dead_letters_last_hour > 0).then_some((
            Symptom::DeadLetters(self.dead_letters),
            self.since_previous(),
        ))
    }

    /// Returns the start time of a problem that leaves no trace of when it began.
    fn since_previous(&self) -> Timestamp {
        match self.previous {
            Timestamp(0) => self.now,
            previous => previous,
        }
    }

    /// Returns `true` if a message that was first received long ago is still in the queue.
    fn has_old_retry(&self) -> bool {
        let mut unfinished = self.unfinished.iter();
        unfinished
            .any(|it| it.receive_count > 1 && it.first_received_at_ms <= self.ago(WAIT_MAX / 2).0)
    }

    /// Returns the matching message that has been received most often, or else for the longest time.
    fn worst(&self, matches: impl Fn(&UnfinishedMessage) -> bool) -> Option<UnfinishedMessage> {
        let found = self.unfinished.iter().filter(|it| matches(it));
        let rank =
            |it: &&UnfinishedMessage| (Reverse(it.receive_count), it.first_received_at_ms, it.seq);
        found.min_by_key(rank).cloned()
    }

    /// Returns `true` if nothing removes a message that keeps failing. Dead-letter queues are
    /// excluded, because their messages arrive with a high receive count.
    fn is_retried_indefinitely(&self) -> bool {
        !matches!(self.entry.redrive, Redrive::Works { .. }) && !self.entry.is_dead_letter_queue
    }

    fn is_overdue(&self, received_at_ms: u64) -> bool {
        Duration::from_millis(self.now.ms_since(Timestamp(received_at_ms))) >= self.processing_time
    }

    fn is_polled(&self) -> bool {
        is_within(&self.traffic.received, WAIT_MAX)
    }

    fn ago(&self, time: Duration) -> Timestamp {
        Timestamp(self.now.0.saturating_sub(time.as_millis() as u64))
    }
}

fn is_within(calls: &RecentCalls, time: Duration) -> bool {
    calls.last.as_ref().is_some_and(|last| last.ago < time)
}

#[cfg(test)]
mod tests;
