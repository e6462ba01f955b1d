//! `squorum message`: deletes, releases, redrives or resends selected messages.
//!
//! ```text
//! select   finds the positions of the messages by peeking
//! act      submits the positions, and retries those whose outcome is unknown
//! report   prints the outcomes
//! resend   sends an edited copy of one message
//! ```

mod act;
mod report;
mod resend;
mod select;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::messages::Message;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, OutputArguments, count, print_result};

use self::act::{Action, Verb};
use self::resend::ResendArguments;
use self::select::SelectArguments;
use crate::connection::Connection;
use crate::filter::{ContentFilter, StateFilter};
use crate::quorum;
use crate::resource::Resource;

const AFTER_HELP: &str = "\
Find the IDs of messages with `squorum queue peek`. The exit code is 1 if any selected message was not handled.";

const DELETE_EXAMPLES: &str = "\
Examples:
  squorum message delete jobs 7dad9613-ce0b-4fb1-8f95-6af628cee6d5 --include-in-flight
  squorum message delete jobs --all --attribute kind=test
  squorum message delete jobs-dead --cause 3f9a1c07b2";

const RELEASE_EXAMPLES: &str = "\
Examples:
  squorum message release jobs 7dad9613-ce0b-4fb1-8f95-6af628cee6d5
  squorum message release jobs --all --yes
  squorum message release jobs --all --state delayed";

const REDRIVE_EXAMPLES: &str = "\
Examples:
  squorum message redrive jobs-dead 7dad9613-ce0b-4fb1-8f95-6af628cee6d5
  squorum message redrive jobs --all --body customer-7 --destination jobs-slow";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct MessageArguments {
    #[command(flatten)]
    connection: Connection,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: MessageCommand,
}

#[derive(Debug, Subcommand)]
enum MessageCommand {
    /// Delete messages without receiving them
    #[command(after_help = DELETE_EXAMPLES)]
    Delete {
        #[command(flatten)]
        select: SelectArguments,

        /// Also delete messages that a consumer has received and may still be processing
        #[arg(long)]
        include_in_flight: bool,
    },
    /// Make messages that are in flight visible again, or end their retry delay
    ///
    /// With --all, this selects the messages in flight. Add --state delayed to select those that
    /// are waiting for the queue's retry delay instead.
    #[command(after_help = RELEASE_EXAMPLES)]
    Release(SelectArguments),
    /// Move messages back to their source queue or subscription, or to another queue
    ///
    /// Each message moves exactly once, even if a node fails. In a FIFO queue, a message can move
    /// only after the earlier messages of its group.
    #[command(after_help = REDRIVE_EXAMPLES)]
    Redrive {
        #[command(flatten)]
        select: SelectArguments,

        /// Queue to move the messages to [default: the queue or subscription that each was
        /// dead-lettered from]
        #[arg(long, value_name = "QUEUE")]
        destination: Option<String>,

        /// Also move messages that a consumer has received and may still be processing
        #[arg(long)]
        include_in_flight: bool,
    },
    /// Send a copy of a message, optionally with another body or other attributes
    ///
    /// The copy has the body, attributes and group of the original unless you change them.
    Resend(ResendArguments),
}

pub(crate) fn run(arguments: &MessageArguments) -> ExitCode {
    let (connection, output) = (&arguments.connection, arguments.format.output);
    let act = |verb, select, include_in_flight, destination| {
        act_on(
            connection,
            select,
            verb,
            include_in_flight,
            destination,
            output,
        )
    };
    let result = match &arguments.command {
        MessageCommand::Delete {
            select,
            include_in_flight,
        } => act(Verb::Delete, select, *include_in_flight, None),
        MessageCommand::Release(select) => act(Verb::Release, select, false, None),
        MessageCommand::Redrive {
            select,
            destination,
            include_in_flight,
        } => act(
            Verb::Redrive,
            select,
            *include_in_flight,
            destination.as_deref(),
        ),
        MessageCommand::Resend(arguments) => resend::run(connection, arguments, output),
    };
    print_result(result.map_err(|error| quorum::explain(connection, error)))
}

fn act_on(
    connection: &Connection,
    select: &SelectArguments,
    verb: Verb,
    include_in_flight: bool,
    destination: Option<&str>,
    output: Output,
) -> Result<String, RequestError> {
    select.content.reject_empty_values()?;
    let (admin, queue) = (connection.admin()?, select.queue.resolve(connection)?);
    let action = Action {
        verb,
        include_in_flight,
        destination: destination
            .map(|it| queue.neighbor(connection, it))
            .transpose()?,
        rate: None,
        queue,
    };
    let state = select.state.unwrap_or(match verb {
        Verb::Release => StateFilter::InFlight,
        Verb::Delete | Verb::Redrive => StateFilter::All,
    });
    let is_filtered = select.all || select.content.cause.is_some();
    let is_wanted = |message: &Message| verb.applies_to(message);
    let selection = match is_filtered {
        true => select::matching(admin, &action.queue, state, &select.content, is_wanted)?,
        false => select::by_ids(admin, &action.queue, &select.ids)?,
    };
    if is_filtered && !selection.messages.is_empty() {
        select
            .confirm
            .ask(&connection.flags, &action.queue.name, || {
                let mut conditions = select.content.describe();
                if state != StateFilter::All {
                    conditions.insert(0, state.name().to_owned());
                }
                let messages = count(selection.messages.len(), "message");
                let mut effect = format!("{} {messages} {}", verb.name(), action.route());
                if !conditions.is_empty() {
                    effect += &format!(" ({})", conditions.join(", "));
                }
                Ok(Some(effect))
            })?;
    }
    report::print(&action, action.apply(admin, selection)?, output)
}

/// Moves the visible messages of `queue` that match `filter`, at most `rate` per second.
pub(crate) fn redrive_matching(
    admin: &AdminClient,
    queue: &Resource,
    filter: &ContentFilter,
    destination: Option<Resource>,
    rate: Option<u16>,
    output: Output,
) -> Result<String, RequestError> {
    let selection = select::matching(admin, queue, StateFilter::Visible, filter, |_| true)?;
    let action = Action {
        verb: Verb::Redrive,
        queue: queue.clone(),
        include_in_flight: false,
        destination,
        rate,
    };
    report::print(&action, action.apply(admin, selection)?, output)
}
