//! `squorum backup salvage`.

use std::path::PathBuf;

use clap::Args;
use serde::{Deserialize, Serialize};
use squorum_backup::repair::Effects;
use squorum_client::table;

use super::interrupt::{Interrupt, NO_BACKUP};
use super::progress::Bar;
use super::s3::S3Arguments;
use super::summary::{Summary, count};
use super::{Failure, Report, target};
use crate::{CreateOptions, Location, Progress, Source};

/// Reads data directories. Progress is measured in Raft groups.
pub type Salvage = fn(&SalvageRequest, &dyn Progress) -> Result<Salvaged, String>;

#[derive(Debug)]
pub struct SalvageRequest {
    pub directories: Vec<PathBuf>,
    /// The directory for temporary files.
    pub scratch: PathBuf,
    pub skips_damaged_logs: bool,
    pub skips_damaged_shards: bool,
}

/// The combined state of the surviving nodes.
pub struct Salvaged {
    pub source: Box<dyn Source>,
    pub groups: Vec<SalvagedGroup>,
    pub members: usize,
    /// The names of the shards that none of the survivors has. They are empty in the backup.
    pub missing_shards: Vec<String>,
    /// Whether every possible majority of each group includes one of the survivors.
    pub has_every_write: bool,
    /// The data directories that were read without their logs.
    pub skipped_logs: Vec<String>,
    pub effects: Effects,
}

impl std::fmt::Debug for Salvaged {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Salvaged")
            .field("groups", &self.groups)
            .finish_non_exhaustive()
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub struct SalvagedGroup {
    pub name: String,
    /// The data directory that had the group's most recent log.
    pub directory: String,
    pub term: u64,
    pub index: u64,
}

#[derive(Debug, Args)]
pub(super) struct SalvageArguments {
    /// The data directories of all surviving nodes
    #[arg(required = true, value_name = "DATA_DIR")]
    directories: Vec<PathBuf>,

    /// Target of the backup: a directory, or s3://BUCKET/PREFIX
    #[arg(long, value_name = "TARGET")]
    to: Location,

    /// Directory for a temporary copy of each node's write-ahead log [default: TMPDIR, or /tmp]
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,

    /// If a node's write-ahead log is damaged or missing, use its data as of its last checkpoint
    #[arg(long)]
    skip_damaged_logs: bool,

    /// Leave out the shards of which no directory has an intact replica. Their messages are lost
    #[arg(long)]
    skip_damaged_shards: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SalvageReport {
    backup: Summary,
    groups: Vec<SalvagedGroup>,
    survivors: usize,
    members: usize,
    /// Whether writes that only the lost nodes had may be missing.
    may_lack_writes: bool,
    skipped_logs: Vec<String>,
    /// The shards that none of the survivors has.
    missing_shards: Vec<String>,
    /// The queues that had a partition in a missing shard.
    incomplete_queues: Vec<String>,
    lost_transfers: u64,
    duplicated_transfers: u64,
    renamed_queues: Vec<String>,
}

pub(super) fn run(
    arguments: &SalvageArguments,
    s3: &S3Arguments,
    salvage: Salvage,
) -> Result<SalvageReport, Failure> {
    let request = SalvageRequest {
        directories: arguments.directories.clone(),
        scratch: arguments.scratch.clone().unwrap_or_else(std::env::temp_dir),
        skips_damaged_logs: arguments.skip_damaged_logs,
        skips_damaged_shards: arguments.skip_damaged_shards,
    };
    let interrupt = Interrupt::listen(NO_BACKUP)?.defer()?;
    let mut salvaged = salvage(&request, &Bar::of_items("Reading", "groups"))?;
    if target::is_new(&arguments.to, s3)? {
        target::warn_of_new(&arguments.to);
    }
    let (repository, bar) = (
        s3.create(&arguments.to)?,
        Bar::of_items("Backing up", "messages"),
    );
    // Do not rely on existing chunks, because this may be the only chance to read the data.
    let options = CreateOptions {
        is_full: true,
        capture: None,
    };
    let mut source = interrupt.guard(&mut *salvaged.source);
    let created = crate::create(&repository, &mut source, options, &bar)?;
    let effects = salvaged.effects;
    Ok(SalvageReport {
        backup: Summary::new(&created.id, &created.manifest),
        groups: salvaged.groups,
        survivors: arguments.directories.len(),
        members: salvaged.members,
        may_lack_writes: !salvaged.has_every_write,
        skipped_logs: salvaged.skipped_logs,
        missing_shards: salvaged.missing_shards,
        incomplete_queues: effects
            .incomplete_queues
            .iter()
            .map(ToString::to_string)
            .collect(),
        lost_transfers: effects.lost_transfers,
        duplicated_transfers: effects.duplicated_transfers,
        renamed_queues: effects
            .adopted_queues
            .iter()
            .map(ToString::to_string)
            .collect(),
    })
}

impl Report for SalvageReport {
    fn text(&self) -> String {
        let mut groups = table::plain(&["GROUP", "TERM", "INDEX", "TAKEN FROM"]);
        for group in &self.groups {
            let (term, index) = (group.term.to_string(), group.index.to_string());
            groups.add_row([&group.name, &term, &index, &group.directory]);
        }
        format!(
            "Created backup {} with {}.\n{}\n{}\n{}\n{}\n\nStart a new cluster and run `squorum backup restore`.",
            self.backup.id,
            self.backup.contents(),
            self.backup.encryption_advice(),
            self.backup.damage_warning(),
            table::text(&groups),
            self.losses().join("\n"),
        )
    }
}

impl SalvageReport {
    fn losses(&self) -> Vec<String> {
        let (survivors, members) = (self.survivors, self.members);
        let mut lines = vec![match self.may_lack_writes {
            true if survivors >= members => format!(
                "The data comes from all members, whose last write was at {}.",
                self.backup.taken_at
            ),
            true => format!(
                "The data comes from {survivors} of {members} members, whose last write was at {}. \
                 Writes that only the other members had are missing. Messages that were sent around \
                 or after that time may be lost, and deleted ones may return.",
                self.backup.taken_at
            ),
            false => format!(
                "The data comes from {survivors} of {members} members, so it contains every \
                 acknowledged write, provided that the directories are current."
            ),
        }];
        lines.extend(self.skipped_logs.iter().map(|directory| {
            format!("The log of {directory} was skipped, so its writes after its last checkpoint are missing.")
        }));
        if !self.missing_shards.is_empty() {
            lines.push(format!(
                "None of the directories has a usable replica of {}, so the backup lacks the messages that \
                 were stored there. If another node has survived, run the command again with its \
                 directory as well.",
                self.missing_shards.join(", ")
            ));
        }
        let incomplete = self.incomplete_queues.iter();
        lines.extend(incomplete.map(|arn| format!("Messages may be missing from {arn}.")));
        let moved = |number| count(number, "dead-lettered, redriven or published message");
        if self.lost_transfers > 0 {
            lines.push(format!(
                "Lost between two shards: {}.",
                moved(self.lost_transfers)
            ));
        }
        if self.duplicated_transfers > 0 {
            let messages = moved(self.duplicated_transfers);
            lines.push(format!(
                "Possibly also still in the source queue: {messages}."
            ));
        }
        let renamed = self.renamed_queues.iter();
        lines.extend(renamed.map(|arn| format!("A queue whose definition was lost is now {arn}.")));
        lines
    }
}
