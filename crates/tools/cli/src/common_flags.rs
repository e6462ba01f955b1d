//! Makes the flags that the commands share behave alike everywhere.
//!
//! They cannot be global options of the root command, because `serve` would then inherit them.

use std::ffi::OsString;

use clap::{Arg, ArgAction, Command};

/// The connection flags, each of which takes one value.
const FLAGS: [&str; 5] = [
    "--admin",
    "--ca",
    "--data-dir",
    "--endpoint-url",
    "--profile",
];

/// The commands that run or describe a node, whose `--data-dir` has another meaning.
const NODE_COMMANDS: [&str; 2] = ["serve", "config"];

/// Allows connection flags to precede the subcommand, as in `squorum --admin URL status`, by moving
/// them behind it. The first argument must be the name of the binary.
pub fn move_connection_flags(
    root: &Command,
    arguments: impl IntoIterator<Item = OsString>,
) -> Vec<OsString> {
    let mut arguments = Vec::from_iter(arguments);
    let (mut command, mut start, mut index) = (Some(root), 1, 1);
    while let Some(parent) = command.filter(|it| it.has_subcommands() && !has_flag(it, "admin"))
        && let Some(word) = arguments
            .get(index)
            .map(|it| it.to_string_lossy().into_owned())
    {
        match word.split_once('=') {
            Some((flag, _)) if FLAGS.contains(&flag) => index += 1,
            None if FLAGS.contains(&word.as_str()) => index += 2,
            _ if NODE_COMMANDS.contains(&word.as_str()) => break,
            // An unknown subcommand is moved too, so that clap reports it rather than the flag.
            _ => {
                arguments[start..=index].rotate_right(1);
                (command, start, index) = (parent.find_subcommand(&word), start + 1, index + 1);
            }
        }
    }
    arguments
}

/// Lets the commands that never ask for confirmation accept `--yes`, so that a script need not know
/// which ones ask.
pub fn accept_yes(command: Command) -> Command {
    if NODE_COMMANDS.contains(&command.get_name()) || has_flag(&command, "yes") {
        return command;
    }
    if command.is_subcommand_required_set() {
        return command.mut_subcommands(accept_yes);
    }
    let yes = Arg::new("ignored_yes").short('y').long("yes");
    (command.arg(yes.action(ArgAction::SetTrue).hide(true))).mut_subcommands(accept_yes)
}

fn has_flag(command: &Command, name: &str) -> bool {
    command
        .get_arguments()
        .any(|it| it.get_long() == Some(name))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use clap::error::ErrorKind;
    use clap::{ArgMatches, FromArgMatches, Subcommand};

    use super::*;
    use crate::Command;

    fn root() -> clap::Command {
        let serve = clap::Command::new("serve").arg(clap::Arg::new("dir").long("data-dir"));
        Command::augment_subcommands(clap::Command::new("squorum")).subcommand(serve)
    }

    fn parse(line: &str) -> Result<ArgMatches, clap::Error> {
        let words = std::iter::once("squorum").chain(line.split_whitespace());
        root().try_get_matches_from(move_connection_flags(&root(), words.map(OsString::from)))
    }

    /// Checks that the given flags are parsed correctly wherever they appear in the command.
    fn assert_any_position(command: &str, flags: &str, value: &str) {
        let words = Vec::from_iter(command.split(' '));
        for position in 0..=words.len() {
            let (before, after) = words.split_at(position);
            let line = format!("{} {flags} {}", before.join(" "), after.join(" "));
            let matches = parse(&line).unwrap_or_else(|error| panic!("{line}: {error}"));
            let parsed = format!("{:?}", Command::from_arg_matches(&matches).unwrap());
            assert!(parsed.contains(value), "{line}: {parsed}");
        }
    }

    #[test]
    fn connection_flags_are_accepted_in_any_position() {
        for command in [
            "status",
            "health",
            "node drain node3",
            "upgrade finish",
            "queue list",
            "queue show jobs",
            "queue peek jobs",
            "queue send jobs hello",
            "message release jobs --all",
            "top",
            "topic list",
            "topic show events",
            "secure --check",
            "user list",
            "keys",
            "keys rotate session",
            "policy explain --anonymous --action=ListQueues",
        ] {
            assert_any_position(command, "--admin http://127.0.0.9:1", "127.0.0.9");
            assert_any_position(command, "--ca=my-ca --admin=https://127.0.0.9", "my-ca");
        }
        assert_any_position("secure --check", "--data-dir my-data", "my-data");
        assert_any_position(
            "user add ana",
            "--endpoint-url http://127.0.0.9",
            "127.0.0.9",
        );
        assert_any_position("user list", "--ca my-ca", "my-ca");
    }

    #[test]
    fn other_commands_do_not_gain_connection_flags() {
        assert!(parse("serve --data-dir data").is_ok());
        for line in [
            "--data-dir data serve",
            "--admin http://127.0.0.9 serve",
            "--admin",
        ] {
            assert_eq!(
                parse(line).unwrap_err().kind(),
                ErrorKind::UnknownArgument,
                "{line}"
            );
        }
        let typo = parse("--admin http://127.0.0.9 stauts").unwrap_err();
        assert_eq!(typo.kind(), ErrorKind::InvalidSubcommand);
    }

    #[test]
    fn every_command_with_an_output_flag_accepts_every_format() {
        for command in [
            "status",
            "queue list",
            "topic list",
            "keys",
            "secure",
            "user list",
        ] {
            for format in ["text", "json"] {
                assert!(
                    parse(&format!("{command} -o {format}")).is_ok(),
                    "{command} {format}"
                );
            }
        }
    }
}
