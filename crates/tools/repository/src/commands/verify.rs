//! `squorum backup verify`.

use clap::Args;
use serde::{Deserialize, Serialize};

use super::catalog::{Catalog, ClusterPrefix};
use super::interrupt::Interrupt;
use super::progress::Bar;
use super::s3::S3Arguments;
use super::summary::{Summary, count};
use super::{Failure, Report, existing_backups};
use crate::{BackupId, Location, RepositoryError};

#[derive(Debug, Args)]
pub(super) struct VerifyArguments {
    /// A directory, or s3://BUCKET/PREFIX
    target: Location,

    /// The backup to check [default: the newest one of each cluster]
    #[arg(long, value_name = "ID")]
    id: Option<BackupId>,

    /// Check only the newest backup of the cluster whose ID starts with this value
    #[arg(long, value_name = "ID", conflicts_with = "id")]
    cluster: Option<ClusterPrefix>,

    /// Check every backup
    #[arg(long, conflicts_with_all = ["id", "cluster"])]
    all: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct VerifyReport {
    backups: Vec<Verified>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Verified {
    id: String,
    /// The backup's description, if it is intact.
    backup: Option<Summary>,
    error: Option<String>,
    /// Whether the target could not be read, so that the backup may still be intact.
    #[serde(default)]
    is_unchecked: bool,
}

pub(super) fn run(arguments: &VerifyArguments, s3: &S3Arguments) -> Result<VerifyReport, Failure> {
    Interrupt::listen("nothing was changed, and the check is incomplete")?;
    let repository = s3.open(&arguments.target)?;
    let ids = existing_backups(&repository, arguments.id.as_ref())?;
    let ids = match &arguments.id {
        Some(id) => vec![id.clone()],
        None if arguments.all => ids,
        None => Catalog::read(&repository, ids, arguments.cluster.as_ref())?.choose_to_verify(),
    };
    if ids.is_empty() {
        return Err("the backups were deleted before they could be checked".into());
    }
    let verify = |id: &BackupId| {
        let manifest = repository.manifest(id)?;
        crate::verify(&repository, id, &manifest, &Bar::of_bytes("Verifying"))?;
        Ok::<_, RepositoryError>(Summary::new(id, &manifest))
    };
    let backups = ids.iter().map(|id| {
        let result = verify(id);
        Verified {
            id: id.to_string(),
            error: result.as_ref().err().map(ToString::to_string),
            is_unchecked: matches!(result, Err(RepositoryError::Access { .. })),
            backup: result.ok(),
        }
    });
    Ok(VerifyReport {
        backups: backups.collect(),
    })
}

impl Report for VerifyReport {
    fn text(&self) -> String {
        let lines = self.backups.iter().map(|it| {
            let (id, error) = (&it.id, it.error.as_deref().unwrap_or_default());
            match &it.backup {
                Some(backup) => format!(
                    "Backup {id} is intact and contains {}.\n{}",
                    backup.contents(),
                    backup.damage_warning()
                ),
                None if it.is_unchecked => format!("Backup {id} could not be checked: {error}.\n"),
                None => format!("Backup {id} cannot be restored: {error}.\n"),
            }
        });
        lines.collect()
    }

    fn failure(&self) -> Option<String> {
        let failed = Vec::from_iter(self.backups.iter().filter(|it| it.error.is_some()));
        let advice = match failed.iter().all(|it| it.is_unchecked) {
            true => "the target could not be read, so fix that and run the command again",
            false => "create a new backup, which replaces the damaged chunks that it needs",
        };
        let backups = count(failed.len() as u64, "backup");
        (!failed.is_empty()).then(|| format!("{backups} failed verification; {advice}"))
    }
}
