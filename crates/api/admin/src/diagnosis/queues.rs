//! Explains the problems of queues.

use std::time::Duration;

use squorum_admin_api::problems::{Diagnosis, Problem};
use squorum_management::QueueOverview;
use squorum_management::monitor::{ObservedSymptom, Symptom};
use squorum_proto::gateway::{Expiring, Nothing, UnfinishedMessage};
use squorum_types::controls::Control;
use squorum_types::names::PROCESSING_TIME_TAG;
use squorum_types::{MessageId, Timestamp};

use super::text::{argument, count, duration};
use super::{new, of_job};

pub(super) const POLL_ADVICE: &str = "If consumers sleep after an empty receive, use long polling \
    (ReceiveMessageWaitTimeSeconds) instead, or add burst=N to max-rate.";
const REDRIVE_ADVICE: &str = "Fix the causes that `squorum queue causes` lists for this queue. Then redrive the dead letters.";

pub(crate) fn kind_of(symptom: &Symptom) -> Problem {
    match symptom {
        Symptom::DeadLetterQueueMissing(_) => Problem::DeadLetterQueueMissing,
        Symptom::DeadLetterLoop(_) => Problem::DeadLetterLoop,
        Symptom::DeadLetterQueueDenied(_) => Problem::DeadLetterQueueDenied,
        Symptom::FailingFunction(_) => Problem::FailingFunction,
        Symptom::BlockedGroup(_) => Problem::BlockedGroup,
        Symptom::PoisonMessage(_) => Problem::PoisonMessage,
        Symptom::HungConsumer(_) => Problem::HungConsumer,
        Symptom::Expiring(_) => Problem::ExpiringMessages,
        Symptom::PauseOutlastsRetention(_) | Symptom::RetriesOutlastRetention(_) => {
            Problem::ExpiryRisk
        }
        Symptom::Paused(_) | Symptom::MappingPaused(_) => Problem::Paused,
        Symptom::Full(_) => Problem::QueueFull,
        Symptom::StalledMove(_) => Problem::StalledRedrive,
        Symptom::NoConsumer(_) => Problem::NoConsumer,
        Symptom::Backlog(_) => Problem::Backlog,
        Symptom::Limited(_) => Problem::Limited,
        Symptom::InactiveControls(_) => Problem::InactiveControls,
        Symptom::DeadLetters(_) => Problem::DeadLetters,
        Symptom::HoldsDeadLetters(_) => Problem::HoldsDeadLetters,
    }
}

/// Returns a key that sorts the most serious problems first.
pub(crate) fn rank_of(symptom: &Symptom) -> (Problem, u8) {
    match symptom {
        // This risk comes from the settings alone, so no message is affected yet.
        Symptom::RetriesOutlastRetention(_) => (Problem::HoldsDeadLetters, 1),
        symptom => (kind_of(symptom), 0),
    }
}

/// Returns a queue's problems. Waiting messages are left out if another problem explains them.
pub(crate) fn reported(queue: &QueueOverview) -> impl Iterator<Item = &ObservedSymptom> {
    let is_explained = queue.problems.iter().any(|it| {
        matches!(
            it.symptom,
            Symptom::FailingFunction(_) | Symptom::BlockedGroup(_) | Symptom::HungConsumer(_)
        )
    });
    queue
        .problems
        .iter()
        .filter(move |it| !(is_explained && matches!(it.symptom, Symptom::Backlog(_))))
}

pub(crate) fn explain(queue: &QueueOverview, found: &ObservedSymptom, now: Timestamp) -> Diagnosis {
    let policy = queue.queue.attributes.redrive_policy.as_ref();
    let target = policy
        .map(|policy| argument(&policy.target))
        .unwrap_or_default();
    let subject = Subject {
        target_name: policy.map_or("", |policy| policy.target.name.as_str()),
        queue,
        name: argument(&queue.queue.arn()),
        target,
        found,
        now,
    };
    match &found.symptom {
        Symptom::DeadLetterQueueMissing(_) => subject.missing_target(),
        Symptom::DeadLetterQueueDenied(_) => subject.denied_target(),
        Symptom::DeadLetterLoop(_) => subject.dead_letter_loop(),
        Symptom::FailingFunction(job) => of_job(job),
        Symptom::BlockedGroup(message) => subject.blocked_group(message),
        Symptom::PoisonMessage(message) => subject.poison_message(message),
        Symptom::HungConsumer(message) => subject.hung_consumer(message),
        Symptom::Expiring(expiring) => subject.expiring(expiring),
        Symptom::NoConsumer(_) | Symptom::Backlog(_) => subject.waiting(),
        Symptom::Paused(_) => subject.paused(),
        Symptom::MappingPaused(function) => subject.mapping_paused(function),
        Symptom::PauseOutlastsRetention(_) => subject.pause_outlasts_retention(),
        Symptom::Full(_) => subject.full(),
        Symptom::StalledMove(stall) => subject.stalled_move(stall),
        Symptom::Limited(_) => subject.limited(),
        Symptom::RetriesOutlastRetention(total) => {
            subject.retries_outlast_retention(Duration::from_millis(*total))
        }
        Symptom::InactiveControls(_) => subject.inactive_controls(),
        Symptom::DeadLetters(held) => subject.dead_letters(*held),
        Symptom::HoldsDeadLetters(_) => subject.holds_dead_letters(),
    }
}

