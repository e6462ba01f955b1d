//! `squorum apply`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use serde_json::{Value, json};
use squorum_client::output::{Output, complain};
use squorum_types::printable;

use super::{Connection, fail, print};
use crate::apply::{ApplyError, ApplyOptions, Report, apply};
use crate::file::{self, FileError};
use crate::plan::{Action, Change};

#[derive(Debug, Args)]
#[group(id = "apply")]
pub struct Arguments {
    /// Resources file in TOML or JSON, or - for standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Show the changes without making them
    #[arg(long)]
    dry_run: bool,

    /// Like --dry-run, but exit with status 1 if the endpoint differs from the file
    #[arg(long)]
    check: bool,

    /// Confirm changes that shorten a retention period, which deletes older messages
    #[arg(short, long)]
    yes: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: Output,

    #[command(flatten)]
    connection: Connection,
}

pub(super) async fn run(mut arguments: Arguments) -> ExitCode {
    arguments.dry_run |= arguments.check;
    let resources = match file::load(&arguments.file) {
        Ok(resources) => resources,
        Err(error) => return arguments.fail(&error, &[], Some(&error)),
    };
    let client = match arguments.connection.open(resources.region.as_ref()).await {
        Ok(client) => client,
        Err(error) => return arguments.fail(&error, &[], None),
    };
    let options = ApplyOptions {
        dry_run: arguments.dry_run,
        allow_shorter_retention: arguments.yes,
        request_confirmations: true,
    };
    let applied = Box::pin(apply(&client, &resources, options)).await;
    for warning in applied.iter().flat_map(|report| &report.warnings) {
        complain(format!("squorum: warning: {}", printable::line(warning)));
    }
    let differs = applied
        .as_ref()
        .is_ok_and(|report| !separate(&report.changes).0.is_empty());
    let code = match applied {
        Ok(report) if arguments.output == Output::Text => print(&arguments.text(&report)),
        Ok(Report { scope, changes, unchanged, .. }) => {
            let (account, region) = scope.map(|it| (it.account, it.region)).unzip();
            let (changes, unconfirmed) = separate(&changes);
            let report = json!({"dry_run": arguments.dry_run, "account": account, "region": region, "changes": changes, "unconfirmed": unconfirmed, "unchanged": unchanged});
            print(&format!("{report:#}"))
        }
        Err(ref error @ ApplyError::Stopped { ref applied, .. }) => {
            arguments.fail(&format!("{error}\nThe remaining changes were not made. Fix the cause and apply the file again."), applied, None)
        }
        Err(error) => arguments.fail(&error, &[], None),
    };
    match arguments.check && differs {
        true => fail("the endpoint differs from the file"),
        false => code,
    }
}

impl Arguments {
    /// Reports an error, and the changes that were made before it.
    fn fail(
        &self,
        error: &dyn std::fmt::Display,
        applied: &[Change],
        file: Option<&FileError>,
    ) -> ExitCode {
        let (changes, unconfirmed) = separate(applied);
        let mut report = json!({"dry_run": self.dry_run, "changes": changes, "unconfirmed": unconfirmed, "error": error.to_string()});
        if let Some(FileError::Invalid { file, mistakes }) = file {
            report["mistakes"] = mistakes
                .iter()
                .map(|it| json!({"file": file, "line": it.line, "message": it.message}))
                .collect();
        }
        // The command fails whether or not the report can be printed.
        let _ = match self.output {
            Output::Text => print(&applied.iter().map(describe).collect::<String>()),
            Output::Json => print(&format!("{report:#}")),
        };
        fail(error)
    }

    fn text(&self, report: &Report) -> String {
        let [created, updated, unconfirmed] = [Action::Create, Action::Update, Action::Confirm]
            .map(|action| {
                report
                    .changes
                    .iter()
                    .filter(|it| it.action == action)
                    .count()
            });
        let rest = match unconfirmed {
            0 => format!("{} unchanged", report.unchanged),
            _ => format!("{unconfirmed} unconfirmed, {} unchanged", report.unchanged),
        };
        let place = report
            .scope
            .as_ref()
            .map(|it| format!(" in account {}, region {}", it.account, it.region));
        let place = printable::line(&place.unwrap_or_default()).into_owned();
        let mut text = report.changes.iter().map(describe).collect::<String>();
        text += &match self.dry_run {
            true => format!("Dry run{place}: {created} to create, {updated} to update, {rest}.\n"),
            false => format!("Applied{place}: {created} created, {updated} updated, {rest}.\n"),
        };
        text += match (unconfirmed, self.dry_run) {
            (0, _) => "",
            (_, true) => {
                "Applying this file sends the confirmation request of each unconfirmed subscription again.\n"
            }
            (_, false) => {
                "The confirmation request of each unconfirmed subscription was sent again. If you have changed its settings, apply the file again after it is confirmed.\n"
            }
        };
        if self.dry_run && !self.yes && report.changes.iter().any(Change::shortens_retention) {
            text += "A shorter retention period deletes older messages, so applying this file requires --yes.\n";
        }
        text
    }
}

/// Returns the changes to resources, and the names of the unconfirmed subscriptions. The JSON lists
/// them separately, because programs expect every change to be `create` or `update`.
fn separate(changes: &[Change]) -> (Vec<&Change>, Vec<&str>) {
    let (unconfirmed, changes): (Vec<_>, _) =
        changes.iter().partition(|it| it.action == Action::Confirm);
    (
        changes,
        unconfirmed.into_iter().map(|it| it.name.as_str()).collect(),
    )
}

fn describe(change: &Change) -> String {
    let (sign, note) = match change.action {
        Action::Create => ('+', ""),
        Action::Update => ('~', ""),
        Action::Confirm => ('!', " is not confirmed and receives no messages"),
    };
    let show = |value: &Value| {
        if crate::model::is_empty(value) {
            "(none)".to_owned()
        } else {
            value.to_string()
        }
    };
    let mut text = format!(
        "{sign} {} {}{note}\n",
        change.kind,
        printable::line(&change.name)
    );
    for it in &change.differences {
        text += &match change.action {
            Action::Create => format!("    {} = {}\n", it.setting, show(&it.to)),
            Action::Update | Action::Confirm => format!(
                "    {}: {} => {}\n",
                it.setting,
                show(&it.from),
                show(&it.to)
            ),
        };
    }
    text
}
