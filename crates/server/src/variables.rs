//! Handles empty and unknown environment variables.
//!
//! Compose files and shell scripts often pass `NAME=` for a variable that is not set, so an empty
//! variable is treated as unset. An unknown `SQUORUM_*` variable is probably a typo and is
//! reported.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;

use clap::Command;
use clap::builder::Resettable;
use squorum_client::connection::ADMIN_VARIABLE;

const PREFIX: &str = "SQUORUM_";
/// The variable that sets the log filter. It has no corresponding flag.
const LOG: &str = "SQUORUM_LOG";

/// Makes `command` and its subcommands ignore environment variables that are empty.
pub(crate) fn without_empty(command: Command) -> Command {
    let command = command.mut_args(|argument| {
        let value = argument.get_env().and_then(env::var_os);
        match value.is_some_and(|value| value.is_empty()) {
            true => argument.env(Resettable::Reset),
            false => argument,
        }
    });
    command.mut_subcommands(without_empty)
}

/// Returns the names of any `SQUORUM_*` environment variables that are set but not recognized.
pub(crate) fn unknown(command: &Command) -> Vec<String> {
    unknown_among(command, env::vars_os().map(|(name, _)| name))
}

fn unknown_among(command: &Command, given: impl Iterator<Item = OsString>) -> Vec<String> {
    let mut known = BTreeSet::from([LOG.into(), ADMIN_VARIABLE.into()]);
    collect(command, &mut known);
    let given = given.filter(|name| !known.contains(name));
    let mut unknown: Vec<_> = given
        .filter_map(|name| name.into_string().ok())
        .filter(|name| name.starts_with(PREFIX) && !is_service_discovery_variable(name))
        .collect();
    unknown.sort();
    unknown
}

fn collect(command: &Command, known: &mut BTreeSet<OsString>) {
    let arguments = command.get_arguments();
    known.extend(arguments.filter_map(|argument| Some(argument.get_env()?.to_owned())));
    for subcommand in command.get_subcommands() {
        collect(subcommand, known);
    }
}

/// Returns `true` if `name` looks like a Kubernetes service discovery variable.
///
/// For a service called `squorum`, Kubernetes sets `SQUORUM_SERVICE_HOST`, `SQUORUM_PORT_9324_TCP`
/// and similar variables in every container.
fn is_service_discovery_variable(name: &str) -> bool {
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.ends_with("_PORT")
        || name.contains("_PORT_")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::Cli;

    #[test]
    fn mistyped_variables_are_found() {
        let given = [
            "SQUORUM_SEED",
            "SQUORUM_SEEDS",
            "SQUORUM_LOG",
            "SQUORUM_ADMIN",
            "SQUORUM_SERVICE_HOST",
            "SQUORUM_SERVICE_PORT_SQS",
            "SQUORUM_PORT",
            "SQUORUM_PORT_9324_TCP_ADDR",
            "SQUORUM_PEERS_SERVICE_HOST",
            "SQUORUM_ADDRESS",
            "PATH",
        ];
        let unknown = unknown_among(&Cli::command(), given.into_iter().map(OsString::from));
        assert_eq!(unknown, ["SQUORUM_ADDRESS", "SQUORUM_SEED"]);
    }
}
