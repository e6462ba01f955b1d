//! The `squorum function` command. Its subcommands are implemented in separate crates.

use std::process::ExitCode;

use clap::{Args, Subcommand};

#[derive(Debug, Args)]
pub(crate) struct FunctionArguments {
    #[command(subcommand)]
    command: FunctionCommand,
}

#[derive(Debug, Subcommand)]
enum FunctionCommand {
    /// List the configured functions and their event source mappings
    List(squorum_cli::FunctionListArguments),
    /// Stop invoking a function with the messages of its queues
    ///
    /// This disables the function's event source mappings, so the messages stay in their queues.
    /// Topic subscriptions and `squorum function run` are not affected.
    Pause(squorum_cli::FunctionPauseArguments),
    /// Enable the event source mappings of a function again
    Resume(squorum_cli::FunctionPauseArguments),
    /// Run a Lambda handler on the messages of a queue or a topic
    ///
    /// This starts COMMAND, serves Lambda's Runtime API to it on the loopback interface, and invokes
    /// it with batches of messages. It needs no event source mapping and no settings on the nodes.
    Run(Box<squorum_function_runner::Arguments>),
}

impl FunctionArguments {
    pub(crate) fn run(&self) -> ExitCode {
        match &self.command {
            FunctionCommand::List(arguments) => arguments.run(),
            FunctionCommand::Pause(arguments) => arguments.pause(),
            FunctionCommand::Resume(arguments) => arguments.resume(),
            FunctionCommand::Run(arguments) => squorum_function_runner::run(arguments),
        }
    }
}
