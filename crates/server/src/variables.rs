//! Handles empty and unknown environment variables.
//!
//! Compose files and shell scripts often pass `NAME=` for a variable that is not set, so an empty
//! variable is treated as unset. A misspelled setting stops the node, because it may be one that
//! the operator relies on for security. Any other unknown `SQUORUM_*` variable is reported.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;

use clap::Command;
use clap::builder::Resettable;
use squorum_client::connection::ADMIN_VARIABLE;
use strsim::osa_distance;

const PREFIX: &str = "SQUORUM_";
/// The variable that sets the log filter. It has no corresponding flag.
const LOG: &str = "SQUORUM_LOG";

/// Maximum number of edits by which a misspelling differs from the name of a setting.
const EDITS_MAX: usize = 2;
/// Minimum length of a name for a mistake in its prefix to count. Shorter names are too likely to
/// belong to another program.
const DISTINCTIVE_LENGTH: usize = 16;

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

/// Returns the names of the `SQUORUM_*` variables that are set but not recognized. Fails if a variable
/// looks like a misspelled setting.
pub(crate) fn unknown(command: &Command) -> anyhow::Result<Vec<String>> {
    let given = env::vars_os().filter(|(_, value)| !value.is_empty());
    unknown_among(command, given.map(|(name, _)| name))
}

fn unknown_among(
    command: &Command,
    given: impl Iterator<Item = OsString>,
) -> anyhow::Result<Vec<String>> {
    let mut known = BTreeSet::from([LOG.into(), ADMIN_VARIABLE.into()]);
    collect(command, &mut known);
    let arguments = command.find_subcommand("serve").map(Command::get_arguments);
    let settings = arguments.into_iter().flatten();
    let settings = Vec::from_iter(settings.filter_map(|it| it.get_env()?.to_str()));
    let mut unknown = BTreeSet::new();
    for name in given.filter(|name| !known.contains(name)) {
        let name = name.to_string_lossy().into_owned();
        if is_service_discovery_variable(&name) {
            continue;
        }
        if let Some(setting) = intended(&name, &settings) {
            anyhow::bail!(
                "unknown environment variable {}; rename it to {setting}, or remove it",
                name.escape_debug()
            );
        }
        unknown.extend(name.starts_with(PREFIX).then_some(name));
    }
    Ok(unknown.into_iter().collect())
}

/// Returns the setting that `name` misspells or abbreviates, whatever its case and its suffix.
fn intended<'a>(name: &str, settings: &[&'a str]) -> Option<&'a str> {
    let name = name.to_ascii_uppercase();
    if !name.starts_with(PREFIX) && name.len() < DISTINCTIVE_LENGTH {
        return None;
    }
    let stem = without_suffix(&name);
    let has_several_words = stem.matches('_').count() > 1;
    let edits = |setting: &str| match has_several_words && setting.starts_with(stem) {
        true => 0,
        false => osa_distance(&name, setting).min(osa_distance(stem, without_suffix(setting))),
    };
    let nearest = settings.iter().copied().min_by_key(|it| edits(it));
    // Two edits would turn a name of four letters, such as ZONE, into too many other words.
    nearest.filter(|it| edits(it) <= EDITS_MAX.min((it.len() - PREFIX.len() - 1) / 2))
}

fn without_suffix(name: &str) -> &str {
    let mut suffixes = ["_FILE", "_DIRECTORY", "_PATH"].into_iter();
    (suffixes.find_map(|it| name.strip_suffix(it))).unwrap_or(name)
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
    fn unknown_variables_are_listed() {
        let given = [
            "SQUORUM_LONG",
            "QUORUM_NAME",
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
        assert_eq!(
            unknown.ok(),
            Some(vec!["SQUORUM_ADDRESS".into(), "SQUORUM_LONG".into()])
        );
    }

    #[test]
    fn every_single_edit_of_a_security_setting_is_an_error() {
        let command = Cli::command();
        for setting in ["SQUORUM_ROOT_CREDENTIALS_FILE", "SQUORUM_REQUIRE_TLS"] {
            let mut mistakes = vec![setting.to_lowercase(), setting.replace("_FILE", "") + "X"];
            mistakes.extend([setting[..17].to_owned(), format!("{}_PATH", &setting[..17])]);
            for at in 0..setting.len() {
                let (before, after) = setting.split_at(at);
                mistakes.push(format!("{before}{}", &after[1..]));
                mistakes.push(format!("{before}X{after}"));
                mistakes.push(format!("{before}X{}", &after[1..]));
            }
            for mistake in mistakes {
                let result = unknown_among(&command, [OsString::from(&mistake)].into_iter());
                let error = result.err().map(|it| it.to_string()).unwrap_or_default();
                assert!(
                    error.contains(&format!("to {setting},")),
                    "{mistake}: {error}"
                );
            }
        }
    }
}
