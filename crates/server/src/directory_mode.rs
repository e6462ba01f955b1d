//! Restricts the permissions of the data directory so that other users cannot read it.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::Context;

const PRIVATE: u32 = 0o700;
const OTHERS: u32 = 0o007;

/// Creates the directory if it is missing, and sets its mode to 700 if it is empty.
///
/// The mode of a non-empty directory is left unchanged, because it may serve other purposes.
pub(crate) fn create_private(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)?;
    let mut entries = fs::read_dir(path)?;
    if entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == "lost+found")) {
        // Ignore errors, which occur if another user owns the volume. The node's own files are
        // private anyway.
        let _ = fs::set_permissions(path, Permissions::from_mode(PRIVATE));
    }
    Ok(())
}

/// Takes away all users' access to the folders that hold data, which early versions left readable.
/// Group access is assumed to be intentional.
pub(crate) fn restrict_contents(directory: &Path) -> anyhow::Result<()> {
    for path in ["log", "state", "lost"].map(|name| directory.join(name)) {
        let mode = fs::metadata(&path).map_or(PRIVATE, |it| it.permissions().mode());
        if mode & OTHERS != 0 {
            fs::set_permissions(&path, Permissions::from_mode(mode & !OTHERS)).with_context(
                || {
                    let path = path.display();
                    format!("every user of this machine can access {path}; run `chmod o= {path}`")
                },
            )?;
        }
    }
    Ok(())
}
