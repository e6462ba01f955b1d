//! `squorum queue send`.

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::aws::Client;
use squorum_client::output::Output;
use squorum_types::duration::seconds_within;

use crate::bodies::{Bodies, BodyArguments, Line};
use crate::connection::Connection;
use crate::outgoing::OutgoingArguments;
use crate::reference::QueueNameArguments;
use crate::send_lines::Destination;

const EXAMPLES: &str = "\
Examples:
  squorum queue send jobs 'order 17' --attribute kind=order --delay 30s
  squorum queue send orders.fifo --group customer-7 --file order.json
  squorum queue send jobs --file jobs.jsonl
  squorum queue send orders.fifo --file orders.jsonl --group-field customer";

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
    let attributes = json!(message.attributes());
    let entry = |body: &str, group: Option<&str>, deduplication_id: Option<&str>| {
        let mut entry = json!({"MessageBody": body});
        // Only the fields that are present are added, because this runs for every line.
        for (name, value) in [
            ("MessageAttributes", attributes.clone()),
            ("MessageGroupId", group.or(message.group.as_deref()).into()),
            ("MessageDeduplicationId", deduplication_id.into()),
            ("DelaySeconds", arguments.delay.into()),
        ] {
            if !value.is_null() {
                entry[name] = value;
            }
        }
        entry
    };
    match arguments.body.read()? {
        Bodies::One(body) => {
            let result: Value = message.send(&queue, |id| {
                connection.on_queue(&queue, "SendMessage", entry(&body, None, id))
            })?;
            let id = result["MessageId"].as_str().unwrap_or_default();
            output.choose(&result, || format!("Sent message {id} to {queue}."))
        }
        Bodies::Lines(lines) => {
            let url = connection.queue_url(&queue)?;
            let request = async |client: &Client, batch: Vec<(&Line, Option<String>)>| {
                let mut input = json!({"QueueUrl": url});
                input["Entries"] = Value::from_iter(batch.iter().map(|(line, id)| {
                    let mut entry = entry(&line.body, line.group.as_deref(), id.as_deref());
                    entry["Id"] = line.number.to_string().into();
                    entry
                }));
                client.sqs("SendMessageBatch", &input).await
            };
            Destination {
                connection,
                resource: &queue,
                output,
                request,
            }
            .send(lines, message, "Sent")
        }
    }
}
