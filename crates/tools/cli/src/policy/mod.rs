//! `squorum policy`: tools for debugging access policies.

mod explain;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_client::connection::ConnectionArguments;

use self::explain::ExplainArguments;

#[derive(Debug, Args)]
pub struct PolicyArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(subcommand)]
    command: PolicyCommand,
}

#[derive(Debug, Subcommand)]
enum PolicyCommand {
    /// Show whether a request would be allowed, and which policy statement determines the result
    Explain(ExplainArguments),
}

pub(crate) fn run(arguments: &PolicyArguments) -> ExitCode {
    match &arguments.command {
        PolicyCommand::Explain(explain) => explain::run(&arguments.connection, explain),
    }
}
