//! Deletes old backups, and the chunks that no remaining backup uses.

use std::collections::{BTreeMap, BTreeSet};

use futures::{FutureExt, StreamExt, stream};
use squorum_backup::{Digest, FormatError, Manifest, manifest};

use crate::lock::{Lock, Purpose};
use crate::moved::visit_moved;
use crate::repository::{CHUNKS, StoredChunk, chunk_path, manifest_path};
use crate::retention::{Decision, Selection};
use crate::store::{Deletion, remove_partial_files};
use crate::{BackupId, Location, Progress, Repository, RepositoryError, Retention};

const DELETIONS_MAX: usize = 16;

#[derive(Clone, Debug, Default)]
pub struct Pruned {
    pub kept: Vec<BackupId>,
    pub deleted: Vec<BackupId>,
    pub deleted_chunks: usize,
    pub freed_bytes: u64,
    /// The expired backups that the target refused to delete. Their chunks are kept too.
    pub retained: Vec<BackupId>,
    /// The number of unused chunks that the target refused to delete.
    pub retained_chunks: usize,
    /// The target's explanation of its first refusal.
    pub retention_reason: Option<String>,
    /// Whether the bucket keeps the deleted objects as old versions.
    pub is_versioned: bool,
}

impl Pruned {
    /// Records the result of a deletion, and returns `false` if the target retains the object.
    fn record(
        &mut self,
        result: Result<Deletion, RepositoryError>,
    ) -> Result<bool, RepositoryError> {
        if let Err(RepositoryError::Retained { reason, .. }) = result {
            self.retention_reason.get_or_insert(reason);
            return Ok(false);
        }
        self.is_versioned |= result? == Deletion::Versioned;
        Ok(true)
    }
}

/// Progress is measured in chunks. Nothing is deleted if `is_dry_run` is set, if a manifest that is to
/// be kept cannot be read, or if a cluster would lose a backup although its newest one is damaged.
pub fn prune(
    repository: &Repository,
    retention: Retention,
    is_dry_run: bool,
    progress: &dyn Progress,
) -> Result<Pruned, RepositoryError> {
    let lock = (!is_dry_run).then(|| Lock::acquire(repository, Purpose::Prune, progress));
    let lock = lock.transpose()?;
    let mut plan = plan(repository, retention)?;
    // This comes last, in order to find a manifest that was moved while the plan was being made.
    let visited = visit_moved(repository, |path, manifest| {
        if plan.keep_chunks(manifest) > 0 {
            progress.note(&format!(
                "Keeping the chunks of {path:?}. To restore that backup, move the file to \
                 backups/NAME.manifest, where NAME has up to 64 ASCII letters, digits, hyphens, \
                 underscores and dots."
            ));
        }
    });
    visited.map_err(|error| RepositoryError::UnknownChunks(error.into()))?;
    match lock {
        Some(lock) => carry_out(repository, plan, &lock, progress),
        None => Ok(Pruned {
            kept: plan.kept,
            deleted: plan.deleted,
            deleted_chunks: plan.unused.len(),
            freed_bytes: plan.unused.values().map(|chunk| chunk.bytes).sum(),
            ..Pruned::default()
        }),
    }
}

fn carry_out(
    repository: &Repository,
    mut plan: Plan,
    lock: &Lock<'_>,
    progress: &dyn Progress,
) -> Result<Pruned, RepositoryError> {
    let Repository { objects, runtime } = repository;
    let mut pruned = Pruned {
        kept: std::mem::take(&mut plan.kept),
        ..Pruned::default()
    };
    // Delete the manifests first, so that an interruption leaves no backup without its chunks.
    for id in std::mem::take(&mut plan.deleted) {
        if pruned.record(runtime.block_on(objects.delete(&manifest_path(&id))))? {
            pruned.deleted.push(id);
            continue;
        }
        match repository.manifest(&id) {
            // This backup cannot be restored, so it needs no chunks.
            Err(error) if is_destroyed(&error) => {}
            manifest => _ = plan.keep_chunks(&manifest?),
        }
        pruned.retained.push(id);
    }
    progress.start(plan.unused.len() as u64);
    let delete = async |digest| lock.guard(objects.delete(&chunk_path(digest))).await;
    let mut deletions = stream::iter(plan.unused)
        .map(|(digest, chunk)| delete(digest).map(move |result| (result, chunk.bytes)))
        .buffer_unordered(DELETIONS_MAX);
    while let Some((result, bytes)) = runtime.block_on(deletions.next()) {
        if pruned.record(result)? {
            pruned.deleted_chunks += 1;
            pruned.freed_bytes += bytes;
        } else {
            pruned.retained_chunks += 1;
        }
        progress.advance(1);
    }
    if let Location::Directory(path) = repository.location() {
        remove_partial_files(path, CHUNKS);
    }
    Ok(pruned)
}

struct Plan {
    kept: Vec<BackupId>,
    deleted: Vec<BackupId>,
    /// The chunks that no kept backup uses.
    unused: BTreeMap<Digest, StoredChunk>,
}

impl Plan {
    /// Returns the number of chunks that would have been deleted otherwise.
    fn keep_chunks(&mut self, manifest: &Manifest) -> usize {
        let before = self.unused.len();
        for (_, chunk) in manifest::chunks(manifest) {
            self.unused.remove(&Digest::of_reference(chunk));
        }
        before - self.unused.len()
    }
}

fn plan(repository: &Repository, retention: Retention) -> Result<Plan, RepositoryError> {
    let ids = repository.backups()?;
    let mut plan = Plan {
        kept: Vec::new(),
        deleted: Vec::new(),
        unused: repository.stored_chunks()?,
    };
    let (mut selection, mut replacements) = (Selection::new(retention), BTreeSet::new());
    for id in ids.into_iter().rev() {
        let manifest = match repository.manifest(&id) {
            Err(error) if is_destroyed(&error) && selection.is_expired_everywhere(&id) => {
                plan.deleted.push(id);
                continue;
            }
            manifest => manifest.map_err(|error| RepositoryError::UnknownChunks(error.into()))?,
        };
        match selection.next(&id, &manifest.cluster_id, manifest::stubs(&manifest) == 0) {
            Decision::Keep => {
                plan.keep_chunks(&manifest);
                plan.kept.push(id);
            }
            Decision::ReplacedBy(newest) => {
                replacements.insert(newest);
                plan.deleted.push(id);
            }
        }
    }
    for id in replacements {
        let manifest = repository.manifest(&id);
        let checked = manifest.and_then(|it| repository.check_chunks(&it, drop));
        checked.map_err(|error| RepositoryError::NewestUnusable(id, error.into()))?;
    }
    plan.kept.reverse();
    plan.deleted.reverse();
    Ok(plan)
}

/// Returns `true` if the error shows that no version of Squorum can read a manifest.
fn is_destroyed(error: &RepositoryError) -> bool {
    matches!(
        error,
        RepositoryError::Damaged {
            error: FormatError::NotAManifest | FormatError::Checksum,
            ..
        }
    )
}
