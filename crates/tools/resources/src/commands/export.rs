//! `squorum export`.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use squorum_client::output::{complain, make_private};
use squorum_client::signals::exit_with_advice;
use squorum_types::printable;

use super::{Connection, fail, print};
use crate::export::{ExportOptions, export};
use crate::file::{to_json, to_toml};

#[derive(Debug, Args)]
pub struct Arguments {
    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "toml")]
    output: Format,

    /// Leave out topics and subscriptions, and make no SNS requests
    #[arg(long)]
    no_topics: bool,

    /// Leave out event source mappings, and make no Lambda requests
    #[arg(long)]
    no_mappings: bool,

    /// Leave out schedules and their groups, and make no Scheduler requests
    #[arg(long)]
    no_schedules: bool,

    #[command(flatten)]
    connection: Connection,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    #[value(alias = "text")]
    Toml,
    Json,
}

pub(super) async fn run(arguments: Arguments) -> ExitCode {
    if let Err(error) = exit_with_advice("nothing was exported or changed".to_owned()) {
        return fail(error);
    }
    let client = match arguments.connection.open(None).await {
        Ok(client) => client,
        Err(error) => return fail(error),
    };
    let options = ExportOptions {
        topics: !arguments.no_topics,
        mappings: !arguments.no_mappings,
        schedules: !arguments.no_schedules,
        skips_denied: true,
    };
    let exported = match Box::pin(export(&client, options)).await {
        Ok(exported) => exported,
        Err(failure) => {
            let hint = match failure.request.as_str() {
                "ListTopics" => "; to export without topics, add --no-topics",
                "ListEventSourceMappings" => "; to export without mappings, add --no-mappings",
                "ListScheduleGroups" | "ListSchedules" => {
                    "; to export without schedules, add --no-schedules"
                }
                _ => "",
            };
            return fail(format!("{failure}{hint}"));
        }
    };
    if exported.has_secrets()
        && let Err(error) = make_private()
    {
        return fail(error);
    }
    for warning in &exported.warnings {
        complain(format!("squorum: warning: {}", printable::line(warning)));
    }
    print(&match arguments.output {
        Format::Toml => to_toml(&exported.resources),
        Format::Json => to_json(&exported.resources),
    })
}
