//! Finds the deliveries that a change to a queue or a topic would stop, for the confirmation step.

use serde::de::DeserializeOwned;
use squorum_admin_api::queues::QueueLinks;
use squorum_admin_api::schedules::{PAGE_LENGTH_MAX, ScheduleList, ScheduleState};
use squorum_admin_api::session::AuthenticationMode;

use crate::connection::ConnectionArguments;
use crate::output::count;
use crate::transport::TIMEOUT;

fn get<T: DeserializeOwned>(connection: &ConnectionArguments, path: &str) -> Option<T> {
    connection.admin().ok()?.get(path, TIMEOUT).ok()
}

fn links(connection: &ConnectionArguments, arn: &str) -> Option<QueueLinks> {
    let [_, _, "sqs", region, account, name] = *Vec::from_iter(arn.split(':')) else {
        return None;
    };
    get(
        connection,
        &format!("/queues/{account}/{name}/links?region={region}"),
    )
}

/// Counts the schedules that send to `arn`, among the first page of its account and region.
fn schedules(connection: &ConnectionArguments, arn: &str) -> Option<usize> {
    let (region, account) = (arn.split(':').nth(3)?, arn.split(':').nth(4)?);
    let path = format!("/schedules?account={account}&region={region}&limit={PAGE_LENGTH_MAX}");
    let all = get::<ScheduleList>(connection, &path)?
        .schedules
        .into_iter();
    Some(
        all.filter(|it| it.target == arn && it.state != ScheduleState::Completed)
            .count(),
    )
}

/// Describes what depends on the queue or topic `arn`, as far as the admin API shows it to the user.
/// `sources` is the number of queues that are already known to use it as their dead-letter queue.
pub fn of(connection: &ConnectionArguments, arn: &str, sources: usize) -> Vec<String> {
    let [sources, subscriptions, mappings] = links(connection, arn).map_or([sources, 0, 0], |it| {
        let subscriptions = it.subscriptions.len() + it.dead_letter_subscriptions.len();
        [
            it.dead_letter_sources.len(),
            subscriptions,
            it.mappings.len(),
        ]
    });
    let groups = [
        (sources, "queue", "a dead-letter queue"),
        (subscriptions, "subscription", "a queue"),
        (mappings, "mapping", "a queue"),
        (
            schedules(connection, arn).unwrap_or(0),
            "schedule",
            "a target",
        ),
    ];
    let describe =
        |(number, noun, what)| format!("and leave {} without {what}", count(number, noun));
    groups
        .into_iter()
        .filter(|it| it.0 > 0)
        .map(describe)
        .collect()
}

/// Describes the subscriptions that lose their permission if the policy of the queue `arn` changes
/// from `old` to `new`.
pub fn cut_off(
    connection: &ConnectionArguments,
    arn: &str,
    old: &str,
    new: &str,
) -> Option<String> {
    let links = links(connection, arn)?;
    let subscriptions = links
        .subscriptions
        .iter()
        .chain(&links.dead_letter_subscriptions);
    let topics = subscriptions.map(|it| format!("\"{}\"", it.topic));
    let lost = topics
        .filter(|it| old.contains(it) && !new.contains(it))
        .count();
    let session = || connection.admin().ok()?.session().ok();
    (lost > 0 && session()?.authentication == AuthenticationMode::Enabled).then(|| {
        let lost = count(lost, "subscription");
        format!("remove the permission of {lost} to send to {arn}, so that published messages are dropped")
    })
}