pub(super) struct Subject<'a> {
    pub(super) queue: &'a QueueOverview,
    /// The queue as a command's argument.
    pub(super) name: String,
    /// The dead-letter queue, or an empty string if there is no redrive policy.
    target: String,
    target_name: &'a str,
    found: &'a ObservedSymptom,
    now: Timestamp,
}

impl Subject<'_> {
    fn missing_target(&self) -> Diagnosis {
        let cause = format!(
            "The redrive policy names the queue {}, which does not exist. Messages that keep \
             failing are retried until they expire.",
            self.target_name
        );
        let next_step = "Create the dead-letter queue, or change the redrive policy.";
        self.diagnosis(
            cause,
            next_step,
            Some(format!("queue create {}", self.target)),
        )
    }

    fn denied_target(&self) -> Diagnosis {
        let cause = format!(
            "The RedriveAllowPolicy of {} does not allow this queue. Messages that keep failing \
             are retried until they expire.",
            self.target_name
        );
        self.diagnosis(
            cause,
            "Add this queue to that policy, or choose another dead-letter queue.",
            None,
        )
    }

    fn dead_letter_loop(&self) -> Diagnosis {
        let path = match self.target == self.name {
            true => "The queue is its own dead-letter queue.".to_owned(),
            false => format!(
                "The dead-letter queue {} leads back to this queue.",
                self.target_name
            ),
        };
        let cause = format!(
            "{path} A message that has reached maxReceiveCount may never be delivered again."
        );
        let next_step = "Choose another dead-letter queue, or remove the redrive policy.";
        self.diagnosis(cause, next_step, None)
    }

    fn blocked_group(&self, message: &UnfinishedMessage) -> Diagnosis {
        let cause = format!(
            "The group {} has {} waiting behind {}, which has been received {} in {} without being \
             deleted.",
            message.group_id,
            count(message.blocked_messages, "message"),
            name_of(message),
            count(message.receive_count, "time"),
            self.elapsed(),
        );
        let has_retry_delay = self.queue.queue.controls.retry_delay.is_some();
        let next_step = match has_retry_delay && message.in_flight_since_ms.is_none() {
            true => "That message waits for its retry. Inspect it, and then release or delete it.",
            false => "Inspect that message, and then fix the consumer or delete the message.",
        };
        self.about(message, cause, next_step)
    }

    fn poison_message(&self, message: &UnfinishedMessage) -> Diagnosis {
        let cause = format!(
            "Consumers keep receiving {} without deleting it. It has been received {} times, and the \
             queue has no working dead-letter queue.",
            name_of(message),
            message.receive_count,
        );
        let next_step = "Inspect the message, and then fix the consumer or delete the message. Add a \
                         dead-letter queue to catch such messages in the future.";
        self.about(message, cause, next_step)
    }

    fn hung_consumer(&self, message: &UnfinishedMessage) -> Diagnosis {
        let last = self.queue.traffic.received.last.as_ref();
        let client = last.map(|it| format!(" The last receive request came from {}.", it.address));
        let cause = format!(
            "Consumers hold {} and have stopped deleting messages. One message has been in flight \
             for {}.{}",
            count(self.queue.messages.in_flight, "message"),
            self.elapsed(),
            client.unwrap_or_default(),
        );
        let next_step = format!(
            "Restart the consumer and release its messages. If messages normally take this long, set \
             the queue tag {PROCESSING_TIME_TAG} to the longest expected time."
        );
        let command = format!("squorum queue peek {} --state in-flight", self.name);
        Diagnosis {
            command: Some(command),
            ..self.about(message, cause, &next_step)
        }
    }

    fn expiring(&self, expiring: &Expiring) -> Diagnosis {
        let time_left = expiring.time_left_ms.map(Duration::from_millis);
        let sentences = [
            expiring.expired.map(|it| {
                let ago = duration(Duration::from_millis(
                    self.now.ms_since(Timestamp(it.last_at_ms)),
                ));
                format!(
                    "{} expired without being processed, most recently {ago} ago.",
                    count(it.messages, "message")
                )
            }),
            time_left.map(|left| format!("The oldest message expires in {}.", duration(left))),
            Some(format!(
                "The retention period is {}.",
                duration(self.retention())
            )),
        ];
        let cause = Vec::from_iter(sentences.into_iter().flatten()).join(" ");
        let has = |symptom| self.queue.problems.iter().any(|it| it.symptom == symptom);
        let next_step = if self.queue.is_dead_letter_queue {
            "Redrive the messages, or increase MessageRetentionPeriod."
        } else if has(Symptom::Paused(Nothing {})) {
            "Resume the queue, or increase MessageRetentionPeriod."
        } else if has(Symptom::Limited(Nothing {})) {
            "Raise the queue's limits, or increase MessageRetentionPeriod."
        } else {
            "Start or add consumers, or increase MessageRetentionPeriod."
        };
        self.diagnosis(cause, next_step, None)
    }

    /// Returns a sentence about the visible messages.
    pub(super) fn backlog(&self) -> String {
        let messages = &self.queue.messages;
        format!(
            "The queue has {} waiting, the oldest for {}.",
            count(messages.visible, "message"),
            duration(messages.oldest_age.unwrap_or_default()),
        )
    }

    fn waiting(&self) -> Diagnosis {
        let (waiting, traffic) = (self.backlog(), &self.queue.traffic);
        if let Symptom::NoConsumer(_) = self.found.symptom {
            let cause = format!("{waiting} No client has polled the queue in the last minute.");
            return self.diagnosis(cause, "Check that the consumers are running.", None);
        }
        let (sent, deleted) = (
            traffic.sent.messages_last_minute,
            traffic.deleted.messages_last_minute,
        );
        let cause = format!(
            "{waiting} In the last minute, producers sent {sent} and consumers deleted {deleted}."
        );
        let next_step = match self.queue.queue.controls.text(Control::MaxRate) {
            Some(rate) => &format!(
                "Consumers use less than max-rate {rate}. {POLL_ADVICE} Otherwise, check why they are slow."
            ),
            None => "Add consumers, or check why they are slow.",
        };
        self.diagnosis(cause, next_step, None)
    }

    fn dead_letters(&self, held: u64) -> Diagnosis {
        let messages = count(self.queue.traffic.dead_letters_last_hour, "message");
        let cause = format!(
            "{messages} moved to the dead-letter queue {} in the last hour.",
            self.target_name
        );
        match held {
            0 => self.diagnosis(
                cause + " That queue is now empty.",
                "Check the consumers' logs for errors, unless you have already fixed the cause.",
                None,
            ),
            _ => self.diagnosis(
                cause,
                REDRIVE_ADVICE,
                Some(format!("queue redrive {}", self.target)),
            ),
        }
    }

    fn holds_dead_letters(&self) -> Diagnosis {
        let messages = count(self.queue.messages.visible, "message");
        let cause = format!("This dead-letter queue holds {messages}.");
        self.diagnosis(
            cause,
            REDRIVE_ADVICE,
            Some(format!("queue redrive {}", self.name)),
        )
    }

    fn about(&self, message: &UnfinishedMessage, cause: String, next_step: &str) -> Diagnosis {
        let command = id_of(message).map(|id| format!("queue peek {} --id {id}", self.name));
        Diagnosis {
            message_id: id_of(message).map(|id| id.to_string()),
            group_id: Some(message.group_id.clone()).filter(|id| !id.is_empty()),
            ..self.diagnosis(cause, next_step, command)
        }
    }

    pub(super) fn diagnosis(
        &self,
        cause: String,
        next_step: &str,
        arguments: Option<String>,
    ) -> Diagnosis {
        Diagnosis {
            command: arguments.map(|arguments| format!("squorum {arguments}")),
            ..new(
                kind_of(&self.found.symptom),
                self.found.since,
                cause,
                next_step,
            )
        }
    }

    fn elapsed(&self) -> String {
        duration(Duration::from_millis(self.now.ms_since(self.found.since)))
    }
}

