//! `squorum queue receive`.

use std::collections::BTreeMap;

use clap::{Args, value_parser};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use squorum_admin_api::messages::MessageAttribute;
use squorum_types::limits::BATCH_ENTRIES_MAX;
use squorum_types::printable::line;

use crate::aws::Connection;
use crate::client::RequestError;
use crate::input::parse_seconds;
use crate::output::{Output, complain, count, write};
use crate::reference::{QueueNameArguments, Resource};

const EXAMPLES: &str = "\
Examples:
  squorum queue receive jobs --wait 20s --delete
  squorum queue receive jobs --count 10 --visibility-timeout 5m -o json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct ReceiveArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Maximum number of messages to receive, up to 100
    #[arg(short = 'n', long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u8).range(1..=100))]
    count: u8,

    /// Time to wait for the first message, up to 20s [default: the queue's setting]
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    wait: Option<u32>,

    /// Time for which the messages stay hidden [default: the queue's setting]
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    visibility_timeout: Option<u32>,

    /// Delete the messages after printing them
    #[arg(long)]
    delete: bool,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Received {
    #[serde(default)]
    messages: Vec<Message>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Message {
    message_id: String,
    receipt_handle: String,
    body: String,
    #[serde(default)]
    attributes: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    message_attributes: BTreeMap<String, MessageAttribute>,
    #[serde(flatten)]
    digests: BTreeMap<String, Value>,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &ReceiveArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let received = receive(connection, &queue, arguments)?;
    let messages = received.messages.as_slice();
    let text = output.choose(&received, || {
        Vec::from_iter(messages.iter().map(format)).join("\n")
    })?;
    if messages.is_empty() && output == Output::Text {
        complain(format!("No messages are available in {queue}."));
    }
    if messages.is_empty() || !arguments.delete {
        return Ok(text);
    }
    // Even a closed pipe counts as a failure here, because deleting would lose the messages.
    write(&text).map_err(|error| {
        RequestError::Other(format!(
            "no messages were deleted, because writing to standard output failed: {error}"
        ))
    })?;
    delete(connection, &queue, messages)?;
    if output == Output::Text {
        complain(format!("Deleted {}.", count(messages.len(), "message")));
    }
    Ok(String::new())
}

/// Receives until there are enough messages or a request returns no new one.
fn receive(
    connection: &Connection,
    queue: &Resource,
    arguments: &ReceiveArguments,
) -> Result<Received, RequestError> {
    let (mut messages, wanted) = (Vec::<Message>::new(), usize::from(arguments.count));
    while messages.len() < wanted {
        let before = messages.len();
        let input = json!({
            "MaxNumberOfMessages": BATCH_ENTRIES_MAX.min(wanted - before),
            "WaitTimeSeconds": if before == 0 { arguments.wait } else { Some(0) },
            "VisibilityTimeout": arguments.visibility_timeout,
            "MessageSystemAttributeNames": ["All"],
            "MessageAttributeNames": ["All"],
        });
        let batch: Received = match connection.on_queue(queue, "ReceiveMessage", input) {
            Err(error) if before > 0 => {
                complain(format!("squorum: warning: cannot receive more: {error}"));
                break;
            }
            result => result?,
        };
        for message in batch.messages {
            // With a short visibility timeout, a message can return with a newer receipt handle.
            messages.retain(|it| it.message_id != message.message_id);
            messages.push(message);
        }
        if messages.len() == before {
            break;
        }
    }
    Ok(Received { messages })
}

fn delete(
    connection: &Connection,
    queue: &Resource,
    messages: &[Message],
) -> Result<(), RequestError> {
    let mut failures = Vec::new();
    for batch in messages.chunks(BATCH_ENTRIES_MAX) {
        let entry = |it: &Message| json!({"Id": it.message_id, "ReceiptHandle": it.receipt_handle});
        let input = json!({"Entries": Vec::from_iter(batch.iter().map(entry))});
        let result: Value = connection.on_queue(queue, "DeleteMessageBatch", input)?;
        for failed in result["Failed"].as_array().into_iter().flatten() {
            let text = |name: &str| line(failed[name].as_str().unwrap_or_default()).into_owned();
            failures.push(format!("\n  {}: {}", text("Id"), text("Message")));
        }
    }
    match failures.len() {
        0 => Ok(()),
        failed => Err(RequestError::Other(format!(
            "{} could not be deleted and will be delivered again:{}",
            count(failed, "message"),
            failures.concat()
        ))),
    }
}

/// Formats a message with its whole body. Further lines of the body are indented, so that they
/// cannot pass for another field.
fn format(message: &Message) -> String {
    let field = |label: &str, value: &str| format!("{label:<11}{}\n", line(value));
    let mut text = field("ID:", &message.message_id);
    for (label, name) in [
        ("Receives:", "ApproximateReceiveCount"),
        ("Group:", "MessageGroupId"),
    ] {
        text.extend(message.attributes.get(name).map(|it| field(label, it)));
    }
    for (name, attribute) in &message.message_attributes {
        let value = attribute
            .string_value
            .as_ref()
            .or(attribute.binary_value.as_ref());
        let (data_type, value) = (&attribute.data_type, value.map_or("", String::as_str));
        text += &field("Attribute:", &format!("{name}:{data_type}={value}"));
    }
    for (index, body_line) in message.body.split_terminator('\n').enumerate() {
        text += &field(if index == 0 { "Body:" } else { "         |" }, body_line);
    }
    text
}
