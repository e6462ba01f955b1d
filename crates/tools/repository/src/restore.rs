//! Reads a backup in order to restore it.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use bytes::Bytes;
use squorum_backup::{Group, Manifest, Outline, Skeleton, manifest};
use squorum_types::GroupId;

use crate::{BackupId, Progress, Repository, RepositoryError};

/// Number of groups that are loaded at the same time.
const LOADERS: usize = 4;

/// A cluster that is being restored.
pub trait Destination: Sync {
    /// Removes a group's old rows. Returns the number of chunks that it has already loaded.
    fn prepare(&self, group: GroupId) -> Result<u64, RepositoryError>;

    /// Loads the group's chunk with the given index.
    fn load(&self, group: GroupId, index: u64, chunk: Bytes) -> Result<(), RepositoryError>;
}

/// Checks that this version can open a backup, and returns everything in it but the messages.
pub fn read_outline(
    repository: &Repository,
    id: &BackupId,
    manifest: &Manifest,
) -> Result<Outline, RepositoryError> {
    let invalid = |error| RepositoryError::Invalid {
        id: id.clone(),
        error,
    };
    manifest::check_feature_level(manifest).map_err(invalid)?;
    let needed =
        || manifest::chunks(manifest).filter(|(group, chunk)| Skeleton::needs(*group, chunk));
    let mut skeleton = Skeleton::default();
    for ((group, _), contents) in needed().zip(repository.read_chunks(needed().map(|it| it.1))) {
        skeleton.add(group, contents?).map_err(invalid)?;
    }
    skeleton.outline().map_err(invalid)
}

/// Sends the chunks that the destination does not have yet. Progress is measured in bytes.
pub fn load(
    repository: &Repository,
    manifest: &Manifest,
    destination: &dyn Destination,
    progress: &dyn Progress,
) -> Result<(), RepositoryError> {
    progress.start(manifest::bytes(manifest));
    let loader = Loader {
        repository,
        destination,
        progress,
        next_group: AtomicUsize::new(0),
        has_failed: AtomicBool::new(false),
    };
    std::thread::scope(|scope| {
        let threads =
            Vec::from_iter((0..LOADERS).map(|_| scope.spawn(|| loader.run(&manifest.groups))));
        let mut results = threads.into_iter().map(|thread| thread.join());
        results
            .try_for_each(|result| result.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

struct Loader<'a> {
    repository: &'a Repository,
    destination: &'a dyn Destination,
    progress: &'a dyn Progress,
    next_group: AtomicUsize,
    /// Makes the other threads stop early. The thread that sets it returns the error.
    has_failed: AtomicBool,
}

impl Loader<'_> {
    fn run(&self, groups: &[Group]) -> Result<(), RepositoryError> {
        while !self.has_failed.load(Ordering::Relaxed) {
            let index = self.next_group.fetch_add(1, Ordering::Relaxed);
            let Some(group) = groups.get(index) else {
                break;
            };
            let loaded = self.load_group(GroupId(index as u32), group);
            loaded.inspect_err(|_| self.has_failed.store(true, Ordering::Relaxed))?;
        }
        Ok(())
    }

    fn load_group(&self, id: GroupId, group: &Group) -> Result<(), RepositoryError> {
        let loaded = self.destination.prepare(id)?;
        let (done, missing) = group
            .chunks
            .split_at(group.chunks.len().min(loaded as usize));
        self.progress
            .advance(done.iter().map(|chunk| chunk.bytes).sum());
        for (index, contents) in (loaded..).zip(self.repository.read_chunks(missing.iter())) {
            if self.has_failed.load(Ordering::Relaxed) {
                break;
            }
            let contents = contents?;
            let bytes = contents.len() as u64;
            self.destination.load(id, index, contents)?;
            self.progress.advance(bytes);
        }
        Ok(())
    }
}
