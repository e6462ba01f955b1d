//! Writes files of keys, which running nodes read again by themselves.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::Path;

/// Makes or replaces a file that only its owner reads. A reader finds the old one or the new one, whole, and a power
/// cut does not bring the old one back.
///
/// The file keeps its owner and the links to it: root renews what the node's user has to read.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    let path = fs::canonicalize(path).or_else(|_| std::path::absolute(path))?;
    let draft = path.with_added_extension("squorum-draft");
    // A run that was interrupted leaves its draft.
    let _ = fs::remove_file(&draft);
    let mut options = File::options();
    let options = options.write(true).create_new(true).mode(0o600);
    let mut file = options.open(&draft)?;
    if let Ok(old) = fs::metadata(&path) {
        fchown(&file, Some(old.uid()), None)?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&draft, &path)?;
    File::open(path.parent().unwrap_or(&path))?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{chown, symlink};

    use super::*;

    #[test]
    fn owner_links_and_neighbours_stay() -> io::Result<()> {
        let directory = tempfile::tempdir()?;
        let [file, link, neighbour] =
            ["keys", "link", "keys.new"].map(|name| directory.path().join(name));
        write(&neighbour, "other")?;
        write(&file, "old")?;
        symlink(&file, &link)?;
        // Only root can give a file away.
        let _ = chown(&file, Some(4711), None);
        let owner = fs::metadata(&file)?.uid();
        write(&link, "new")?;
        assert_eq!(fs::read_to_string(&file)?, "new");
        assert_eq!(fs::read_to_string(&neighbour)?, "other");
        let written = fs::metadata(&file)?;
        assert_eq!((written.uid(), written.mode() & 0o777), (owner, 0o600));
        Ok(())
    }
}
