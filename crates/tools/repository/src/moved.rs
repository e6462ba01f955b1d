//! Finds the manifests that a user or a synchronization tool has moved, renamed or copied.

use squorum_backup::{FormatError, Manifest};

use crate::repository::{APPLE_DOUBLE_PREFIX, BACKUPS, MANIFEST_SUFFIX, backup_id};
use crate::store::complete_name;
use crate::{Repository, RepositoryError};

/// Every manifest is larger than its header and its checksum.
const MANIFEST_BYTES_MIN: u64 = 44;
/// The extensions of files that may hold a manifest in an archived, compressed or encrypted form.
const WRAPPERS: [&str; 14] = [
    "7z", "age", "bz2", "gpg", "gz", "lz4", "rar", "tar", "tbz2", "tgz", "txz", "xz", "zip", "zst",
];

/// Calls `visit` with the path and the contents of each manifest that is not listed as a backup. Fails
/// if a file may be such a manifest but cannot be read.
pub(crate) fn visit_moved(
    repository: &Repository,
    mut visit: impl FnMut(&str, &Manifest),
) -> Result<(), RepositoryError> {
    let search = repository.objects.search(BACKUPS.name, may_be_manifest);
    let objects = repository.runtime.block_on(search)?;
    for object in objects.iter().filter(|it| it.bytes > MANIFEST_BYTES_MIN) {
        match repository.read_manifest(&object.name) {
            Err(RepositoryError::Damaged {
                error: FormatError::NotAManifest,
                ..
            }) if !is_wrapped(&object.name) => {}
            manifest => visit(&repository.objects.name(&object.name), &manifest?),
        }
    }
    Ok(())
}

/// A manifest can have any name below `backups`. Elsewhere, the target may hold any amount of foreign
/// data, so only the files that are named like a manifest are read.
fn may_be_manifest(path: &str) -> bool {
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
    let is_own = folder == BACKUPS.name && backup_id(complete_name(name).unwrap_or(name)).is_some();
    // The chunks of another target can be below `backups` too.
    let mut folders = folder.split('/');
    let is_in_backups = folders.next() == Some(BACKUPS.name) && !folders.any(|it| it == "chunks");
    let is_named = name.to_ascii_lowercase().contains(MANIFEST_SUFFIX);
    (is_in_backups || is_named) && !is_own && !name.starts_with(APPLE_DOUBLE_PREFIX)
}

fn is_wrapped(path: &str) -> bool {
    let extension = path.rsplit_once('.').map_or("", |(_, extension)| extension);
    WRAPPERS.iter().any(|it| it.eq_ignore_ascii_case(extension))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_possible_manifests_are_read() {
        for path in [
            "backups/old/a.manifest",
            "backups/a b.manifest",
            "backups/a.manifest.bak",
            "backups/2026/keep",
            "backups.old/a.MANIFEST",
            "a.manifest",
        ] {
            assert!(may_be_manifest(path), "{path}");
        }
        for path in [
            "backups/a.manifest",
            "backups/a.manifest#123",
            "backups/._a.manifest",
            "backups/chunks/ab/abcd",
            "chunks/ab/abcd",
            "inventory/manifest.json",
        ] {
            assert!(!may_be_manifest(path), "{path}");
        }
    }
}
