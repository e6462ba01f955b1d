//! `squorum message resend`: sends an edited copy of a message.

use std::ffi::OsString;

use clap::Args;
use serde_json::{Value, json};
use squorum_admin_api::messages::Message;
use squorum_client::RequestError;
use squorum_client::output::{Output, say};

use super::act::{Action, Verb};
use super::select::{Selected, Selection};
use super::{report, select};
use crate::connection::Connection;
use crate::input::text_or_stdin;
use crate::outgoing::{OutgoingArguments, unique_id};
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Example:
  squorum message resend jobs-dead 7dad9613-ce0b-4fb1-8f95-6af628cee6d5 --body - --delete < fixed.json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("deduplication_id", |it| it.help("Deduplication ID of a FIFO message [default: a unique ID]")))]
pub(super) struct ResendArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// ID of the message
    id: String,

    /// New body, or - to read it from standard input
    #[arg(long, value_name = "TEXT")]
    body: Option<OsString>,

    #[command(flatten)]
    message: OutgoingArguments,

    /// Leave out this attribute of the original (can be repeated)
    #[arg(long, value_name = "NAME")]
    remove_attribute: Vec<String>,

    /// Queue to send the copy to [default: the queue that the message was dead-lettered from, or
    /// the same queue]
    #[arg(long, value_name = "QUEUE")]
    destination: Option<String>,

    /// Delete the original after sending the copy, even if it is in flight
    // A queue silently discards a copy whose deduplication ID it has already seen.
    #[arg(long, conflicts_with = "deduplication_id")]
    delete: bool,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &ResendArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let original = select::one(connection.admin()?, &queue, &arguments.id)?;
    let selected = Selected::of(&original)?;
    let source = original.attributes.get("DeadLetterQueueSourceArn");
    let destination = arguments.destination.as_ref().or(source);
    let destination = queue.neighbor(connection, destination.unwrap_or(&queue.name))?;
    let input = copy(original, &destination, arguments)?;
    let sent: Value = connection.on_queue(&destination, "SendMessage", input)?;
    let id = sent["MessageId"].as_str().unwrap_or_default();
    let text = output.choose(&sent, || format!("Sent message {id} to {destination}."))?;
    if !arguments.delete {
        return Ok(text);
    }
    say(text.trim_end());
    let action = Action {
        verb: Verb::Delete,
        queue,
        include_in_flight: true,
        destination: None,
        rate: None,
    };
    let selection = Selection {
        messages: vec![selected],
        ..Selection::default()
    };
    let outcomes = action.apply(connection.admin()?, selection);
    let deleted = outcomes.and_then(|outcomes| report::print(&action, outcomes, output));
    match (deleted, output) {
        (Ok(_), Output::Json) => Ok(String::new()),
        (Ok(text), Output::Text) => Ok(text),
        (Err(error), _) => Err(RequestError::Other(format!(
            "the copy was sent, but deleting the original failed: {error}"
        ))),
    }
}

/// Returns the `SendMessage` parameters of the copy.
fn copy(
    original: Message,
    destination: &Resource,
    arguments: &ResendArguments,
) -> Result<Value, RequestError> {
    let changes = &arguments.message;
    let body = arguments.body.as_deref().map(text_or_stdin).transpose()?;
    let body = body.or(original.body).ok_or_else(|| {
        RequestError::other("the body of the message is not text; replace it with --body")
    })?;
    let mut attributes = original.message_attributes;
    attributes.retain(|name, _| !arguments.remove_attribute.contains(name));
    attributes.extend(changes.attributes());
    // Without an ID of its own, the copy could be dropped as a duplicate of the original.
    let unique = destination.is_fifo().then(unique_id);
    let mut input = json!({
        "MessageBody": body,
        "MessageAttributes": attributes,
        "MessageGroupId": changes.group.as_ref().or(original.attributes.get("MessageGroupId")),
        "MessageDeduplicationId": changes.deduplication_id.clone().or(unique),
    });
    if let Some(trace) = original.attributes.get("AWSTraceHeader") {
        input["MessageSystemAttributes"] =
            json!({"AWSTraceHeader": {"DataType": "String", "StringValue": trace}});
    }
    Ok(input)
}
