//! `squorum queue`: inspects queues and their messages.

mod duration;
mod list;
mod messages_table;
mod peek;
mod problem;
mod show;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_types::{AccountId, Region};

pub(crate) use self::duration::duration;
use self::list::ListArguments;
use self::peek::PeekArguments;
use crate::client::{AdminClient, RequestError, percent_encode};
use crate::output::{OutputArguments, print_result};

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

/// The arguments that identify a queue.
#[derive(Debug, Args)]
struct QueueNameArguments {
    /// Name of the queue
    name: String,

    /// Account that owns the queue
    #[arg(long, value_name = "ID", default_value = AccountId::DEFAULT)]
    account: String,

    /// Region of the queue
    #[arg(long, value_name = "NAME", default_value = Region::DEFAULT)]
    region: String,
}

impl QueueNameArguments {
    /// Returns the queue's path in the admin API.
    fn path(&self) -> String {
        format!(
            "/queues/{}/{}",
            percent_encode(&self.account),
            percent_encode(&self.name)
        )
    }

    /// Adds the name, account and region to the error for a queue that does not exist, because a
    /// mistake in any of them has the same result.
    fn explain(&self, error: RequestError) -> RequestError {
        match error {
            RequestError::Rejected { status: 404, .. } => RequestError::Other(format!(
                "the queue does not exist: there is no queue {:?} in account {} and region {}; \
                 run `squorum queue list` to see all queues",
                self.name, self.account, self.region
            )),
            other => other,
        }
    }
}

pub(crate) fn run(arguments: &QueueArguments) -> ExitCode {
    let (admin, output) = (&arguments.admin, arguments.format.output);
    print_result(match &arguments.command {
        QueueCommand::List(arguments) => list::run(admin, arguments, output),
        QueueCommand::Show(queue) => show::run(admin, queue, output),
        QueueCommand::Peek(arguments) => peek::run(admin, arguments, output),
    })
}
