//! Exports queue metrics under the same names that CloudWatch exporters use, so that dashboards and
//! alerts written for Amazon SQS work unchanged. The metrics are served at
//! `GET /metrics?names=cloudwatch`.
//!
//! The two common exporters store the queue name in different labels, so each series includes both
//! labels. Note that every node reports the values for the whole cluster, not just its own share.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use squorum_management::QueueOverview;

use super::encoder::MetricsEncoder;

/// Maximum number of queues in one response. If there are more, we keep the queues with the oldest
/// messages.
const QUEUES_MAX: usize = 1_000;

type Gauge = (&'static str, &'static str, fn(&QueueOverview) -> u64);

/// Metrics that report a queue's current state. CloudWatch provides an average, minimum, maximum
/// and sum for each of them, but we only have one measurement, so we report the same value for all
/// four.
const LEVELS: [Gauge; 4] = [
    (
        "approximate_number_of_messages_visible",
        "Number of messages that are available to be received",
        |queue| queue.messages.visible,
    ),
    (
        "approximate_number_of_messages_not_visible",
        "Number of messages in flight",
        |queue| queue.messages.in_flight,
    ),
    (
        "approximate_number_of_messages_delayed",
        "Number of delayed messages",
        |queue| queue.messages.delayed,
    ),
    (
        "approximate_age_of_oldest_message",
        "Age of the oldest message, in seconds",
        |queue| queue.messages.oldest_age.unwrap_or_default().as_secs(),
    ),
];
const STATISTICS: [&str; 4] = ["average", "maximum", "minimum", "sum"];

/// Metrics that count the messages sent, received and deleted in the last minute.
const SUMS: [Gauge; 3] = [
    (
        "number_of_messages_sent",
        "Number of messages sent in the last minute",
        |queue| queue.traffic.sent.messages_last_minute,
    ),
    (
        "number_of_messages_received",
        "Number of messages received in the last minute",
        |queue| queue.traffic.received.messages_last_minute,
    ),
    (
        "number_of_messages_deleted",
        "Number of messages deleted in the last minute",
        |queue| queue.traffic.deleted.messages_last_minute,
    ),
];

#[derive(Debug)]
pub(super) struct CloudWatchNames(Vec<QueueOverview>);

impl CloudWatchNames {
    pub(super) fn new(queues: &[QueueOverview]) -> CloudWatchNames {
        let mut queues = Vec::from_iter(queues);
        queues.sort_by_key(|queue| std::cmp::Reverse(queue.messages.oldest_age));
        CloudWatchNames(queues.into_iter().take(QUEUES_MAX).cloned().collect())
    }

    fn gauges(&self, encoder: &mut MetricsEncoder<'_>, name: &str, gauge: &Gauge) -> fmt::Result {
        let (_, help, value) = gauge;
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
        encoder.gauges(name, help, series)
    }
}

impl Collector for CloudWatchNames {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut encoder = MetricsEncoder::new(encoder);
        for level in &LEVELS {
            for statistic in STATISTICS {
                let name = format!("aws_sqs_{}_{statistic}", level.0);
                self.gauges(&mut encoder, &name, level)?;
            }
        }
        for sum in &SUMS {
            self.gauges(&mut encoder, &format!("aws_sqs_{}_sum", sum.0), sum)?;
        }
        Ok(())
    }
}
