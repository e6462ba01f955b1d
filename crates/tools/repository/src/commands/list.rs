//! `squorum backup list`.

use clap::Args;
use indicatif::{HumanBytes, HumanCount};
use serde::{Deserialize, Serialize};
use squorum_client::table;

use super::s3::S3Arguments;
use super::summary::{Summary, count};
use super::{Failure, Report};
use crate::Location;

const CLUSTER_ID_CHARACTERS: usize = 8;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
    /// A directory, or s3://BUCKET/PREFIX
    target: Location,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct ListReport {
    /// The backups, oldest first.
    backups: Vec<Summary>,
    unreadable: Vec<Unreadable>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Unreadable {
    id: String,
    error: String,
}

pub(super) fn run(arguments: &ListArguments, s3: &S3Arguments) -> Result<ListReport, Failure> {
    let (repository, mut report) = (s3.open(&arguments.target)?, ListReport::default());
    for id in repository.backups()? {
        match repository.manifest(&id) {
            Ok(manifest) => report.backups.push(Summary::new(&id, &manifest)),
            Err(error) => report.unreadable.push(Unreadable {
                id: id.to_string(),
                error: error.to_string(),
            }),
        }
    }
    Ok(report)
}

impl Report for ListReport {
    fn text(&self) -> String {
        if self.backups.is_empty() && self.unreadable.is_empty() {
            return "There are no backups.".to_owned();
        }
        let mut rows = table::plain(&[
            "ID",
            "TAKEN",
            "CLUSTER",
            "QUEUES",
            "MESSAGES",
            "SIZE",
            "MASTER KEYS",
        ]);
        for backup in &self.backups {
            let cluster: String = backup
                .cluster_id
                .chars()
                .take(CLUSTER_ID_CHARACTERS)
                .collect();
            rows.add_row([
                backup.id.clone(),
                backup.taken_at.clone(),
                cluster
                    + if backup.is_salvaged {
                        " (salvaged)"
                    } else {
                        ""
                    },
                HumanCount(backup.queues as u64).to_string(),
                match backup.damaged_message_count {
                    0 => HumanCount(backup.messages).to_string(),
                    damaged => format!(
                        "{} ({} damaged)",
                        HumanCount(backup.messages),
                        HumanCount(damaged)
                    ),
                },
                HumanBytes(backup.bytes).to_string(),
                match backup.master_keys.is_empty() {
                    true => "none".to_owned(),
                    false => backup.master_keys.join(", "),
                },
            ]);
        }
        let errors = self.unreadable.iter().map(|it| format!("\n{}", it.error));
        table::text(&rows) + &errors.collect::<String>()
    }

    fn failure(&self) -> Option<String> {
        let unreadable = self.unreadable.len() as u64;
        (unreadable > 0).then(|| format!("{} could not be read", count(unreadable, "backup")))
    }
}
