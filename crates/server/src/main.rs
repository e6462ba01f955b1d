//! The `squorum` binary. It runs a node and dispatches the administration and benchmark commands.

mod audit;
mod banner;
mod bench_command;
mod changed_files;
mod chaos_child;
mod clock;
mod config_command;
mod configuration;
mod corruption;
mod data_directory;
mod declared;
mod directory_mode;
mod failure;
mod file_system;
mod function_command;
mod incarnation;
mod links;
mod master_keys;
mod named_files;
mod open_files;
mod output;
mod push;
#[cfg(test)]
mod reference;
mod root_keys;
mod salvage;
mod sandbox;
mod serve;
mod shutdown;
mod storage;
mod tls;
mod umask;
mod variables;

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::sync::Arc;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use squorum_allocator as _;
use squorum_client::output::{is_json_requested, report_error};
use squorum_client::{credentials, paths};
use squorum_peer::TcpDialer;

use crate::chaos_child::ChaosChild;
use crate::config_command::ConfigArguments;
use crate::configuration::ServeArguments;
use crate::function_command::FunctionArguments;

/// A replicated message queue with the Amazon SQS and SNS APIs
#[derive(Debug, Parser)]
#[command(name = "squorum", version)]
#[command(after_help = "Run `squorum <COMMAND> --help` for more information on a command.")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a node
    ///
    /// With no options, this starts a single-node cluster on localhost:9324 with authentication
    /// disabled. Set --seeds to form a cluster of several nodes.
    ///
    /// Flags take precedence over environment variables, which take precedence over the
    /// configuration file. Set SQUORUM_LOG to change the log level.
    Serve(Box<ServeArguments>),
    #[command(flatten)]
    Ask(Box<squorum_cli::Command>),
    /// Create, check and restore backups
    Backup(Box<squorum_repository::commands::BackupArguments>),
    #[command(flatten)]
    Resources(Box<squorum_resources::Command>),
    /// List, pause or resume functions, or run a Lambda handler on a queue or a topic
    Function(Box<FunctionArguments>),
    /// Validate or print settings without starting a node
    Config(Box<ConfigArguments>),
    /// Copy the definitions and move the messages from one SQS endpoint to another
    ///
    /// Either endpoint can be Squorum, Amazon SQS or an emulator. Each message is deleted from the
    /// source after the target has acknowledged it, and FIFO order is kept. You can interrupt the
    /// command at any time and run it again. It exits with status 1 if it leaves messages behind.
    Migrate(Box<squorum_migrate::MigrateArguments>),
    Bench(Box<bench_command::BenchArguments>),
    Chaos(Box<squorum_chaos::Arguments>),
    /// Run the steps that the Helm chart needs inside its pods
    Kubernetes(Box<squorum_cli::kubernetes::KubernetesArguments>),
    #[command(flatten)]
    Shell(squorum_cli::ShellCommand),
}

impl Command {
    /// Returns `true` if the command starts the user's programs, which would inherit a changed umask,
    /// or if it writes only public files.
    fn keeps_umask(&self) -> bool {
        matches!(
            self,
            Command::Chaos(_) | Command::Function(_) | Command::Shell(_)
        )
    }
}

fn main() -> ExitCode {
    let code = run(std::env::args_os().collect()).unwrap_or_else(|error| {
        if is_json_requested() {
            report_error(format!("{error:#}"));
        } else {
            output::print_error(&format!("squorum: {error:#}\n"));
        }
        ExitCode::FAILURE
    });
    output::finish();
    code
}

fn run(words: Vec<OsString>) -> anyhow::Result<ExitCode> {
    if let Some(child) = ChaosChild::recognize(&words) {
        return child.run();
    }
    let command = paths::expand_arguments(squorum_cli::accept_yes(Cli::command()));
    let words = squorum_cli::move_connection_flags(&command, words);
    let matches = match variables::without_empty(command).try_get_matches_from(words) {
        Ok(matches) => matches,
        Err(error) if error.use_stderr() && is_json_requested() => {
            report_error(error.to_string().trim_start_matches("error: ").trim_end());
            return Ok(ExitCode::from(2));
        }
        Err(error) => error.exit(),
    };
    // clap attaches every flag to the innermost subcommand.
    let commands = std::iter::successors(Some(&matches), |it| Some(it.subcommand()?.1));
    let innermost = commands.last().unwrap_or(&matches);
    if let Ok(Some(profile)) = innermost.try_get_one::<String>("profile") {
        credentials::select_profile(profile);
    }
    let arguments = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    if !arguments.command.keeps_umask() {
        umask::restrict();
    }
    match arguments.command {
        Command::Serve(arguments) => {
            let unknown = variables::unknown(&Cli::command())?;
            serve::run(arguments.resolve()?, Arc::new(TcpDialer), &unknown)?
        }
        Command::Chaos(arguments) => return Ok(squorum_chaos::run(&arguments)),
        Command::Config(arguments) => return Ok(config_command::run(*arguments, innermost)),
        Command::Ask(command) => return Ok(command.run()),
        Command::Backup(arguments) => return Ok(arguments.run(salvage::read_survivors)),
        Command::Resources(command) => return Ok(command.run()),
        Command::Function(arguments) => return Ok(arguments.run()),
        Command::Migrate(arguments) => return Ok(arguments.run()),
        Command::Kubernetes(arguments) => match arguments.run() {
            ControlFlow::Continue(serve) => return run(serve),
            ControlFlow::Break(code) => return Ok(code),
        },
        Command::Shell(command) => return Ok(command.run(Cli::command())),
        Command::Bench(arguments) => return arguments.run(),
    }
    Ok(ExitCode::SUCCESS)
}
