//! The `squorum config` command, which validates and prints settings without starting a node.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Args, Subcommand};
use squorum_client::output::{complain, say};
use squorum_client::table;

use crate::configuration::{ServeArguments, Setting, settings};

#[derive(Debug, Args)]
pub(crate) struct ConfigArguments {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Validate a configuration file
    ///
    /// This command also loads the keys, certificates and credentials that the file refers to. To
    /// check file permissions as well, run it as the user that the node runs as. The exit code is 0
    /// if the configuration is valid, and 1 otherwise.
    Check {
        /// Path to the TOML configuration file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Print the effective value and the source of every setting
    ///
    /// Accepts the same flags and environment variables as `squorum serve`, and prints the settings
    /// that a node would start with.
    Show(Box<ServeArguments>),
}

pub(crate) fn run(arguments: ConfigArguments, matches: &ArgMatches) -> ExitCode {
    let text = match arguments.action {
        Action::Check { file } => check(file),
        Action::Show(arguments) => {
            // clap attaches the flags to the innermost subcommand, `squorum config show`, so walk
            // down to that subcommand's `ArgMatches`.
            let inner = std::iter::successors(Some(matches), |matches| {
                matches.subcommand().map(|(_, inner)| inner)
            });
            let matches = inner.last().unwrap_or(matches);
            settings(*arguments, matches).map(|settings| render(&settings))
        }
    };
    match text {
        Ok(text) if say(text.trim_end()) => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            complain(format!("squorum: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn check(file: PathBuf) -> anyhow::Result<String> {
    let text = format!("{} is valid.", file.display());
    crate::named_files::check(&ServeArguments::from_file(file).resolve()?)?;
    Ok(text)
}

fn render(settings: &[Setting]) -> String {
    let mut table = table::plain(&["SETTING", "VALUE", "SOURCE"]);
    for setting in settings {
        let value = match setting.value.is_empty() {
            true => "-",
            false => &setting.value,
        };
        table.add_row([setting.key, value, &setting.from]);
    }
    table::text(&table)
}
