//! `squorum config`: what settings come to, without a node.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Args, Subcommand};
use squorum_cli::{complain, say, table};

use crate::configuration::{ServeArguments, Setting, settings};

#[derive(Debug, Args)]
pub(crate) struct ConfigArguments {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check a configuration file and the keys and certificates that it names: exit code 0 if usable, else 1.
    Check {
        /// The file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Show all settings that `squorum serve` would have with these arguments, and where each is from.
    Show(Box<ServeArguments>),
}

pub(crate) fn run(arguments: ConfigArguments, matches: &ArgMatches) -> ExitCode {
    let text = match arguments.action {
        Action::Check { file } => check(file),
        Action::Show(arguments) => {
            // The matches of `show`, which is three commands deep.
            let inner = std::iter::successors(Some(matches), |matches| {
                matches.subcommand().map(|(_, inner)| inner)
            });
            let matches = inner.last().unwrap_or(matches);
            settings(*arguments, matches).map(|settings| rendered(&settings))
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
    let text = format!("{} can be used.", file.display());
    crate::named_files::check(&ServeArguments::of_file(file).resolve()?)?;
    Ok(text)
}

fn rendered(settings: &[Setting]) -> String {
    let mut table = table::plain(&["SETTING", "VALUE", "FROM"]);
    for setting in settings {
        let value = match setting.value.is_empty() {
            true => "-",
            false => &setting.value,
        };
        table.add_row([setting.key, value, &setting.from]);
    }
    table::text(&table)
}
