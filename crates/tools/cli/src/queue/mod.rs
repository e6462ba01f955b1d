//! `squorum queue`: inspects queues and their messages.

mod duration;
mod list;
mod messages_table;
mod peek;
mod problem;
mod show;

use std::process::ExitCode;

use clap::{Args, Subcommand};

pub(crate) use self::duration::duration;
use self::list::ListArguments;
use self::peek::PeekArguments;
pub(crate) use self::problem::explain as explain_problem;
use crate::client::AdminClient;
use crate::output::{OutputArguments, print_result};
use crate::reference::QueueNameArguments;

#[derive(Debug, Args)]
pub struct QueueArguments {
    #[command(flatten)]
    admin: AdminClient,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: QueueCommand,
}

#[derive(Debug, Subcommand)]
enum QueueCommand {
    /// List queues with their message counts and recent activity, starting with any that have a problem
    List(ListArguments),
    /// Show the message counts and recent activity of one queue
    Show(QueueNameArguments),
    /// Show messages without receiving them
    ///
    /// Peeking does not change receive counts, visibility timeouts or message order.
    Peek(PeekArguments),
}

pub(crate) fn run(arguments: &QueueArguments) -> ExitCode {
    let (admin, output) = (&arguments.admin, arguments.format.output);
    print_result(match &arguments.command {
        QueueCommand::List(arguments) => list::run(admin, arguments, output),
        QueueCommand::Show(queue) => show::run(admin, queue, output),
        QueueCommand::Peek(arguments) => peek::run(admin, arguments, output),
    })
}
