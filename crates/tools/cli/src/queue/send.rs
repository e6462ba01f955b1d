//! `squorum queue send`.

use std::ffi::OsString;

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::Output;

use crate::connection::Connection;
use crate::input::{parse_seconds, text_or_stdin};
use crate::outgoing::OutgoingArguments;
use crate::reference::QueueNameArguments;

const EXAMPLES: &str = "\
Examples:
  squorum queue send jobs 'order 17' --attribute kind=order --delay 30s
  squorum queue send orders.fifo --group customer-7 - < order.json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct SendArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Message body, or - to send standard input exactly as it is, including a final newline
    body: OsString,

    #[command(flatten)]
    message: OutgoingArguments,

    /// Time before the message becomes visible, up to 15m [default: the queue's delay]
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    delay: Option<u32>,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &SendArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (queue, message) = (arguments.queue.resolve(connection)?, &arguments.message);
    let body = text_or_stdin(&arguments.body)?;
    let result: Value = message.send(&queue, |deduplication_id| {
        let input = json!({
            "MessageBody": body,
            "MessageAttributes": message.attributes(),
            "MessageGroupId": message.group,
            "MessageDeduplicationId": deduplication_id,
            "DelaySeconds": arguments.delay,
        });
        connection.on_queue(&queue, "SendMessage", input)
    })?;
    let id = result["MessageId"].as_str().unwrap_or_default();
    output.choose(&result, || format!("Sent message {id} to {queue}."))
}
