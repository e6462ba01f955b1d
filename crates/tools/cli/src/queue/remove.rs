//! `squorum queue purge` and `squorum queue delete`.

use clap::Args;
use serde_json::{Value, json};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, count};
use squorum_client::{RequestError, dependents};

use super::attributes::{self, Pairs};
use super::redrive;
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
    arguments.confirm.ask(&connection.flags, &queue.name, || {
        let contents = contents(connection, &queue)?;
        Ok(contents.map(|it| format!("delete every message in the queue {queue}, {it}")))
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
    arguments.confirm.ask(&connection.flags, &queue.name, || {
        let mut losses = Vec::from_iter(contents(connection, &queue)?);
        let sources = redrive::sources(connection, &queue).unwrap_or_default();
        losses.extend(dependents::of(
            &connection.flags,
            &queue.arn(),
            sources.len(),
        ));
        let losses = losses.join(", ");
        Ok((!losses.is_empty()).then(|| format!("delete the queue {queue}, {losses}")))
    })?;
    connection.on_queue::<Value>(&queue, "DeleteQueue", json!({}))?;
    let result = json!({"QueueArn": queue.arn()});
    output.choose(&result, || format!("Deleted the queue {queue}."))
}

/// Describes the messages in a queue, or returns `None` if it is known to be empty.
pub(super) fn contents(
    connection: &Connection,
    queue: &Resource,
) -> Result<Option<String>, RequestError> {
    let all = match attributes::fetch(connection, queue, "All") {
        Err(error) if error.is_denied() || error.is_transient() => Pairs::new(),
        result => result?,
    };
    let counts = ["", "NotVisible", "Delayed"].map(|suffix| {
        let number = all.get(&format!("ApproximateNumberOfMessages{suffix}"));
        number.and_then(|it| it.parse::<usize>().ok())
    });
    Ok(match counts {
        [Some(0), Some(0), Some(0)] => None,
        [Some(visible), Some(in_flight), Some(delayed)] => Some(format!(
            "which holds {} ({visible} visible, {in_flight} in flight, {delayed} delayed)",
            count(visible + in_flight + delayed, "message")
        )),
        _ => Some("whose messages cannot be counted".to_owned()),
    })
}
