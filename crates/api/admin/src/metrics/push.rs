//! Metrics for the calls that this node makes to functions and to subscribed URLs.

use std::fmt;

use squorum_management::{DeliveryCounts, PushObservation};

use super::by_queue::OTHERS;
use super::encoder::MetricsEncoder;

/// The labels and the values of one function or topic.
type Series<'a> = (Vec<(&'a str, &'a str)>, &'a DeliveryCounts);
/// A label value, and the function that selects the corresponding count.
type Part = (&'static str, fn(&DeliveryCounts) -> u64);

const STATES: [Part; 3] = [
    ("running", |it| it.running_jobs),
    ("failing", |it| it.failing_jobs),
    ("idle", |it| it.idle_jobs),
];
const FUNCTION_RESULTS: [Part; 3] = [
    ("delivered", |it| it.delivered),
    ("failed", |it| it.failed),
    ("filtered_out", |it| it.filtered_out),
];
const SUBSCRIPTION_RESULTS: [Part; 4] = [
    ("delivered", |it| it.delivered),
    ("failed", |it| it.failed),
    ("dead_letter", |it| it.dead_letters),
    ("dropped", |it| it.dropped),
];

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, push: &PushObservation) -> fmt::Result {
    let functions = push.functions.iter();
    let functions = functions.map(|(name, counts)| (vec![("function", name.as_str())], counts));
    if !push.functions.is_empty() {
        write_functions(encoder, &Vec::from_iter(functions))?;
    }
    let labels =
        |account, region, topic| vec![("account", account), ("region", region), ("topic", topic)];
    let topics = push.topics.iter().map(|(arn, counts)| {
        (
            labels(arn.account.as_str(), arn.region.as_str(), arn.name()),
            counts,
        )
    });
    let others = (labels("", "", OTHERS), &push.other_topics);
    if !push.topics.is_empty() {
        write_subscriptions(encoder, &Vec::from_iter(topics.chain([others])))?;
    }
    Ok(())
}

fn write_functions(encoder: &mut MetricsEncoder<'_>, all: &[Series<'_>]) -> fmt::Result {
    encoder.counters(
        "squorum_function_invocations",
        "Number of calls that this node has made to the function, including errors and throttles",
        select(all, |it| it.calls),
    )?;
    encoder.counters(
        "squorum_function_errors",
        "Number of calls that failed, timed out, reported a failed item or found the function \
         unavailable",
        select(all, |it| it.errors),
    )?;
    encoder.counters(
        "squorum_function_throttles",
        "Number of calls that the function throttled with HTTP 429",
        select(all, |it| it.throttles),
    )?;
    encoder.duration_series(
        "squorum_function_duration_seconds",
        "Duration of the calls to the function",
        select(all, |it| &it.durations),
    )?;
    encoder.counters(
        "squorum_function_messages",
        "Number of messages processed for the function. A message is counted each time it fails",
        split(all, "result", &FUNCTION_RESULTS),
    )?;
    encoder.gauges(
        "squorum_function_triggers",
        "Number of the function's enabled mappings and subscriptions that this node runs",
        split(all, "state", &STATES),
    )?;
    encoder.gauges(
        "squorum_function_backlog_messages",
        "Number of messages that those mappings and subscriptions have not delivered yet",
        select(all, |it| it.backlog),
    )?;
    encoder.gauges(
        "squorum_function_oldest_message_age_seconds",
        "Age of the oldest message in the function's backlog, or 0 if there is none",
        select(all, |it| it.oldest_age.as_secs_f64()),
    )
}

fn write_subscriptions(encoder: &mut MetricsEncoder<'_>, all: &[Series<'_>]) -> fmt::Result {
    encoder.counters(
        "squorum_subscription_invocations",
        "Number of calls that this node has made for the topic's subscriptions, including errors \
         and throttles",
        select(all, |it| it.calls),
    )?;
    encoder.counters(
        "squorum_subscription_errors",
        "Number of calls that failed, excluding throttles",
        select(all, |it| it.errors),
    )?;
    encoder.counters(
        "squorum_subscription_throttles",
        "Number of calls that a subscribed function throttled with HTTP 429",
        select(all, |it| it.throttles),
    )?;
    encoder.duration_series(
        "squorum_subscription_duration_seconds",
        "Duration of the calls for the topic's subscriptions",
        select(all, |it| &it.durations),
    )?;
    encoder.counters(
        "squorum_subscription_messages",
        "Number of notifications processed for the topic's subscriptions. A notification is \
         counted each time it fails",
        split(all, "result", &SUBSCRIPTION_RESULTS),
    )?;
    encoder.gauges(
        "squorum_subscription_endpoints",
        "Number of the topic's subscriptions that this node runs",
        split(all, "state", &STATES),
    )?;
    encoder.gauges(
        "squorum_subscription_backlog_messages",
        "Number of notifications that those subscriptions have not delivered yet",
        select(all, |it| it.backlog),
    )?;
    encoder.gauges(
        "squorum_subscription_oldest_message_age_seconds",
        "Age of the oldest notification in that backlog, or 0 if there is none",
        select(all, |it| it.oldest_age.as_secs_f64()),
    )
}

/// Returns one series for each function or topic.
fn select<'a, T>(
    all: &[Series<'a>],
    value: fn(&'a DeliveryCounts) -> T,
) -> impl Iterator<Item = (Vec<(&'a str, &'a str)>, T)> {
    all.iter()
        .map(move |(labels, counts)| (labels.clone(), value(counts)))
}

/// Returns one series for each part of each function or topic. `label` distinguishes the parts.
fn split<'a>(
    all: &[Series<'a>],
    label: &'a str,
    parts: &[Part],
) -> impl Iterator<Item = (Vec<(&'a str, &'a str)>, u64)> {
    all.iter().flat_map(move |(labels, counts)| {
        parts
            .iter()
            .map(move |(name, count)| ([&labels[..], &[(label, *name)]].concat(), count(counts)))
    })
}
