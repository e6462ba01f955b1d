//! Atomically replaces key files, so that a running node can reload them at any time.

use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

/// Creates a file with mode 0600, or replaces an existing file atomically and durably.
///
/// Symbolic links are followed, and an existing file keeps its owner, group and mode. The node's
/// user can therefore still read the file after root has replaced it.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    let path = fs::canonicalize(path).or_else(|_| std::path::absolute(path))?;
    let temporary = path.with_added_extension("squorum-draft");
    // Remove any temporary file left by an interrupted run.
    let _ = fs::remove_file(&temporary);
    let mut options = File::options();
    let options = options.write(true).create_new(true).mode(0o600);
    let mut file = options.open(&temporary)?;
    if let Ok(old) = fs::metadata(&path) {
        fchown(&file, Some(old.uid()), None)?;
        // If the group cannot be preserved, clear the group permissions so that a different group
        // does not gain access.
        let keeps_group = fchown(&file, None, Some(old.gid())).is_ok();
        let mask = if keeps_group { 0o666 } else { 0o606 };
        file.set_permissions(Permissions::from_mode(old.mode() & mask))?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&temporary, &path)?;
    File::open(path.parent().unwrap_or(&path))?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{chown, symlink};

    use super::*;

    #[test]
    fn ownership_mode_links_and_other_files_are_kept() -> io::Result<()> {
        let directory = tempfile::tempdir()?;
        let [file, link, neighbour] =
            ["keys", "link", "keys.new"].map(|name| directory.path().join(name));
        write(&neighbour, "other")?;
        write(&file, "old")?;
        symlink(&file, &link)?;
        // Ignore the result, because we can only change the owner if the test is running as root.
        let _ = chown(&file, Some(4711), Some(4712));
        let old = fs::metadata(&file)?;
        assert_eq!(old.mode() & 0o777, 0o600);
        fs::set_permissions(&file, Permissions::from_mode(0o440))?;
        write(&link, "new")?;
        assert_eq!(fs::read_to_string(&file)?, "new");
        assert_eq!(fs::read_to_string(&neighbour)?, "other");
        let written = fs::metadata(&file)?;
        assert_eq!((written.uid(), written.gid()), (old.uid(), old.gid()));
        assert_eq!(written.mode() & 0o777, 0o440);
        Ok(())
    }
}
