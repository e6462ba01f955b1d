//! Restricts the permissions of the data directory so that other users cannot read it.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

const PRIVATE: u32 = 0o700;
const OTHERS: u32 = 0o007;

/// Creates the directory if it is missing, and sets its mode to 700 if it is empty.
///
/// The mode of a non-empty directory is left unchanged, because a backup job may depend on it.
pub(crate) fn create_private(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)?;
    let mut entries = fs::read_dir(path)?;
    if entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == "lost+found")) {
        // Ignore errors, which occur if another user owns the volume. `warn_if_public` logs a
        // warning if the directory is left accessible.
        let _ = fs::set_permissions(path, Permissions::from_mode(PRIVATE));
    }
    Ok(())
}

/// Logs a warning if all users can access the directory. Group access is assumed to be intentional.
pub(crate) fn warn_if_public(path: &Path) {
    let mode = fs::metadata(path).map_or(PRIVATE, |it| it.permissions().mode() & 0o777);
    if mode & OTHERS != 0 {
        let path = path.display();
        tracing::warn!(
            "the data directory has mode {mode:o}, so every user of this machine can access it; run \
             `chmod 700 {path}`"
        );
    }
}
