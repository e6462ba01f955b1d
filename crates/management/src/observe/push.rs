//! Collects the metrics of the calls that this node makes to functions and to subscribed URLs,
//! and of the schedules that it runs.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_functions::{CallMetrics, PushHost, Subject, has_problem};
use squorum_proto::push::JobReport;
use squorum_schedules::{ScheduleMetrics, ScheduleStore};
use squorum_topics::{SubscriptionArn, TopicArn};
use squorum_types::QueueId;
use squorum_types::measure::DurationCounts;

use super::Observer;
use crate::monitor::QueueMessages;

/// The metrics of this node's outgoing calls. A `lambda` subscription counts for both its function
/// and its topic.
#[derive(Clone, Debug, Default)]
pub struct PushObservation {
    pub functions: BTreeMap<String, DeliveryCounts>,
    pub topics: BTreeMap<TopicArn, DeliveryCounts>,
    /// The totals for the topics that exceed the limit on individual metrics.
    pub other_topics: DeliveryCounts,
    pub schedules: ScheduleCounts,
}

/// A snapshot of the [`ScheduleMetrics`].
#[derive(Clone, Debug, Default)]
pub struct ScheduleCounts {
    pub enqueued: u64,
    pub dead_lettered: u64,
    pub dropped: u64,
    pub skipped: u64,
    pub retries: u64,
    pub lateness: DurationCounts,
}

/// A snapshot of the [`CallMetrics`] of a function or topic, and of the jobs that this node runs for
/// it.
#[derive(Clone, Debug, Default)]
pub struct DeliveryCounts {
    pub calls: u64,
    pub errors: u64,
    pub throttles: u64,
    pub durations: DurationCounts,
    pub delivered: u64,
    pub failed: u64,
    pub filtered_out: u64,
    pub dead_letters: u64,
    pub dropped: u64,
    pub running_jobs: u64,
    pub failing_jobs: u64,
    pub idle_jobs: u64,
    /// The number of messages in the jobs' queues, and the age of the oldest one.
    pub backlog: u64,
    pub oldest_age: Duration,
}

impl Observer {
    pub(super) fn observe_push(&self) -> PushObservation {
        let mut push = PushObservation {
            schedules: ScheduleCounts::new(self.node.gateway().schedule_metrics()),
            ..PushObservation::default()
        };
        for (subject, metrics) in self.node.gateway().push_activity().metrics() {
            let counts = DeliveryCounts::new(&metrics);
            match subject {
                Subject::Function(name) => push.functions.extend([(name, counts)]),
                Subject::Topic(arn) => push.topics.extend(TopicArn::parse(&arn).zip(Some(counts))),
                Subject::OtherTopics => push.other_topics = counts,
            }
        }
        let jobs = self.node.gateway().push_activity().jobs("", "", usize::MAX);
        if jobs.is_empty() {
            return push;
        }
        let backlogs = self.monitor.known_backlogs();
        for job in jobs.iter().filter(|job| !job.is_paused) {
            let messages = backlogs
                .get(&QueueId(job.queue))
                .copied()
                .unwrap_or_default();
            if !job.function.is_empty() {
                let function = push.functions.entry(job.function.clone()).or_default();
                function.add_job(job, messages);
            }
            if let Some(arn) = SubscriptionArn::parse(&job.id) {
                let topic = push.topics.get_mut(&arn.topic);
                topic
                    .unwrap_or(&mut push.other_topics)
                    .add_job(job, messages);
            }
        }
        push
    }
}

impl ScheduleCounts {
    fn new(metrics: &ScheduleMetrics) -> ScheduleCounts {
        ScheduleCounts {
            enqueued: metrics.enqueued.get(),
            dead_lettered: metrics.dead_lettered.get(),
            dropped: metrics.dropped.get(),
            skipped: metrics.skipped.get(),
            retries: metrics.retries.get(),
            lateness: metrics.lateness.read(),
        }
    }
}

impl DeliveryCounts {
    fn new(metrics: &CallMetrics) -> DeliveryCounts {
        DeliveryCounts {
            calls: metrics.calls.get(),
            errors: metrics.errors.get(),
            throttles: metrics.throttles.get(),
            durations: metrics.durations.read(),
            delivered: metrics.delivered.get(),
            failed: metrics.failed.get(),
            filtered_out: metrics.filtered_out.get(),
            dead_letters: metrics.dead_letters.get(),
            dropped: metrics.dropped.get(),
            ..DeliveryCounts::default()
        }
    }

    fn add_job(&mut self, job: &JobReport, messages: QueueMessages) {
        match has_problem(job) {
            false => self.running_jobs += 1,
            true if job.idle_reason.is_empty() => self.failing_jobs += 1,
            true => self.idle_jobs += 1,
        }
        // The delayed notifications of a subscription are scheduled, so they are not a backlog.
        if messages.delayed == messages.total() && SubscriptionArn::parse(&job.id).is_some() {
            return;
        }
        self.backlog += messages.total();
        self.oldest_age = self.oldest_age.max(messages.oldest_age.unwrap_or_default());
    }
}
