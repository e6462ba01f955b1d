//! The internal subcommands with which `squorum chaos` starts its child processes. They have their own
//! parser, which keeps them out of the help, the suggestions and the shell completions.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use squorum_chaos::{NodeArguments, SupervisorArguments};

use crate::configuration::ServeArguments;
use crate::{serve, umask};

#[derive(Debug, Parser)]
pub(crate) enum ChaosChild {
    ChaosNode {
        #[command(flatten)]
        node: NodeArguments,
        #[command(flatten)]
        settings: Box<ServeArguments>,
    },
    ChaosSupervisor(SupervisorArguments),
}

impl ChaosChild {
    /// Returns `None` unless the command line names one of these subcommands.
    pub(crate) fn recognize(words: &[OsString]) -> Option<ChaosChild> {
        ChaosChild::has_subcommand(words.get(1)?.to_str()?).then(|| ChaosChild::parse_from(words))
    }

    pub(crate) fn run(self) -> anyhow::Result<ExitCode> {
        match self {
            ChaosChild::ChaosNode { node, settings } => {
                umask::restrict();
                let dialer = node.attach()?;
                serve::run(settings.resolve()?, dialer, &[]).map(|()| ExitCode::SUCCESS)
            }
            ChaosChild::ChaosSupervisor(supervisor) => Ok(supervisor.run()),
        }
    }
}
