//! Creates files that only their owner can read. Other commands change their umask for this purpose,
//! but the user's application and fault commands would inherit it.

use std::fs::{File, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

const MODE: u32 = 0o600;

/// Creates a file, or empties an existing one.
pub(crate) fn create(path: &Path) -> io::Result<File> {
    open(File::options().write(true).truncate(true), path)
}

/// Opens a file for appending, and creates it if necessary.
pub(crate) fn append(path: &Path) -> io::Result<File> {
    open(File::options().append(true), path)
}

fn open(options: &mut OpenOptions, path: &Path) -> io::Result<File> {
    let file = options.create(true).mode(MODE).open(path)?;
    // An earlier run may have left the file with another mode. A link such as /dev/stdout leads to a
    // file that is not ours to change, and some file systems have no modes.
    if path.symlink_metadata()?.is_file() {
        let _ = file.set_permissions(Permissions::from_mode(MODE));
    }
    Ok(file)
}
