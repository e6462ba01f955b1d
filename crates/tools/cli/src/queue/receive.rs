//! `squorum queue receive`.

use std::collections::BTreeMap;
use std::time::Instant;

use clap::{Args, value_parser};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use squorum_admin_api::messages::MessageAttribute;
use squorum_client::RequestError;
use squorum_client::output::{Output, complain, count, write};
use squorum_types::duration::seconds_within;
use squorum_types::limits::BATCH_ENTRIES_MAX;
use squorum_types::printable::line;

use super::hold::Hold;
use crate::connection::Connection;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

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
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 20))]
    wait: Option<u32>,

    /// Time for which the messages stay hidden [default: the queue's setting]
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 43_200))]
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
    // A single request without a deletion is finished before a message can return.
    let needs_hold = arguments.count > 1 || arguments.delete;
    let hold = needs_hold.then(|| Hold::new(connection, &queue, arguments.visibility_timeout));
    let hold = hold.transpose()?;
    let (received, first_at) = receive(connection, &queue, arguments, hold)?;
    let messages = received.messages.as_slice();
    let text = output.choose(&received, || {
        Vec::from_iter(messages.iter().map(format)).join("\n")
    })?;
    if messages.is_empty() && output == Output::Text {
        complain(format!("No messages are available in {queue}."));
    }
    if messages.is_empty() || !arguments.delete {
        end_hold(connection, &queue, messages, hold);
        return Ok(text);
    }
    // Even a closed pipe counts as a failure here, because deleting would lose the messages.
    write(&text).map_err(|error| {
        end_hold(connection, &queue, messages, hold);
        RequestError::Other(format!(
            "no messages were deleted, because writing to standard output failed: {error}"
        ))
    })?;
    let outcome = "could not be deleted and may be delivered again";
    on_each(
        connection,
        &queue,
        "DeleteMessageBatch",
        messages,
        None,
        outcome,
    )?;
    // A deletion also succeeds if the message has left the queue.
    if hold.is_some_and(|it| it.has_expired(first_at.elapsed())) {
        complain(
            "squorum: warning: the visibility timeout expired before the deletion, so the \
             messages may have been delivered again or dead-lettered",
        );
    } else if output == Output::Text {
        complain(format!("Deleted {}.", count(messages.len(), "message")));
    }
    Ok(String::new())
}

/// Receives until there are enough messages or a request returns no new one. Also returns the time
/// of the first response.
fn receive(
    connection: &Connection,
    queue: &Resource,
    arguments: &ReceiveArguments,
    hold: Option<Hold>,
) -> Result<(Received, Instant), RequestError> {
    let (mut messages, wanted) = (Vec::<Message>::new(), usize::from(arguments.count));
    let mut first_at = None::<Instant>;
    while messages.len() < wanted {
        if let Some(reason) = hold
            .zip(first_at)
            .and_then(|(it, at)| it.obstacle(at.elapsed()))
        {
            complain(format!("squorum: warning: cannot receive more: {reason}"));
            break;
        }
        let before = messages.len();
        let input = json!({
            "MaxNumberOfMessages": BATCH_ENTRIES_MAX.min(wanted - before),
            "WaitTimeSeconds": if before == 0 { arguments.wait } else { Some(0) },
            "VisibilityTimeout": hold.map_or(arguments.visibility_timeout, Hold::seconds),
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
        first_at.get_or_insert_with(Instant::now);
        for message in batch.messages {
            // If another client releases a message meanwhile, it returns with a newer receipt handle.
            messages.retain(|it| it.message_id != message.message_id);
            messages.push(message);
        }
        if messages.len() == before {
            break;
        }
    }
    Ok((Received { messages }, first_at.unwrap_or_else(Instant::now)))
}

/// Applies the visibility timeout that the user expects, if the messages were held for longer.
fn end_hold(connection: &Connection, queue: &Resource, messages: &[Message], hold: Option<Hold>) {
    let (action, outcome) = ("ChangeMessageVisibilityBatch", "could not be changed");
    if let seconds @ Some(_) = hold.and_then(Hold::final_seconds)
        && let Err(error) = on_each(connection, queue, action, messages, seconds, outcome)
    {
        complain(format!(
            "squorum: warning: messages may stay hidden for longer than their visibility \
             timeout: {error}"
        ));
    }
}

/// Calls a batch action for all messages. `outcome` describes those for which it fails.
fn on_each(
    connection: &Connection,
    queue: &Resource,
    action: &str,
    messages: &[Message],
    visibility_timeout: Option<u32>,
    outcome: &str,
) -> Result<(), RequestError> {
    let entry = |it: &Message| {
        let mut entry = json!({"Id": it.message_id, "ReceiptHandle": it.receipt_handle});
        if let Some(seconds) = visibility_timeout {
            entry["VisibilityTimeout"] = seconds.into();
        }
        entry
    };
    let (mut failures, mut has_stopped) = (Vec::new(), false);
    for batch in messages.chunks(BATCH_ENTRIES_MAX) {
        let input = json!({"Entries": Vec::from_iter(batch.iter().map(entry))});
        let result = match has_stopped {
            true => Err(RequestError::other(
                "the command stopped before this message",
            )),
            false => connection.on_queue::<Value>(queue, action, input),
        };
        let result = result.unwrap_or_else(|error| {
            has_stopped = true;
            failures.extend(
                batch
                    .iter()
                    .map(|it| format!("\n  {}: {error}", line(&it.message_id))),
            );
            Value::Null
        });
        for failed in result["Failed"].as_array().into_iter().flatten() {
            let text = |name: &str| line(failed[name].as_str().unwrap_or_default()).into_owned();
            failures.push(format!("\n  {}: {}", text("Id"), text("Message")));
        }
    }
    match failures.len() {
        0 => Ok(()),
        failed => Err(RequestError::Other(format!(
            "{failed} of {} {outcome}:{}",
            count(messages.len(), "message"),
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
