//! Explains the problems that come from delivery controls.

use std::time::Duration;

use squorum_admin_api::problems::Diagnosis;
use squorum_functions::FunctionArn;
use squorum_types::controls::{Control, UNTIL_RESUMED};

use super::queues::{POLL_ADVICE, Subject};
use super::text::{count, duration};

impl Subject<'_> {
    pub(super) fn paused(&self) -> Diagnosis {
        let end = match self.queue.queue.controls.paused_until {
            Some(UNTIL_RESUMED) => "it is resumed".to_owned(),
            _ => self.value(Control::Paused),
        };
        let mut cause = format!("The queue is paused until {end}, so receives return nothing.");
        if self.queue.messages.visible > 0 {
            cause += &format!(" {}", self.backlog());
        }
        let next_step = "Resume the queue when its consumers are ready.";
        self.diagnosis(cause, next_step, self.resume())
    }

    pub(super) fn mapping_paused(&self, function: &str) -> Diagnosis {
        let arn = FunctionArn::parse(function);
        let name = arn.as_ref().map_or(function, FunctionArn::qualified_name);
        let cause = format!(
            "{} Its mapping to the function {name} is paused.",
            self.backlog()
        );
        let command = format!("function resume {name} --queue {}", self.name);
        let next_step = "Resume the mapping when the function is ready.";
        self.diagnosis(cause, next_step, Some(command))
    }

    pub(super) fn pause_outlasts_retention(&self) -> Diagnosis {
        let age = self.queue.messages.oldest_age.unwrap_or_default();
        let cause = format!(
            "Messages also expire while a queue is paused. The oldest one expires in {}.",
            duration(self.retention().saturating_sub(age))
        );
        let next_step = "Resume the queue before then, or increase MessageRetentionPeriod.";
        self.diagnosis(cause, next_step, self.resume())
    }

    pub(super) fn full(&self) -> Diagnosis {
        let cause = format!(
            "The queue holds {}, and max-messages is {}. Sends are throttled, and so are publishes \
             to the topics that it subscribes to.",
            count(self.queue.messages.total(), "message"),
            self.value(Control::MaxMessages),
        );
        let next_step =
            "Let the consumers catch up, or raise max-messages with `squorum queue set`.";
        self.diagnosis(cause, next_step, None)
    }

    pub(super) fn limited(&self) -> Diagnosis {
        let controls = &self.queue.queue.controls;
        let limits = [Control::MaxRate, Control::MaxInFlight].into_iter();
        let limits = limits.filter_map(|it| Some(format!("{} {}", it.name(), controls.text(it)?)));
        let cause = format!(
            "{} Deliveries are limited by {}.",
            self.backlog(),
            Vec::from_iter(limits).join(" and ")
        );
        let mut next_step =
            "If the backlog is not intended, raise the limit with `squorum queue set`.".to_owned();
        next_step.extend(controls.limits.rate.map(|_| format!(" {POLL_ADVICE}")));
        self.diagnosis(cause, &next_step, None)
    }

    pub(super) fn retries_outlast_retention(&self, total: Duration) -> Diagnosis {
        let cause = format!(
            "With the retry delay {}, a failing message waits for {}. It expires in that time, here \
             or on arrival in the dead-letter queue, where it keeps its age.",
            self.value(Control::RetryDelay),
            duration(total),
        );
        let next_step = "Shorten the retry delay, lower maxReceiveCount, or increase \
            MessageRetentionPeriod on the queue and its dead-letter queue.";
        self.diagnosis(cause, next_step, None)
    }

    pub(super) fn inactive_controls(&self) -> Diagnosis {
        let cause = format!(
            "These tags were set before the cluster supported controls, and have no effect: {}.",
            self.queue.inactive_tags.join(", ")
        );
        let next_step = "Set a tag again to activate its control, or remove it.";
        self.diagnosis(cause, next_step, None)
    }

    fn resume(&self) -> Option<String> {
        Some(format!("queue resume {}", self.name))
    }

    pub(super) fn retention(&self) -> Duration {
        let seconds = self.queue.queue.attributes.message_retention_seconds;
        Duration::from_secs(seconds.into())
    }

    fn value(&self, control: Control) -> String {
        self.queue.queue.controls.text(control).unwrap_or_default()
    }
}
