//! Checks that a backup can be restored.

use squorum_backup::{Manifest, Verifier, manifest};

use crate::{BackupId, Progress, Repository, RepositoryError};

/// Reads every chunk, checks its digest, and checks that the rows are consistent. Progress is
/// measured in bytes.
pub fn verify(
    repository: &Repository,
    id: &BackupId,
    manifest: &Manifest,
    progress: &dyn Progress,
) -> Result<(), RepositoryError> {
    let invalid = |error| RepositoryError::Invalid {
        id: id.clone(),
        error,
    };
    let mut verifier = Verifier::new(manifest).map_err(invalid)?;
    progress.start(manifest::bytes(manifest));
    let contents = repository.read_chunks(manifest::chunks(manifest).map(|(_, chunk)| chunk));
    for ((group, reference), contents) in manifest::chunks(manifest).zip(contents) {
        verifier.add(group, reference, contents?).map_err(invalid)?;
        progress.advance(reference.bytes);
    }
    verifier.finish().map(drop).map_err(invalid)
}
