//! `GET /metrics?names=cloudwatch`: queues under the names that exporters of CloudWatch give them, for
//! dashboards and alerts that were made for AWS.
//!
//! The two common exporters give the queue's label different names, so each series has both labels.
//! Every node answers for the whole cluster.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use squorum_node::{QueueOverview, QueuesOverview};

use super::sheet::MetricsEncoder;

/// Queues of one answer: those with the oldest messages.
const QUEUES_MAX: usize = 1_000;

type Figure = (&'static str, &'static str, fn(&QueueOverview) -> u64);

/// Figures of one moment, so that all statistics of a minute are the same.
const LEVELS: [Figure; 4] = [
    (
        "approximate_number_of_messages_visible",
        "Messages that can be received",
        |queue| queue.messages.visible,
    ),
    (
        "approximate_number_of_messages_not_visible",
        "Messages in flight",
        |queue| queue.messages.in_flight,
    ),
    (
        "approximate_number_of_messages_delayed",
        "Messages that are delayed",
        |queue| queue.messages.delayed,
    ),
    (
        "approximate_age_of_oldest_message",
        "Seconds since the oldest message was sent",
        |queue| queue.messages.oldest_age.unwrap_or_default().as_secs(),
    ),
];
const STATISTICS: [&str; 4] = ["average", "maximum", "minimum", "sum"];

/// Sums over a minute.
const SUMS: [Figure; 3] = [
    (
        "number_of_messages_sent",
        "Messages sent in the last minute",
        |queue| queue.traffic.sent.messages_last_minute,
    ),
    (
        "number_of_messages_received",
        "Messages received in the last minute",
        |queue| queue.traffic.received.messages_last_minute,
    ),
    (
        "number_of_messages_deleted",
        "Messages deleted in the last minute",
        |queue| queue.traffic.deleted.messages_last_minute,
    ),
];

#[derive(Debug)]
pub(super) struct CloudWatchNames(Vec<QueueOverview>);

impl CloudWatchNames {
    pub(super) fn new(overview: QueuesOverview) -> CloudWatchNames {
        let mut queues = overview.queues;
        queues.sort_by_key(|queue| std::cmp::Reverse(queue.messages.oldest_age));
        queues.truncate(QUEUES_MAX);
        CloudWatchNames(queues)
    }

    fn gauges(&self, sheet: &mut MetricsEncoder<'_>, name: &str, figure: &Figure) -> fmt::Result {
        let (_, help, value) = figure;
        let series = self.0.iter().map(|overview| {
            let queue = &overview.queue;
            let labels = [
                ("account_id", queue.account.as_str()),
                ("region", queue.region.as_str()),
                ("queue_name", queue.name.as_str()),
                ("dimension_QueueName", queue.name.as_str()),
            ];
            (labels, value(overview))
        });
        sheet.gauges(name, help, series)
    }
}

impl Collector for CloudWatchNames {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut sheet = MetricsEncoder::new(encoder);
        for level in &LEVELS {
            for statistic in STATISTICS {
                let name = format!("aws_sqs_{}_{statistic}", level.0);
                self.gauges(&mut sheet, &name, level)?;
            }
        }
        for sum in &SUMS {
            self.gauges(&mut sheet, &format!("aws_sqs_{}_sum", sum.0), sum)?;
        }
        Ok(())
    }
}
