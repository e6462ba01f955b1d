//! Exports the problems of queues, subscriptions and schedule groups, so that alerts agree with the
//! console and the command line.

use std::collections::BTreeMap;
use std::fmt;

use squorum_admin_api::problems::ResourceProblem;
use squorum_schedules::GroupArn;
use squorum_topics::SubscriptionArn;
use squorum_types::QueueArn;

use super::encoder::MetricsEncoder;

type Labels = Vec<(&'static str, String)>;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, problems: &[ResourceProblem]) -> fmt::Result {
    // Several mappings of a deleted queue would have the same labels, so collect the series in maps.
    let (mut queues, mut subscriptions) = (
        BTreeMap::<Labels, u64>::new(),
        BTreeMap::<Labels, u64>::new(),
    );
    let mut paused = BTreeMap::<Labels, u64>::new();
    let mut groups = BTreeMap::<Labels, u64>::new();
    for ResourceProblem {
        resource,
        diagnosis,
        ..
    } in problems
    {
        let since = diagnosis.since_ms / 1_000;
        if let Some(queue) = QueueArn::parse(resource) {
            let labels = vec![
                ("account", queue.account.to_string()),
                ("region", queue.region.to_string()),
                ("queue", queue.name.to_string()),
                ("problem", diagnosis.kind.clone()),
                ("group", diagnosis.group_id.clone().unwrap_or_default()),
            ];
            if diagnosis.kind == "paused" {
                paused.insert(labels[..3].to_vec(), 1);
            }
            queues.insert(labels, since);
        } else if let Some(arn) = SubscriptionArn::parse(resource) {
            let labels = vec![
                ("account", arn.topic.account.to_string()),
                ("region", arn.topic.region.to_string()),
                ("topic", arn.topic.name().to_owned()),
                ("subscription", arn.id.to_string()),
            ];
            subscriptions.insert(labels, since);
        } else if let Some(arn) = GroupArn::parse(resource) {
            let labels = vec![
                ("account", arn.account.to_string()),
                ("region", arn.region.to_string()),
                ("schedule_group", arn.name().to_owned()),
                ("problem", diagnosis.kind.clone()),
            ];
            groups.insert(labels, since);
        }
    }
    encoder.gauges(
        "squorum_queue_problem_start_time_seconds",
        "Time at which a problem of the queue began, in seconds since the Unix epoch",
        queues,
    )?;
    encoder.gauges(
        "squorum_queue_paused",
        "1 if the queue is paused, or if its messages are waiting for a paused mapping",
        paused,
    )?;
    encoder.gauges(
        "squorum_subscription_problem_start_time_seconds",
        "Time at which the subscription began to fail, in seconds since the Unix epoch",
        subscriptions,
    )?;
    encoder.gauges(
        "squorum_schedule_group_problem_start_time_seconds",
        "Time at which a problem of the schedule group began, in seconds since the Unix epoch",
        groups,
    )
}
