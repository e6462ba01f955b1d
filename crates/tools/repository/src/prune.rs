//! Deletes old backups, and the chunks that no remaining backup uses.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use futures::{StreamExt, TryStreamExt, stream};
use squorum_backup::{ChunkReference, Digest, Manifest, manifest};
use squorum_types::Timestamp;

use crate::lock::{Lock, Purpose};
use crate::repository::{CHUNKS, chunk_path, manifest_path};
use crate::{BackupId, Location, Progress, Repository, RepositoryError};

const DELETIONS_MAX: usize = 16;

/// Selects the backups to keep. A backup is kept if any rule selects it, or if there are no rules.
/// The newest backup of each cluster is always kept, and so are the newest one that lacks no message
/// body and any backup that a user has named.
#[derive(Clone, Copy, Debug, Default)]
pub struct Retention {
    /// Keeps this many of the newest backups.
    pub last: Option<usize>,
    /// Keeps the backups that were taken at or after this time.
    pub since: Option<Timestamp>,
}

#[derive(Clone, Debug, Default)]
pub struct Pruned {
    pub kept: Vec<BackupId>,
    pub deleted: Vec<BackupId>,
    pub deleted_chunks: usize,
    pub freed_bytes: u64,
}

impl Retention {
    /// Returns how many of the oldest backups in the sorted list `ids` have expired.
    fn expired(self, ids: &[BackupId]) -> usize {
        let by_count = self.last.map(|last| ids.len().saturating_sub(last));
        let by_age = self
            .since
            .map(|since| ids.partition_point(|id| id.is_before(since)));
        let expired = by_count.into_iter().chain(by_age).min().unwrap_or(0);
        expired.min(ids.len().saturating_sub(1))
    }
}

/// Progress is measured in chunks. Nothing is deleted if `is_dry_run` is set, if the manifest of a
/// backup that is to be kept cannot be read, or if the newest backup is incomplete.
pub fn prune(
    repository: &Repository,
    retention: Retention,
    is_dry_run: bool,
    progress: &dyn Progress,
) -> Result<Pruned, RepositoryError> {
    let lock = (!is_dry_run).then(|| Lock::acquire(repository, Purpose::Prune, progress));
    let lock = lock.transpose()?;
    let Plan {
        kept,
        deleted,
        unused,
    } = plan(repository, retention)?;
    if let Some(lock) = &lock {
        progress.start(unused.len() as u64);
        let Repository { objects, runtime } = repository;
        // Delete the manifests first, so that an interruption leaves no backup without its chunks.
        for id in &deleted {
            runtime.block_on(objects.delete(&manifest_path(id)))?;
        }
        let deletions = stream::iter(unused.keys()).map(Ok);
        runtime.block_on(
            deletions.try_for_each_concurrent(DELETIONS_MAX, async |digest| {
                lock.check()?;
                objects.delete(&chunk_path(*digest)).await?;
                progress.advance(1);
                Ok::<_, RepositoryError>(())
            }),
        )?;
        if let Location::Directory(path) = repository.location() {
            remove_partial_chunks(&path.join(CHUNKS));
        }
    }
    Ok(Pruned {
        kept,
        deleted,
        deleted_chunks: unused.len(),
        freed_bytes: unused.values().sum(),
    })
}

struct Plan {
    kept: Vec<BackupId>,
    deleted: Vec<BackupId>,
    /// The size of each chunk that no kept backup uses.
    unused: BTreeMap<Digest, u64>,
}

fn plan(repository: &Repository, retention: Retention) -> Result<Plan, RepositoryError> {
    let ids = repository.backups()?;
    let generated = &ids[ids.partition_point(|id| !id.is_generated())..];
    let expired = &generated[..retention.expired(generated)];
    let mut unused = repository.chunk_sizes()?;
    let (mut kept, mut deleted) = (Vec::new(), Vec::new());
    let (mut clusters, mut intact_clusters) = (BTreeSet::new(), BTreeSet::new());
    let mut is_newest = |it: &Manifest| {
        let is_intact = manifest::stubs(it) == 0;
        let is_newest_intact = is_intact && intact_clusters.insert(it.cluster_id.clone());
        clusters.insert(it.cluster_id.clone()) || is_newest_intact
    };
    for id in ids.iter().rev() {
        let is_expired = expired.binary_search(id).is_ok();
        // After a disaster, the backups of the new cluster must not displace those of the lost one.
        let manifest = match repository.manifest(id) {
            Ok(manifest) if is_newest(&manifest) || !is_expired => manifest,
            Ok(_) | Err(RepositoryError::Damaged { .. }) if is_expired => {
                deleted.push(id.clone());
                continue;
            }
            other => other?,
        };
        let mut chunks = manifest::chunks(&manifest).map(|(_, chunk)| chunk);
        let is_stored =
            |chunk: &ChunkReference| unused.get(&Digest::of_reference(chunk)) == Some(&chunk.bytes);
        if kept.is_empty() && !expired.is_empty() && !chunks.all(is_stored) {
            return Err(RepositoryError::NewestIncomplete(id.clone()));
        }
        for (_, chunk) in manifest::chunks(&manifest) {
            unused.remove(&Digest::of_reference(chunk));
        }
        kept.push(id.clone());
    }
    kept.reverse();
    deleted.reverse();
    Ok(Plan {
        kept,
        deleted,
        unused,
    })
}

/// Removes the temporary files that an interrupted `create` has left. `object_store` names them
/// `DIGEST#NUMBER`, and neither lists nor deletes them. Errors are ignored, because the files only
/// waste space.
fn remove_partial_chunks(chunks: &Path) {
    let entries = |path: &Path| path.read_dir().into_iter().flatten().flatten();
    for file in entries(chunks).flat_map(|directory| entries(&directory.path())) {
        let name = file.file_name();
        let digest = name.to_str().and_then(|name| name.split_once('#'));
        if digest.is_some_and(|(digest, _)| Digest::parse(digest).is_some()) {
            let _ = std::fs::remove_file(file.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_kept_if_any_rule_selects_it() {
        let ids = [1000, 2000, 3000, 4000].map(|at| BackupId::new(Timestamp(at), b""));
        let expired = |last, since: Option<u64>| {
            let since = since.map(Timestamp);
            Retention { last, since }.expired(&ids)
        };
        assert_eq!(expired(None, None), 0);
        assert_eq!(expired(Some(3), None), 1);
        assert_eq!(expired(Some(9), None), 0);
        assert_eq!(expired(None, Some(3000)), 2);
        assert_eq!(expired(Some(3), Some(3000)), 1);
        assert_eq!(expired(Some(1), Some(2000)), 1);
        assert_eq!(expired(None, Some(9000)), 3, "the newest backup stays");
    }
}
