//! `squorum queue redrive`: moves dead letters back to the queues that they came from.

use clap::{Args, value_parser};
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::{Output, complain};
use squorum_client::reference::{Kind, Reference};

use super::{attributes, move_task};
use crate::connection::Connection;
use crate::message;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Examples:
  squorum queue redrive jobs-dead
  squorum queue redrive jobs-dead --destination jobs-slow --rate 10
  squorum queue redrive jobs-dead --cancel";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct RedriveArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Queue to move the messages to [default: the queue that each message came from]
    #[arg(long, value_name = "QUEUE")]
    destination: Option<String>,

    /// Maximum number of messages to move per second, up to 500
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=500))]
    rate: Option<u16>,

    /// Start the redrive and exit without waiting for it
    #[arg(long)]
    no_wait: bool,

    /// Stop the running redrive. Messages that were already moved stay where they are.
    #[arg(long, conflicts_with_all = ["destination", "rate", "no_wait"])]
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
    let dead_letters = dead_letter_queue_of_source(connection, &named)?;
    let queue = dead_letters.as_ref().unwrap_or(&named);
    if arguments.cancel {
        return move_task::cancel(connection, queue, output);
    }
    if dead_letters.is_some() {
        complain(format!("The dead letters of {named} are in {queue}."));
        // A move task would also take the messages of the other source queues.
        if sources(connection, queue)?.len() > 1 {
            if arguments.rate.is_some() || arguments.no_wait {
                return Err(RequestError::Other(format!(
                    "--rate and --no-wait apply only to a whole dead-letter queue, but other \
                     queues also use {queue}; remove the flag, or redrive {queue} itself"
                )));
            }
            return message::redrive_from(&connection.admin, queue, &named, destination, output);
        }
    }
    start(connection, queue, destination, arguments, output)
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