/// Returns `None` if the stored message is corrupt.
fn id_of(message: &UnfinishedMessage) -> Option<MessageId> {
    message.id[..].try_into().ok().map(MessageId)
}

fn name_of(message: &UnfinishedMessage) -> String {
    id_of(message).map_or("a corrupt message".to_owned(), |id| format!("message {id}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_problem_is_reported_as_its_own_kind() {
        let retries = Symptom::RetriesOutlastRetention(0);
        for (problem, kind, severity) in [
            (
                Symptom::DeadLetterLoop(Nothing {}),
                "dead-letter-loop",
                "critical",
            ),
            (
                Symptom::PauseOutlastsRetention(Nothing {}),
                "expiry-risk",
                "warning",
            ),
            (retries, "expiry-risk", "warning"),
            (Symptom::Paused(Nothing {}), "paused", "warning"),
            (Symptom::Full(Nothing {}), "queue-full", "warning"),
            (Symptom::Backlog(Nothing {}), "backlog", "warning"),
            (Symptom::Limited(Nothing {}), "limited", "warning"),
            (
                Symptom::InactiveControls(Nothing {}),
                "inactive-controls",
                "warning",
            ),
        ] {
            let found = json!(new(kind_of(&problem), Timestamp(0), String::new(), ""));
            let fields = ["problem", "kind", "severity"].map(|name| &found[name]);
            assert_eq!(fields, [kind, kind, severity]);
        }
    }
}
