//! `squorum schedule`: manages schedules and explains what happened to their runs.

mod control;
mod create;
mod inspect;
mod timing;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_client::RequestError;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{OutputArguments, print_result};
use squorum_client::reference::{Kind, Reference};
use squorum_schedules::{DEFAULT_GROUP, GroupArn, ScheduleArn};
use squorum_types::AccountId;

use crate::connection::Connection;
use crate::quorum;
use crate::reference::ScopeArguments;
use crate::resource::{Resource, defaults};

#[derive(Debug, Args)]
pub struct ScheduleArguments {
    #[command(flatten)]
    connection: Connection,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: ScheduleCommand,
}

#[derive(Debug, Subcommand)]
enum ScheduleCommand {
    /// List schedules with their next run and last outcome
    List(inspect::ListArguments),
    /// Show a schedule's definition, its next runs and the outcome of its last run
    Show(NameArguments),
    /// Create a schedule that sends a message once or repeatedly
    ///
    /// The command fails if the schedule already exists. To change a recurring schedule, declare it
    /// in a resources file and run `squorum apply`.
    Create(Box<create::CreateArguments>),
    /// Send a schedule's message now, as its role and in addition to its scheduled runs
    Run(NameArguments),
    /// Stop the runs of a schedule until it is enabled again
    ///
    /// Without --yes, the command asks first if it would cancel a run that is due.
    Disable(ConfirmedArguments),
    /// Resume the runs of a schedule, after checking its target and its role
    Enable(NameArguments),
    /// Delete a schedule
    ///
    /// No further run starts after the command has succeeded. Without --yes, the command asks for
    /// the name of the schedule, unless the schedule has completed.
    Delete(ConfirmedArguments),
}

#[derive(Debug, Args)]
struct NameArguments {
    /// Name or ARN of the schedule, or GROUP/NAME
    schedule: String,

    /// Schedule group, unless the name includes it [default: default]
    #[arg(long, value_name = "NAME")]
    group: Option<String>,

    #[command(flatten)]
    scope: ScopeArguments,
}

#[derive(Debug, Args)]
struct ConfirmedArguments {
    #[command(flatten)]
    name: NameArguments,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

pub(crate) fn run(arguments: &ScheduleArguments) -> ExitCode {
    print_result(execute(arguments).map_err(|error| quorum::explain(&arguments.connection, error)))
}

fn execute(arguments: &ScheduleArguments) -> Result<String, RequestError> {
    let (connection, output) = (&arguments.connection, arguments.format.output);
    match &arguments.command {
        ScheduleCommand::List(arguments) => inspect::list(connection.admin()?, arguments, output),
        ScheduleCommand::Show(arguments) => inspect::show(connection.admin()?, arguments, output),
        ScheduleCommand::Create(arguments) => create::run(connection, arguments, output),
        ScheduleCommand::Run(arguments) => control::run(connection, arguments, output),
        ScheduleCommand::Disable(it) => {
            control::switch(connection, &it.name, Some(&it.confirm), output)
        }
        ScheduleCommand::Enable(arguments) => control::switch(connection, arguments, None, output),
        ScheduleCommand::Delete(arguments) => control::delete(connection, arguments, output),
    }
}

impl NameArguments {
    /// Returns the schedule's ARN, and the resource under which commands display it.
    fn resolve(&self, own_account: AccountId) -> Result<(ScheduleArn, Resource), RequestError> {
        let reference = Reference::parse_pattern(Kind::Schedule, &self.schedule);
        let reference = self.scope.add_to(reference.map_err(RequestError::other)?)?;
        let (group, name) = match (reference.name.split_once('/'), self.group.as_deref()) {
            (Some((named, _)), Some(flag)) if named != flag => {
                return Err(RequestError::Other(format!(
                    "--group is {flag:?}, but the name specifies the group {named:?}; remove --group"
                )));
            }
            (Some(parts), _) => parts,
            (None, flag) => (flag.unwrap_or(DEFAULT_GROUP), reference.name.as_str()),
        };
        let resource = Resource {
            kind: Kind::Schedule,
            account: reference.account.unwrap_or(own_account),
            region: reference.region.unwrap_or_else(defaults::region),
            name: short_name(group, name),
        };
        let group = GroupArn::new(resource.region.clone(), resource.account.clone(), group);
        match group.and_then(|it| it.schedule(name)) {
            Some(arn) => Ok((arn, resource)),
            None => Err(RequestError::Other(format!(
                "{:?} is not a valid schedule name; the names of a schedule and of its group have \
                 1 to 64 letters, digits, hyphens, underscores and periods",
                resource.name
            ))),
        }
    }
}

/// Returns `GROUP/NAME`, or only the name of a schedule in the default group.
fn short_name(group: &str, name: &str) -> String {
    match group {
        DEFAULT_GROUP => name.to_owned(),
        _ => format!("{group}/{name}"),
    }
}

/// Returns the path and the query of an admin API route. `suffix` follows the schedule's name.
fn admin_path(arn: &ScheduleArn, suffix: &str) -> String {
    let (group, name) = (arn.group.name(), arn.name());
    let (account, region) = (&arn.group.account, &arn.group.region);
    format!("/schedules/{group}/{name}{suffix}?account={account}&region={region}")
}
