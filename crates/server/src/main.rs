//! The `squorum` binary: what runs a node, and the way to the other commands.

mod audit;
mod banner;
mod bench_credentials;
mod changed_files;
mod clock;
mod config_command;
mod configuration;
mod damage;
mod data_directory;
mod directory_mode;
mod ending;
mod entropy;
mod failure;
mod file_system;
mod links;
mod master_keys;
mod named_files;
mod open_files;
mod opening;
mod output;
mod root_keys;
mod sandbox;
mod serve;
mod start_count;
mod tls;
mod variables;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use squorum_allocator as _;

use crate::config_command::ConfigArguments;
use crate::configuration::ServeArguments;

/// A highly available message queue that speaks Amazon SQS.
#[derive(Debug, Parser)]
#[command(name = "squorum", version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a node.
    Serve(ServeArguments),
    #[command(flatten)]
    Ask(squorum_cli::Command),
    /// Look at settings without running a node.
    Config(ConfigArguments),
    Bench(squorum_bench::Arguments),
}

fn main() -> ExitCode {
    let code = run().unwrap_or_else(|error| {
        output::last_words(&format!("squorum: {error:#}\n"));
        ExitCode::FAILURE
    });
    output::finish();
    code
}

fn run() -> anyhow::Result<ExitCode> {
    let command = Cli::command();
    let unknown = variables::unknown(&command);
    let words = squorum_cli::move_connection_flags(&command, std::env::args_os());
    let matches = variables::without_empty(command).get_matches_from(words);
    let arguments = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match arguments.command {
        Command::Serve(arguments) => serve::run(arguments.resolve()?, &unknown)?,
        Command::Config(arguments) => return Ok(config_command::run(arguments, &matches)),
        Command::Ask(command) => return Ok(command.run()),
        Command::Bench(arguments) => {
            return Ok(squorum_bench::run(bench_credentials::complete(arguments))?);
        }
    }
    Ok(ExitCode::SUCCESS)
}
