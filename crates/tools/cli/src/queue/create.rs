//! `squorum queue create`.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::Output;

use super::control_flags::ControlArguments;
use super::controls::{self, Change, Effect};
use super::retention;
use super::settings::SettingsArguments;
use crate::connection::Connection;
use crate::input::parse_pair;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Examples:
  squorum queue create jobs --dead-letter-queue jobs-dead --tag team=billing
  squorum queue create emails --retry-delay min=1s --max-rate 14/s
  squorum queue create orders.fifo --content-based-deduplication";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct CreateArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Add a tag (can be repeated)
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = parse_pair)]
    tags: Vec<(String, String)>,

    #[command(flatten)]
    settings: SettingsArguments,

    /// Deduplicate within each group of a FIFO queue, which spreads the groups over partitions
    #[arg(long, help_heading = "Attributes")]
    high_throughput: bool,

    #[command(flatten)]
    controls: ControlArguments,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &CreateArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let mut attributes = arguments
        .settings
        .attributes(connection, &queue, Value::Null)?;
    let mut default = |name: &str, value: &str| {
        attributes.entry(name.into()).or_insert(value.into());
    };
    if queue.is_fifo() {
        default("FifoQueue", "true");
    }
    if arguments.high_throughput {
        default("DeduplicationScope", "messageGroup");
        default("FifoThroughputLimit", "perMessageGroupId");
    }
    let is_for_fifo = |name: &String| name.starts_with("Fifo") || name.contains("Deduplication");
    if !queue.is_fifo() && attributes.keys().any(is_for_fifo) {
        return Err(RequestError::Other(format!(
            "these settings need a FIFO queue; name the queue {}.fifo",
            queue.name
        )));
    }
    let mut input = json!({"QueueName": queue.name, "Attributes": attributes});
    let changes = arguments.controls.changes();
    let tags = tags(arguments, &changes)?;
    if !tags.is_empty() {
        input["tags"] = json!(tags);
    }
    let existed = exists(connection, &queue) == Some(true);
    // An existing queue may differ from the flags, and then no dead-letter queue must be created.
    let create = || connection.sqs::<Value>(&queue, "CreateQueue", &input);
    let unchanged = existed.then(create).transpose()?;
    retention::prepare_dead_letter_queue(connection, &queue, &attributes, existed)?;
    let mut result = unchanged.map_or_else(create, Ok)?;
    // `CreateQueue` neither compares nor changes the controls of an existing queue.
    match controls::check(connection, &queue, &changes) {
        Effect::Missing(names) if existed => {
            return Err(RequestError::Other(format!(
                "the queue {queue} already exists with another {names}; change the existing queue \
                 with `squorum queue set`"
            )));
        }
        Effect::Missing(names) => return Err(controls::ignored(connection, &queue, &names)),
        Effect::Confirmed | Effect::Unknown => {}
    }
    result["QueueArn"] = queue.arn().into();
    output.choose(&result, || {
        let headline = match existed {
            true => format!("The queue {queue} already exists."),
            false => format!("Created the queue {queue}."),
        };
        let url = result["QueueUrl"].as_str().unwrap_or_default();
        let (name, arn) = (queue.qualified(), queue.arn());
        format!("{headline}\n  Full name: {name}\n  ARN:       {arn}\n  URL:       {url}")
    })
}

/// Returns the tags of the new queue, including those that hold its controls.
fn tags(
    arguments: &CreateArguments,
    changes: &[Change],
) -> Result<BTreeMap<String, String>, RequestError> {
    let mut tags = BTreeMap::from_iter(arguments.tags.iter().cloned());
    for (key, value) in controls::tags(changes) {
        if tags.insert(key.clone(), value).is_some() {
            return Err(RequestError::Other(format!(
                "the tag {key} is set twice; remove the --tag flag"
            )));
        }
    }
    Ok(tags)
}

/// Returns `None` if the user may not list queues. A lookup would create the queue under
/// `--auto-create-queues`.
pub(super) fn exists(connection: &Connection, queue: &Resource) -> Option<bool> {
    let input = json!({"QueueNamePrefix": queue.name, "MaxResults": 1});
    let list: Value = connection.sqs(queue, "ListQueues", &input).ok()?;
    let url = list["QueueUrls"][0].as_str();
    Some(url.is_some_and(|url| url.ends_with(&format!("/{}/{}", queue.account, queue.name))))
}
