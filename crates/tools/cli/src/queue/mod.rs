//! `squorum queue`: which queues have a problem, and what lies in them.

mod duration;
mod list;
mod messages_table;
mod peek;
mod show;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_types::{AccountId, Region};

use self::list::ListArguments;
use self::peek::PeekArguments;
use self::show::ShowArguments;
use crate::client::escaped;
use crate::look::{Output, ask, json};
use crate::say::{complain, render, write};

#[derive(Debug, Args)]
pub struct QueueArguments {
    #[command(subcommand)]
    look: Look,
}

#[derive(Debug, Subcommand)]
enum Look {
    /// Show which queues have a problem, since when, and who sends; the most troubled ones first.
    List(ListArguments),
    /// Show what a queue holds and who uses it.
    Show(ShowArguments),
    /// Show messages without receiving them: counts, visibility and order stay as they are.
    Peek(PeekArguments),
}

/// Which queue.
#[derive(Debug, Args)]
struct QueueNameArguments {
    /// The queue's name
    name: String,

    /// The account of the queue
    #[arg(long, value_name = "NUMBER", default_value = AccountId::DEFAULT)]
    account: String,

    /// The region of the queue
    #[arg(long, value_name = "NAME", default_value = Region::DEFAULT)]
    region: String,
}

impl QueueNameArguments {
    /// Its path on the admin port.
    fn path(&self) -> String {
        format!("/queues/{}/{}", escaped(&self.account), escaped(&self.name))
    }
}

pub(crate) fn run(arguments: &QueueArguments) -> ExitCode {
    let text = match &arguments.look {
        Look::List(arguments) => list::text(arguments),
        Look::Show(arguments) => show::text(arguments),
        Look::Peek(arguments) => peek::text(arguments),
    };
    match text {
        Ok(text) => {
            // A pipe that was closed early is no failure.
            let _ = write(&text);
            ExitCode::SUCCESS
        }
        Err(error) => {
            complain(format!("squorum: {error}"));
            ExitCode::FAILURE
        }
    }
}
