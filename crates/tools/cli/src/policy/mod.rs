//! `squorum policy`: what policies come to.

mod explain;

use std::process::ExitCode;

use clap::{Args, Subcommand};

use self::explain::ExplainArguments;

#[derive(Debug, Args)]
pub struct PolicyArguments {
    #[command(subcommand)]
    command: PolicyCommand,
}

#[derive(Debug, Subcommand)]
enum PolicyCommand {
    /// Show whether somebody may do something, and which statement of which policy decides: exit code 0 if he may, 1
    /// if not, 2 if nobody can say.
    Explain(ExplainArguments),
}

pub(crate) fn run(arguments: &PolicyArguments) -> ExitCode {
    match &arguments.command {
        PolicyCommand::Explain(arguments) => explain::run(arguments),
    }
}
