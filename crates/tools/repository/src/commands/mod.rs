//! `squorum backup`: creates, checks and restores backups.

mod catalog;
mod cluster;
mod create;
mod interrupt;
mod keep_alive;
mod list;
mod progress;
mod prune;
mod restore;
mod s3;
mod salvage;
mod summary;
mod target;
mod verify;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_client::output::{
    Output, OutputArguments, json_pretty, print_result, render, report_error,
};

pub use self::salvage::{Salvage, SalvageRequest, Salvaged, SalvagedGroup};
use crate::{BackupId, Repository};

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[derive(Debug, Args)]
pub struct BackupArguments {
    #[command(flatten)]
    format: OutputArguments,

    #[command(flatten)]
    s3: s3::S3Arguments,

    #[command(subcommand)]
    command: BackupCommand,
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    /// Back up a running cluster
    ///
    /// The backup represents one moment of the whole cluster. Data that the target already has is
    /// checked instead of being written again, and each backup can be restored by itself.
    Create(create::CreateArguments),
    /// List the backups in a directory or bucket
    List(list::ListArguments),
    /// Check that a backup is complete and undamaged
    Verify(verify::VerifyArguments),
    /// Delete old backups and the data that only they use
    ///
    /// A backup is kept if either rule selects it, and the newest backup of each cluster is always
    /// kept. Without a rule, only the leftovers of interrupted backups are deleted.
    Prune(prune::PruneArguments),
    /// Restore a backup into a running cluster in which no client has sent a message
    ///
    /// Every chunk is checked before the cluster is changed.
    /// The backup replaces the cluster's queues, topics, users and keys, so the command asks for
    /// confirmation if there are any. Clients receive HTTP 503 until the restore has finished.
    /// If it is interrupted, run the same command again.
    Restore(restore::RestoreArguments),
    /// Write a backup from the data directories of stopped nodes
    ///
    /// Use this when a majority of the nodes has been lost for good. The data directories are not
    /// changed. Restore the resulting backup into a new cluster.
    Salvage(salvage::SalvageArguments),
}

/// The result of a command.
trait Report: Serialize + DeserializeOwned {
    fn text(&self) -> String;

    /// Returns a reason for the command to fail even though it has a result to print.
    fn failure(&self) -> Option<String> {
        None
    }
}

impl BackupArguments {
    /// Runs the command and returns the exit code. `salvage` reads data directories, whose layout
    /// this crate does not know.
    pub fn run(&self, salvage: Salvage) -> ExitCode {
        let s3 = &self.s3;
        match &self.command {
            BackupCommand::Create(arguments) => self.print(create::run(arguments, s3)),
            BackupCommand::List(arguments) => self.print(list::run(arguments, s3)),
            BackupCommand::Verify(arguments) => self.print(verify::run(arguments, s3)),
            BackupCommand::Prune(arguments) => self.print(prune::run(arguments, s3)),
            BackupCommand::Restore(arguments) => self.print(restore::run(arguments, s3)),
            BackupCommand::Salvage(arguments) => self.print(salvage::run(arguments, s3, salvage)),
        }
    }

    fn print<R: Report>(&self, result: Result<R, Failure>) -> ExitCode {
        let failure = result.as_ref().ok().and_then(Report::failure);
        let code = print_result(result.and_then(|report| match self.format.output {
            Output::Text => Ok(render(&report, Report::text)),
            Output::Json => Ok(json_pretty(&report)?),
        }));
        match failure {
            Some(failure) => {
                report_error(failure);
                ExitCode::FAILURE
            }
            None => code,
        }
    }
}

/// Returns the IDs of a repository's backups, oldest first. Fails if there are none, or if `wanted` is
/// not among them.
fn existing_backups(
    repository: &Repository,
    wanted: Option<&BackupId>,
) -> Result<Vec<BackupId>, Failure> {
    let (ids, location) = (repository.backups()?, repository.location());
    match wanted {
        _ if ids.is_empty() => Err(format!("{location} contains no backups").into()),
        Some(id) if !ids.contains(id) => Err(format!(
            "{location} has no backup {id}; `squorum backup list` shows the IDs"
        )
        .into()),
        _ => Ok(ids),
    }
}
