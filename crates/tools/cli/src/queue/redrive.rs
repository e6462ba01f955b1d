//! `squorum queue redrive`: moves dead letters back to the queues and subscriptions that they came
//! from.

use clap::{Args, value_parser};
use serde_json::{Value, json};
use squorum_admin_api::queues::QueueLinks;
use squorum_client::RequestError;
use squorum_client::output::{Output, complain};
use squorum_client::reference::{Kind, Reference};
use squorum_client::transport::TIMEOUT;

use super::{attributes, move_task};
use crate::connection::Connection;
use crate::filter::{ContentFilter, parse_cause};
use crate::message;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Examples:
  squorum queue redrive jobs-dead
  squorum queue redrive jobs-dead --cause 3f9a1c07b2
  squorum queue redrive jobs-dead --destination jobs-slow --rate 10
  squorum queue redrive jobs-dead --cancel";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct RedriveArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Move only the dead letters that have this cause, as listed by `squorum queue causes`
    #[arg(long, value_name = "ID", value_parser = parse_cause)]
    cause: Option<String>,

    /// Queue to move the messages to [default: the queue or subscription that each came from]
    #[arg(long, value_name = "QUEUE")]
    destination: Option<String>,

    /// Maximum number of messages to move per second, up to 500 [default: the rate that client requests leave room for]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=500))]
    rate: Option<u16>,

    /// Start the redrive and exit without waiting for it
    #[arg(long, conflicts_with = "cause")]
    no_wait: bool,

    /// Stop the running redrive. Messages that were already moved stay where they are.
    #[arg(long, conflicts_with_all = ["cause", "destination", "rate", "no_wait"])]
    cancel: bool,
}

/// Returns the names of up to 1,000 queues that use `queue` as their dead-letter queue.
pub(super) fn sources(
    connection: &Connection,
    queue: &Resource,
) -> Result<Vec<String>, RequestError> {
    let list: Value = connection.on_queue(queue, "ListDeadLetterSourceQueues", json!({}))?;
    let urls = list["queueUrls"].as_array().into_iter().flatten();
    let queues = urls.filter_map(|url| Reference::parse(Kind::Queue, url.as_str()?).ok());
    Ok(queues.map(|queue| queue.name).collect())
}

pub(super) fn run(
    connection: &Connection,
    arguments: &RedriveArguments,
    output: Output,
) -> Result<String, RequestError> {
    let named = arguments.queue.resolve(connection)?;
    let destination = arguments.destination.as_ref();
    let destination = destination
        .map(|it| named.neighbor(connection, it))
        .transpose()?;
    let serves_subscriptions = has_subscriptions(connection, &named);
    let dead_letters = match serves_subscriptions {
        true => None,
        false => dead_letter_queue_of_source(connection, &named)?,
    };
    let queue = dead_letters.as_ref().unwrap_or(&named);
    if arguments.cancel {
        return move_task::cancel(connection, queue, output);
    }
    let mut filter = ContentFilter {
        cause: arguments.cause.clone(),
        ..ContentFilter::default()
    };
    // A move task takes every message of a queue that has source queues, and cannot deliver to a
    // subscription. In all other cases, the command moves the messages itself.
    let obstacle = if dead_letters.is_some() {
        complain(format!("The dead letters of {named} are in {queue}."));
        let attribute = "DeadLetterQueueSourceArn".to_owned();
        filter.attributes.push((attribute, named.arn()));
        let is_shared =
            sources(connection, queue)?.len() > 1 || has_subscriptions(connection, queue);
        is_shared.then_some("also holds the dead letters of other queues or subscriptions")
    } else {
        let is_refused = serves_subscriptions
            && (destination.is_none() || sources(connection, queue)?.is_empty());
        is_refused.then_some("holds the dead letters of a subscription")
    };
    match obstacle {
        None if filter.cause.is_none() => start(connection, queue, destination, arguments, output),
        Some(obstacle) if arguments.no_wait => Err(RequestError::Other(format!(
            "this redrive cannot run in the cluster, because {queue} {obstacle}; remove --no-wait"
        ))),
        _ => {
            let (admin, rate) = (connection.admin()?, arguments.rate);
            message::redrive_matching(admin, queue, &filter, destination, rate, output)
        }
    }
}

/// Returns `true` if `queue` is known to be the dead-letter queue of a subscription. The SQS API does
/// not report this, and the user may have no access to the admin API.
fn has_subscriptions(connection: &Connection, queue: &Resource) -> bool {
    let path = queue.path("/links");
    let links = || connection.admin()?.get::<QueueLinks>(&path, TIMEOUT);
    !connection.is_aws() && links().is_ok_and(|it| !it.dead_letter_subscriptions.is_empty())
}

/// Returns the dead-letter queue of `queue`, unless `queue` is itself a dead-letter queue.
fn dead_letter_queue_of_source(
    connection: &Connection,
    queue: &Resource,
) -> Result<Option<Resource>, RequestError> {
    match sources(connection, queue) {
        Ok(sources) if sources.is_empty() => {}
        Err(error) if !error.is_denied() => return Err(error),
        _ => return Ok(None),
    }
    let policy = attributes::redrive_policy(connection, queue)?;
    let target = policy["deadLetterTargetArn"].as_str();
    Ok(target.and_then(|arn| Resource::parse(Kind::Queue, arn)))
}

fn start(
    connection: &Connection,
    queue: &Resource,
    destination: Option<Resource>,
    arguments: &RedriveArguments,
    output: Output,
) -> Result<String, RequestError> {
    let input = json!({
        "SourceArn": queue.arn(),
        "DestinationArn": destination.as_ref().map(Resource::arn),
        "MaxNumberOfMessagesPerSecond": arguments.rate,
    });
    let is_plain = destination.is_none() && arguments.rate.is_none() && !arguments.no_wait;
    let started: Value = match (
        connection.sqs(queue, "StartMessageMoveTask", &input),
        &destination,
    ) {
        (Ok(started), _) => started,
        (Err(error), _) if error.mentions("already a task running") && is_plain => {
            complain(format!(
                "A redrive of {queue} is already running. Waiting for it to finish."
            ));
            return move_task::follow(connection, queue, "the destination of that redrive", output);
        }
        (Err(error), _) if error.mentions("already a task running") => {
            let next_step = format!("stop it with `squorum queue redrive {queue} --cancel`");
            return Err(error.with_next_step(&next_step));
        }
        (Err(error), _) if error.mentions("must be configured as a Dead Letter Queue") => {
            return Err(RequestError::Other(format!(
                "{queue} is not a dead-letter queue and does not have one; to move its messages, \
                 run `squorum message redrive {queue} --all --destination QUEUE`"
            )));
        }
        (Err(error), Some(destination)) if error.has_code("ResourceNotFoundException") => {
            return Err(destination.missing(None));
        }
        (Err(error), _) => return Err(error),
    };
    if arguments.no_wait {
        return output.choose(&started, || format!("Started a redrive of {queue}."));
    }
    let target = destination.map_or("the source of each message".to_owned(), |it| it.to_string());
    move_task::follow(connection, queue, &target, output)
}
