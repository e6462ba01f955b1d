//! `squorum backup prune`.

use std::time::{SystemTime, UNIX_EPOCH};

use clap::{Args, value_parser};
use indicatif::HumanBytes;
use serde::{Deserialize, Serialize};
use squorum_types::Timestamp;

use super::interrupt::Interrupt;
use super::progress::Bar;
use super::s3::S3Arguments;
use super::summary::count;
use super::{Failure, Report, existing_backups};
use crate::{BackupId, Location, Retention};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;

#[derive(Debug, Args)]
pub(super) struct PruneArguments {
    /// A directory, or s3://BUCKET/PREFIX
    target: Location,

    /// Keep this many of each cluster's newest backups
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    keep: Option<u32>,

    /// Keep the backups of this many days
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..))]
    keep_days: Option<u32>,

    /// Show what would be deleted, without deleting anything
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct PruneReport {
    is_dry_run: bool,
    kept: Vec<String>,
    deleted: Vec<String>,
    deleted_chunks: usize,
    freed_bytes: u64,
    retained: Vec<String>,
    retained_chunks: usize,
    retention_reason: Option<String>,
    is_versioned: bool,
}

pub(super) fn run(arguments: &PruneArguments, s3: &S3Arguments) -> Result<PruneReport, Failure> {
    Interrupt::listen("the backups to keep are intact; run it again to delete the rest")?;
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64;
    let since = |days: u32| Timestamp(now_ms.saturating_sub(u64::from(days) * DAY_MS));
    let retention = Retention {
        last: arguments.keep.map(|it| it as usize),
        since: arguments.keep_days.map(since),
    };
    let (repository, bar) = (
        s3.open(&arguments.target)?,
        Bar::of_items("Deleting", "chunks"),
    );
    if arguments.keep.is_some() || arguments.keep_days.is_some() {
        // An empty target is probably a mistyped one.
        existing_backups(&repository, None)?;
    }
    let pruned = crate::prune(&repository, retention, arguments.dry_run, &bar)?;
    let names = |ids: &[BackupId]| ids.iter().map(ToString::to_string).collect();
    Ok(PruneReport {
        is_dry_run: arguments.dry_run,
        kept: names(&pruned.kept),
        deleted: names(&pruned.deleted),
        deleted_chunks: pruned.deleted_chunks,
        freed_bytes: pruned.freed_bytes,
        retained: names(&pruned.retained),
        retained_chunks: pruned.retained_chunks,
        retention_reason: pruned.retention_reason,
        is_versioned: pruned.is_versioned,
    })
}

impl Report for PruneReport {
    fn text(&self) -> String {
        let (delete, keep) = match self.is_dry_run {
            true => ("Would delete", "Would keep"),
            false => ("Deleted", "Kept"),
        };
        let lines = self
            .deleted
            .iter()
            .map(|id| format!("{delete} backup {id}.\n"));
        format!(
            "{}{delete} {} ({}). {keep} {}.{}",
            lines.collect::<String>(),
            count(self.deleted_chunks as u64, "unused chunk"),
            HumanBytes(self.freed_bytes),
            count((self.kept.len() + self.retained.len()) as u64, "backup"),
            self.retention(),
        )
    }
}

impl PruneReport {
    /// Explains what the target keeps although it is no longer needed.
    fn retention(&self) -> String {
        let backups = self.retained.iter();
        let mut text = String::from_iter(
            backups.map(|id| format!("\nKept the expired backup {id} and its chunks.")),
        );
        if let Some(reason) = &self.retention_reason {
            text += &format!(
                "\nThe target refused to delete {} and {}, because their retention period has not \
                 ended ({reason}). A later run will delete them.",
                count(self.retained.len() as u64, "backup"),
                count(self.retained_chunks as u64, "unused chunk"),
            );
        }
        if self.is_versioned {
            text += "\nThe bucket is versioned, so it keeps the deleted data as old versions. The \
                     space is freed when any Object Lock retention has ended and a lifecycle rule \
                     removes those versions.";
        }
        text
    }
}
