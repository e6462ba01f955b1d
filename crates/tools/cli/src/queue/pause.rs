//! `squorum queue pause` and `resume`.

use clap::Args;
use serde_json::json;
use squorum_client::RequestError;
use squorum_client::controls::normal_form;
use squorum_client::output::Output;
use squorum_types::Timestamp;
use squorum_types::controls::Control;
use squorum_types::duration::parse_seconds;

use super::controls::{self, Change};
use super::duration::{duration, now};
use crate::connection::Connection;
use crate::reference::QueueNameArguments;

const EXAMPLES: &str = "\
Examples:
  squorum queue pause jobs
  squorum queue pause jobs --for 10m";
const EXPIRY: &str = "Its messages still expire.";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct PauseArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Resume automatically after this time, such as 10m or 2h [default: stay paused]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_length)]
    seconds: Option<u32>,
}

fn parse_length(text: &str) -> Result<u32, &'static str> {
    match parse_seconds(text)? {
        0 => Err("must be at least 1s; to end a pause, run `squorum queue resume`"),
        seconds => Ok(seconds),
    }
}

pub(super) fn pause(
    connection: &Connection,
    arguments: &PauseArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let length_ms = arguments.seconds.map(|it| u64::from(it) * 1_000);
    // The tag holds whole seconds, and rounding must not shorten the pause.
    let end = length_ms.map(|ms| Timestamp((now().0 + ms).next_multiple_of(1_000)));
    let text = end.map_or("true".to_owned(), |it| it.iso_8601());
    let changes = [Change {
        control: Control::Paused,
        value: normal_form(Control::Paused, &text).map_err(RequestError::other)?,
    }];
    let verb = match controls::apply(connection, &queue, &changes)? {
        true => "Paused",
        false => "Requested a pause of",
    };
    let document = json!({"QueueArn": queue.arn(), "Controls": controls::document(&changes)});
    output.choose(&document, || match length_ms {
        Some(ms) => format!(
            "{verb} {queue} for {}, until {text}. {EXPIRY}",
            duration(ms)
        ),
        None => {
            format!("{verb} {queue}. {EXPIRY} To resume it, run `squorum queue resume {queue}`.")
        }
    })
}

pub(super) fn resume(
    connection: &Connection,
    queue: &QueueNameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = queue.resolve(connection)?;
    let before = controls::fetch(connection, &queue);
    let was_running = before.is_ok_and(|it| !it.contains_key(Control::Paused.name()));
    let changes = [Change {
        control: Control::Paused,
        value: None,
    }];
    controls::apply(connection, &queue, &changes)?;
    let document = json!({"QueueArn": queue.arn(), "Controls": controls::document(&changes)});
    output.choose(&document, || match was_running {
        true => format!("The queue {queue} was not paused."),
        false => format!("Resumed {queue}."),
    })
}
