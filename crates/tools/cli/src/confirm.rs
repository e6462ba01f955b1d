//! Asks the user to confirm an action that cannot be undone or that reduces redundancy.

use std::io::{self, BufRead, IsTerminal, Read};

use clap::{Arg, ArgAction, Args};
use squorum_client::RequestError;
use squorum_client::output::{complain, prompt};

use crate::resource::Resource;

const ANSWER_BYTES_MAX: u64 = 1024;

#[derive(Debug, Args)]
pub(crate) struct ConfirmArguments {
    /// Do not ask for confirmation
    #[arg(short, long)]
    pub(crate) yes: bool,
}

impl ConfirmArguments {
    /// Succeeds if --yes is set or the user types the name of `resource`. `effect` returns the
    /// words that follow "This will".
    pub(crate) fn ask(
        &self,
        resource: &Resource,
        effect: impl FnOnce() -> Result<String, RequestError>,
    ) -> Result<(), RequestError> {
        if self.yes {
            return Ok(());
        }
        let effect = effect()?;
        match is_typed(&resource.name, &effect, " It cannot be undone.")? {
            true => Ok(()),
            false => Err(RequestError::other(
                "the name does not match, so nothing was changed",
            )),
        }
    }

    /// Succeeds if --yes is set or the user types "yes". `effect` follows "This will".
    pub(crate) fn ask_yes(&self, effect: &str) -> Result<(), RequestError> {
        match self.yes || is_typed("yes", effect, "")? {
            true => Ok(()),
            false => Err(RequestError::other("not confirmed, so nothing was changed")),
        }
    }
}

fn is_typed(expected: &str, effect: &str, warning: &str) -> Result<bool, RequestError> {
    if !io::stdin().is_terminal() {
        return Err(RequestError::Other(format!(
            "this would {effect}; add --yes to confirm, because standard input is not a terminal"
        )));
    }
    complain(format!("This will {effect}.{warning}"));
    prompt(&format!("Type {expected} to confirm: "));
    let mut answer = String::new();
    let read = io::stdin()
        .lock()
        .take(ANSWER_BYTES_MAX)
        .read_line(&mut answer);
    Ok(read.is_ok() && answer.trim() == expected)
}

/// Lets the commands that never ask for confirmation accept `--yes`, so that a script need not know
/// which ones ask.
pub fn accept_yes(root: clap::Command) -> clap::Command {
    const GROUPS: [&str; 9] = [
        "backup", "cluster", "keys", "message", "node", "queue", "schedule", "topic", "user",
    ];
    let accept = |command: clap::Command| {
        let is_yes = |argument: &Arg| argument.get_long() == Some("yes");
        if command.get_arguments().any(is_yes) {
            return command;
        }
        let yes = Arg::new("ignored_yes").short('y').long("yes");
        command.arg(yes.action(ArgAction::SetTrue).hide(true))
    };
    root.mut_subcommands(|group| match GROUPS.contains(&group.get_name()) {
        true => group.mut_subcommands(accept),
        false => group,
    })
}
