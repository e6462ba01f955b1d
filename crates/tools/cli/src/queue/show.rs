//! `squorum queue show`: one queue, in lines.

use clap::Args;
use squorum_admin_api::queues::{ShownCalls, ShownQueue};

use super::duration::duration;
use super::{Output, QueueNameArguments, ask, json};
use crate::client::{AdminArguments, AskError, escaped};
use crate::table;

#[derive(Debug, Args)]
pub(super) struct ShowArguments {
    #[command(flatten)]
    admin: AdminArguments,

    #[command(flatten)]
    queue: QueueNameArguments,

    /// How to show it
    #[arg(short, long, value_enum, default_value = "table")]
    output: Output,
}

pub(super) fn text(arguments: &ShowArguments) -> Result<String, AskError> {
    let region = escaped(&arguments.queue.region);
    let path = format!("{}?region={region}", arguments.queue.path());
    let queue: ShownQueue = ask(&arguments.admin, &path)?;
    match arguments.output {
        Output::Table => Ok(super::render(&queue, lines)),
        Output::Json => json(&queue),
    }
}

fn lines(queue: &ShownQueue) -> String {
    let dead_letters = match &queue.dead_letter_queue {
        Some(target) => format!(
            "{} in the last hour, to {target}",
            queue.dead_letters_last_hour
        ),
        None => "stay here: there is no redrive policy".to_owned(),
    };
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let mut table = table::plain(&["QUEUE", &queue.path()]);
    for (name, value) in [
        (
            "trouble",
            queue.trouble.map_or("-", |it| it.text()).to_owned(),
        ),
        (
            "oldest message",
            oldest.map_or("-".to_owned(), |seconds| {
                format!("sent {} ago", duration(seconds * 1000))
            }),
        ),
        ("visible", queue.visible.to_string()),
        ("in flight", queue.in_flight.to_string()),
        ("delayed", queue.delayed.to_string()),
        ("sent", calls(&queue.sent)),
        ("received", calls(&queue.received)),
        ("deleted", calls(&queue.deleted)),
        ("dead letters", dead_letters),
    ] {
        table.add_row([name, &value]);
    }
    table::text(&table)
}

fn calls(calls: &ShownCalls) -> String {
    let count = calls.messages_last_minute;
    match &calls.last {
        None => "not since the nodes started".to_owned(),
        Some(last) => format!(
            "{count} in the last minute; last call {} ago from {} by {}",
            duration(last.seconds_ago * 1000),
            last.address,
            last.principal,
        ),
    }
}
