//! The `squorum config` command, which validates and prints settings without starting a node.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Args, CommandFactory, Subcommand};
use serde_json::{Value, json};
use squorum_client::output::{OutputArguments, print_result};
use squorum_client::table;

use crate::configuration::{ServeArguments, Setting, settings};
use crate::{Cli, variables};

#[derive(Debug, Args)]
pub(crate) struct ConfigArguments {
    #[command(subcommand)]
    action: Action,

    #[command(flatten)]
    format: OutputArguments,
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
    let result = match arguments.action {
        Action::Check { file } => check(file),
        Action::Show(serve) => (variables::unknown(&Cli::command()))
            .and_then(|_| settings(*serve, matches))
            .map(|settings| {
                let entry =
                    |it: &Setting| json!({"name": it.key, "value": it.value, "source": it.from});
                let entries = Vec::from_iter(settings.iter().map(entry));
                (json!({"settings": entries}), render(&settings))
            }),
    };
    let output = arguments.format.output;
    let text = result.and_then(|(document, text)| Ok(output.choose(&document, || text)?));
    print_result(text.map_err(|error| format!("{error:#}")))
}

fn check(file: PathBuf) -> anyhow::Result<(Value, String)> {
    let name = file.display().to_string();
    crate::named_files::check(&ServeArguments::from_file(file).resolve()?)?;
    Ok((
        json!({"file": name, "is_valid": true}),
        format!("{name} is valid."),
    ))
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
