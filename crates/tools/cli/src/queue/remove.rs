//! `squorum queue purge` and `squorum queue delete`.

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::{Output, count};

use super::{attributes, redrive};
use crate::confirm::ConfirmArguments;
use crate::connection::Connection;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

#[derive(Debug, Args)]
pub(super) struct RemoveArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

pub(super) fn purge(
    connection: &Connection,
    arguments: &RemoveArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    arguments.confirm.ask(&queue, || {
        let contents = contents(connection, &queue)?;
        Ok(format!(
            "delete every message in the queue {queue}{contents}"
        ))
    })?;
    connection.on_queue::<Value>(&queue, "PurgeQueue", json!({}))?;
    let result = json!({"QueueArn": queue.arn()});
    output.choose(&result, || format!("Purged the queue {queue}."))
}

pub(super) fn delete(
    connection: &Connection,
    arguments: &RemoveArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    arguments.confirm.ask(&queue, || {
        let mut effect = format!("delete the queue {queue}{}", contents(connection, &queue)?);
        let sources = redrive::sources(connection, &queue).unwrap_or_default();
        if !sources.is_empty() {
            let sources = count(sources.len(), "queue");
            effect += &format!(", and leave {sources} without a dead-letter queue");
        }
        Ok(effect)
    })?;
    connection.on_queue::<Value>(&queue, "DeleteQueue", json!({}))?;
    let result = json!({"QueueArn": queue.arn()});
    output.choose(&result, || format!("Deleted the queue {queue}."))
}

/// Describes the messages in a queue, or returns nothing if the user may not count them.
fn contents(connection: &Connection, queue: &Resource) -> Result<String, RequestError> {
    let all = match attributes::fetch(connection, queue, "All") {
        Err(error) if error.is_denied() => return Ok(String::new()),
        Err(error) if error.is_transient() => {
            return Ok(", whose messages cannot be counted at the moment".to_owned());
        }
        result => result?,
    };
    let [visible, in_flight, delayed] = ["", "NotVisible", "Delayed"].map(|suffix| {
        let number = all.get(&format!("ApproximateNumberOfMessages{suffix}"));
        number.and_then(|it| it.parse().ok()).unwrap_or(0_usize)
    });
    Ok(format!(
        ", which holds {} ({visible} visible, {in_flight} in flight, {delayed} delayed)",
        count(visible + in_flight + delayed, "message")
    ))
}
