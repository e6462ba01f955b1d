//! `squorum queue show`: prints the details of one queue.

use squorum_admin_api::functions::TriggerDetails;
use squorum_admin_api::queues::{Activity, Client, QueueClients, QueueLinks, QueueSummary};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, count, json_line, render};
use squorum_client::transport::TIMEOUT;

use super::duration::duration;
use super::{QueueNameArguments, problem, uncounted_shards};
use crate::quorum;
use crate::resource::display_name;

pub(super) fn run(
    admin: &AdminClient,
    queue: &QueueNameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (summary, reference) = queue.inspect(admin, |queue| {
        Ok((
            admin.get::<QueueSummary>(&queue.path(""), TIMEOUT)?,
            queue.clone(),
        ))
    })?;
    quorum::warn_if_stale(summary.stale.as_deref());
    if output == Output::Json {
        return json_line(&summary).map_err(RequestError::other);
    }
    // The summary is useful even if these requests fail.
    let clients = admin
        .get::<QueueClients>(&reference.path("/clients"), TIMEOUT)
        .unwrap_or_default();
    let links = admin
        .get::<QueueLinks>(&reference.path("/links"), TIMEOUT)
        .unwrap_or_default();
    Ok(render(
        &(summary, clients, links),
        |(queue, clients, links)| {
            let problems = queue
                .problems
                .iter()
                .map(|it| problem::explain(&display_name(queue), it));
            let gaps = uncounted_shards(queue.uncounted_shards.as_deref().unwrap_or_default());
            format(queue)
                + &controls(queue)
                + &connections(clients, links)
                + &gaps
                + &problems.collect::<String>()
        },
    ))
}

/// Lists the clients, queues, topics and functions that use a queue.
fn connections(clients: &QueueClients, links: &QueueLinks) -> String {
    let client = |it: &Client| {
        format!(
            "{} at {}, {} in the last minute",
            it.principal,
            it.address,
            count(it.messages_last_minute as usize, "message")
        )
    };
    let function =
        |it: &TriggerDetails| format!("{} ({})", it.trigger.function, it.delivery.state.as_str());
    // With a single client, the activity lines already say everything.
    let busiest = |all: &[Client]| all.iter().filter(|_| all.len() > 1).map(client).collect();
    let subscriptions = links.dead_letter_subscriptions.iter();
    labeled(&[
        ("Source queues:", links.dead_letter_sources.clone()),
        (
            "Dead letters of:",
            subscriptions.map(|it| it.arn.clone()).collect(),
        ),
        (
            "Topics:",
            links
                .subscriptions
                .iter()
                .map(|it| it.topic.clone())
                .collect(),
        ),
        ("Functions:", links.mappings.iter().map(function).collect()),
        ("Top senders:", busiest(&clients.senders)),
        ("Top receivers:", busiest(&clients.receivers)),
    ])
}

fn controls(queue: &QueueSummary) -> String {
    let controls = queue.controls.iter();
    let lines = controls.map(|(name, value)| format!("{name}: {value}"));
    labeled(&[("Controls:", lines.collect())])
}

/// Returns a line for each value, with the label on the first line of its field.
fn labeled(fields: &[(&str, Vec<String>)]) -> String {
    let lines = fields.iter().flat_map(|(label, values)| {
        let labels = std::iter::once(*label).chain(std::iter::repeat(""));
        labels
            .zip(values)
            .map(|(label, value)| format!("{label:<17}{value}\n"))
    });
    lines.collect()
}

fn format(queue: &QueueSummary) -> String {
    let problem = problem::title(queue).unwrap_or("none").to_owned();
    let dead_letters = match &queue.dead_letter_queue {
        Some(target) => format!(
            "{} moved to {target} in the last hour",
            queue.dead_letters_last_hour
        ),
        None => "no dead-letter queue is configured".to_owned(),
    };
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let oldest = oldest.map_or("-".to_owned(), |seconds| {
        format!("sent {} ago", duration(seconds * 1000))
    });
    let fields = [
        ("Queue:", display_name(queue)),
        ("Problem:", problem),
        ("Visible:", queue.visible.to_string()),
        ("In flight:", queue.in_flight.to_string()),
        ("Delayed:", queue.delayed.to_string()),
        ("Oldest message:", oldest),
        ("Sent:", activity(&queue.sent)),
        ("Received:", activity(&queue.received)),
        ("Deleted:", activity(&queue.deleted)),
        ("Dead letters:", dead_letters),
    ];
    fields
        .map(|(label, value)| format!("{label:<17}{value}\n"))
        .concat()
}

fn activity(activity: &Activity) -> String {
    let Some(last) = &activity.last else {
        return "no requests since the nodes started".to_owned();
    };
    // The message count for the last minute is only an estimate, and can be nonzero even if the
    // last request was more than a minute ago. Show zero in that case.
    let messages = match last.seconds_ago < 60 {
        true => activity.messages_last_minute,
        false => 0,
    };
    format!(
        "{} in the last minute; last request {} ago from {} by {}",
        count(messages as usize, "message"),
        duration(last.seconds_ago * 1000),
        last.address,
        last.principal,
    )
}
