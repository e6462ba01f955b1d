//! Starts the children of `squorum chaos`, and supervises the user's commands.
//!
//! No child may outlive the command, even if it receives SIGKILL. A node asks the kernel for a
//! parent-death signal, which also ends a paused process. That signal does not reach grandchildren,
//! so the user's commands run under a supervisor that watches a pipe from the parent instead.

mod supervised;
mod supervisor;

use std::{env, io};

use tokio::process::Command;

pub(crate) use self::supervised::Supervised;
pub use self::supervisor::SupervisorArguments;

/// Returns a command that runs a subcommand of this binary.
pub(crate) fn command(subcommand: &str) -> io::Result<Command> {
    let mut command = Command::new(env::current_exe()?);
    command.arg(subcommand);
    Ok(command)
}

/// Keeps the child from inheriting the variables whose names start with one of `prefixes`.
pub(crate) fn remove_variables(command: &mut Command, prefixes: &[&str]) {
    for (name, _) in env::vars_os() {
        if prefixes
            .iter()
            .any(|prefix| name.as_encoded_bytes().starts_with(prefix.as_bytes()))
        {
            command.env_remove(name);
        }
    }
}
