//! `squorum queue send`.

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::{Output, count};
use squorum_types::duration::seconds_within;

use crate::bodies::{Bodies, BodyArguments, send_lines};
use crate::connection::Connection;
use crate::outgoing::OutgoingArguments;
use crate::reference::QueueNameArguments;

const EXAMPLES: &str = "\
Examples:
  squorum queue send jobs 'order 17' --attribute kind=order --delay 30s
  squorum queue send orders.fifo --group customer-7 --file order.json
  squorum queue send jobs --file jobs.jsonl";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct SendArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    #[command(flatten)]
    body: BodyArguments,

    #[command(flatten)]
    message: OutgoingArguments,

    /// Time before the message becomes visible, up to 15m [default: the queue's delay]
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 900))]
    delay: Option<u32>,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &SendArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (queue, message) = (arguments.queue.resolve(connection)?, &arguments.message);
    let send = |body: &str| -> Result<Value, RequestError> {
        message.send(&queue, |deduplication_id| {
            let input = json!({
                "MessageBody": body,
                "MessageAttributes": message.attributes(),
                "MessageGroupId": message.group,
                "MessageDeduplicationId": deduplication_id,
                "DelaySeconds": arguments.delay,
            });
            connection.on_queue(&queue, "SendMessage", input)
        })
    };
    match arguments.body.read()? {
        Bodies::One(body) => {
            let result = send(&body)?;
            let id = result["MessageId"].as_str().unwrap_or_default();
            output.choose(&result, || format!("Sent message {id} to {queue}."))
        }
        Bodies::Lines(lines) => {
            message.check_for_lines()?;
            let results = send_lines(&lines, send)?;
            let text = || format!("Sent {} to {queue}.", count(lines.len(), "message"));
            output.choose(&json!({"Messages": results}), text)
        }
    }
}
