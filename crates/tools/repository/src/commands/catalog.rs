//! Finds the newest backup of each cluster, for the commands that are not given an ID.

use std::collections::BTreeMap;
use std::str::FromStr;

use squorum_client::output::complain;
use thiserror::Error;

use super::Failure;
use super::summary::Summary;
use crate::{BackupId, Repository, RepositoryError};

/// The ID of a cluster, or the start of it.
#[derive(Clone, Debug)]
pub(super) struct ClusterPrefix(String);

#[derive(Debug, Error)]
#[error("must be a cluster ID that `squorum backup list` shows")]
pub(super) struct ClusterPrefixError;

impl FromStr for ClusterPrefix {
    type Err = ClusterPrefixError;

    fn from_str(text: &str) -> Result<ClusterPrefix, ClusterPrefixError> {
        let is_valid = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let prefix = is_valid.then(|| ClusterPrefix(text.to_ascii_lowercase()));
        prefix.ok_or(ClusterPrefixError)
    }
}

impl ClusterPrefix {
    pub(super) fn matches(&self, cluster_id: &str) -> bool {
        cluster_id.starts_with(&self.0)
    }
}

#[derive(Debug)]
pub(super) struct Catalog {
    /// The newest readable backup of each cluster, oldest first.
    newest: Vec<(BackupId, Summary)>,
    /// The backups whose manifests cannot be used, oldest first. Their clusters are unknown.
    unreadable: Vec<(BackupId, RepositoryError)>,
}

impl Catalog {
    /// Reads the manifests of the given backups, which must be sorted. If `cluster` is given, the
    /// backups of the other clusters are left out.
    pub(super) fn read(
        repository: &Repository,
        ids: Vec<BackupId>,
        cluster: Option<&ClusterPrefix>,
    ) -> Result<Catalog, Failure> {
        let (mut newest, mut unreadable) = (BTreeMap::new(), Vec::new());
        for id in ids {
            let manifest = match repository.manifest(&id) {
                // A running `prune` has deleted the backup.
                Err(RepositoryError::Missing(_)) => continue,
                Err(error @ (RepositoryError::Damaged { .. } | RepositoryError::Archived(_))) => {
                    unreadable.push((id, error));
                    continue;
                }
                manifest => manifest?,
            };
            // The name that a user has given to a backup says nothing about its age.
            let order = (id.is_generated(), manifest.taken_at_ms);
            let known = newest.get(&manifest.cluster_id);
            if known.is_none_or(|(other, _)| *other <= order) {
                let summary = Summary::new(&id, &manifest);
                newest.insert(manifest.cluster_id, (order, (id, summary)));
            }
        }
        let mut newest = Vec::from_iter(newest.into_values().map(|(_, backup)| backup));
        newest.sort_by(|a, b| a.0.cmp(&b.0));
        if let Some(cluster) = cluster {
            newest.retain(|(_, backup)| cluster.matches(&backup.cluster_id));
            if newest.len() != 1 {
                let found = match newest.len() {
                    0 => "no readable backup of a cluster".to_owned(),
                    count => format!("readable backups of {count} clusters"),
                };
                return Err(format!(
                    "{} has {found} whose ID starts with {}; `squorum backup list` shows the IDs",
                    repository.location(),
                    cluster.0
                )
                .into());
            }
        }
        Ok(Catalog { newest, unreadable })
    }

    /// Returns each cluster's newest backup, and the unreadable backups that may be newer.
    pub(super) fn choose_to_verify(&self) -> Vec<BackupId> {
        let mut ids = Vec::from_iter(self.newest.iter().map(|(id, _)| id.clone()));
        let last = ids.last().cloned();
        for (id, error) in &self.unreadable {
            match Some(id) > last.as_ref() {
                true => ids.push(id.clone()),
                false => warn_of_unreadable(error),
            }
        }
        ids
    }

    /// Returns the backup to restore into the cluster `destination`, or fails if the choice is not
    /// obvious.
    pub(super) fn choose_to_restore(&self, destination: &str) -> Result<BackupId, Failure> {
        // A scheduled job may already have backed up the destination, which has no messages.
        let others = self.newest.iter();
        let others = Vec::from_iter(others.filter(|(_, it)| it.cluster_id != destination));
        if others.len() > 1 {
            let lines = String::from_iter(others.iter().map(|(id, backup)| {
                let (cluster, contents) = (&backup.cluster_id, backup.contents());
                format!("\n  --cluster {cluster}: backup {id} with {contents}")
            }));
            return Err(format!(
                "the target has backups of several clusters; choose a backup with --id, or the \
                 newest one of a cluster with --cluster:{lines}"
            )
            .into());
        }
        let chosen = others.first().copied().or(self.newest.first());
        match (chosen, self.unreadable.last()) {
            (None, None) => Err("there are no backups".into()),
            (Some((id, _)), None) => Ok(id.clone()),
            (Some((id, backup)), Some((other, error))) if other < id => {
                // The unreadable backup may be the only one of the cluster that was lost.
                if backup.messages == 0 {
                    return Err(format!(
                        "{error}; that backup may be of another cluster, and backup {id} has no \
                         messages, so choose a backup with --id"
                    )
                    .into());
                }
                warn_of_unreadable(error);
                Ok(id.clone())
            }
            (_, Some((_, error))) => {
                Err(format!("{error}; choose an older backup with --id").into())
            }
        }
    }
}

fn warn_of_unreadable(error: &RepositoryError) {
    complain(format!("Warning: an older backup is ignored: {error}."));
}
