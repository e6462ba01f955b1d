//! Stores objects as files.
//!
//! The directory is often on a network file system, which may be unable to sync a file or a directory,
//! to set a mode, or to replace a file. We use no links and no file locks.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use rustix::fs::{Advice, fadvise};
use rustix::io::Errno;

use super::{Deletion, Folder, Object, StoreError, tree};

/// Separates the name of a file from the number that is added while the file is being written.
const PARTIAL_MARK: char = '#';

#[derive(Clone, Debug)]
pub(super) struct Directory(Arc<Path>);

impl Directory {
    pub(super) fn open(path: &Path) -> io::Result<Directory> {
        path.read_dir()?;
        Ok(Directory(path.into()))
    }

    pub(super) fn list(&self, folder: Folder) -> Result<Vec<Object>, StoreError> {
        let (root, mut objects) = (self.0.join(folder.name), Vec::new());
        for name in names(&root, folder)?
            .into_iter()
            .filter(|it| (folder.owns)(it))
        {
            let object = file_object(&root.join(&name), &name);
            objects.extend(object.map_err(|it| StoreError::Other(format!("{name}: {it}")))?);
        }
        Ok(objects)
    }

    pub(super) fn search(
        &self,
        own_folder: &str,
        is_wanted: fn(&str) -> bool,
    ) -> Result<Vec<Object>, StoreError> {
        tree::search(&self.0, own_folder, is_wanted)
    }

    pub(super) fn get(&self, key: &str, bytes_max: usize) -> Result<Bytes, StoreError> {
        let file = File::open(self.0.join(key)).map_err(missing_or_other)?;
        if file.metadata()?.len() > bytes_max as u64 {
            return Err(StoreError::TooLarge);
        }
        // The page cache would hide damage on the disk. This is only advice, so it may fail.
        let _ = fadvise(&file, 0, None, Advice::DontNeed);
        let mut contents = Vec::new();
        file.take(bytes_max as u64).read_to_end(&mut contents)?;
        Ok(contents.into())
    }

    pub(super) fn write(&self, key: &str, contents: &[u8]) -> Result<(), StoreError> {
        let path = self.0.join(key);
        let parent = path.parent().unwrap_or(&self.0);
        self.create_folder(parent)?;
        let partial = (self.0).join(format!("{key}{PARTIAL_MARK}{}", rand::random::<u64>()));
        let written = write_file(&partial, contents).map_err(StoreError::from);
        let renamed = written.and_then(|()| {
            fs::rename(&partial, &path).map_err(|error| match error.kind() {
                ErrorKind::AlreadyExists | ErrorKind::PermissionDenied if path.exists() => {
                    StoreError::Retained(error.to_string())
                }
                _ => error.into(),
            })
        });
        renamed.inspect_err(|_| drop(fs::remove_file(&partial)))?;
        Ok(sync_directory(parent)?)
    }

    pub(super) fn delete(&self, key: &str) -> Result<Deletion, StoreError> {
        fs::remove_file(self.0.join(key)).map_err(missing_or_other)?;
        Ok(Deletion::Removed)
    }

    /// Creates a folder durably. The root is never created, because it may be on a lost mount.
    fn create_folder(&self, path: &Path) -> io::Result<()> {
        let Some(parent) = path.parent().filter(|_| *path != *self.0 && !path.is_dir()) else {
            return Ok(());
        };
        self.create_folder(parent)?;
        match DirBuilder::new().mode(0o700).create(path) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            _ => sync_directory(parent),
        }
    }
}

/// Creates the directory of a repository if it is missing. Only its owner gets access, because backups
/// may contain secrets.
pub(crate) fn create_directory(path: &Path, folders: &[Folder]) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    // A new backup reuses existing chunks, which version 0.3.0 may have left readable by all users.
    // Errors are ignored, because the folders may not exist or may have no modes.
    for folder in folders {
        let _ = fs::set_permissions(path.join(folder.name), Permissions::from_mode(0o700));
    }
    Ok(())
}

/// Removes the files that an interrupted write has left in a folder. Errors are ignored, because the
/// files only waste space.
pub(crate) fn remove_partial_files(repository: &Path, folder: Folder) {
    let root = repository.join(folder.name);
    for name in names(&root, folder).unwrap_or_default() {
        if complete_name(&name).is_some_and(folder.owns) {
            let _ = fs::remove_file(root.join(name));
        }
    }
}

/// Returns the name that a partly written file is going to have, or `None` for any other file.
pub(crate) fn complete_name(name: &str) -> Option<&str> {
    let (complete, number) = name.split_once(PARTIAL_MARK)?;
    number.parse::<u64>().is_ok().then_some(complete)
}

/// Describes the file at `path`, or returns `None` if there is no regular file.
pub(super) fn file_object(path: &Path, name: &str) -> io::Result<Option<Object>> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => Ok(Some(Object {
            name: name.to_owned(),
            bytes: metadata.len(),
            modified_at: metadata.modified()?,
            is_archived: false,
        })),
        Err(error) if !is_absent(&error) => Err(error),
        _ => Ok(None),
    }
}

/// Returns the relative paths of the entries that are at the depth of a folder's objects.
fn names(root: &Path, folder: Folder) -> io::Result<Vec<String>> {
    let entries = entries(root)?;
    if !folder.is_divided {
        return Ok(entries);
    }
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let mut names = Vec::new();
    for part in entries
        .iter()
        .filter(|it| it.len() == 2 && it.bytes().all(is_digit))
    {
        let files = self::entries(&root.join(part))?.into_iter();
        names.extend(files.map(|name| format!("{part}/{name}")));
    }
    Ok(names)
}

fn entries(directory: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    match directory.read_dir() {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
        entries => {
            for entry in entries? {
                names.extend(entry?.file_name().into_string());
            }
        }
    }
    Ok(names)
}

/// Returns `true` if a listed file has been deleted since, or is a link that leads nowhere.
pub(super) fn is_absent(error: &io::Error) -> bool {
    is_one_of(error, &[Errno::NOENT, Errno::STALE, Errno::LOOP])
}

fn missing_or_other(error: io::Error) -> StoreError {
    match error.kind() {
        ErrorKind::NotFound => StoreError::Missing,
        _ => error.into(),
    }
}

fn write_file(path: &Path, contents: &[u8]) -> io::Result<()> {
    let mut options = File::options();
    let mut file = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?;
    file.write_all(contents)?;
    match file.sync_all() {
        Err(error) if is_one_of(&error, &[Errno::NOTSUP, Errno::NOSYS]) => drop(file),
        synced => return synced,
    }
    // Without a sync, a failed write is reported only by `close`, whose result Rust discards.
    match fs::read(path)? == contents {
        true => Ok(()),
        false => Err(io::Error::other(
            "the file system did not store all of the data",
        )),
    }
}

fn sync_directory(path: &Path) -> io::Result<()> {
    const UNSUPPORTED: [Errno; 4] = [Errno::NOTSUP, Errno::NOSYS, Errno::INVAL, Errno::NOENT];
    match File::open(path)?.sync_all() {
        Err(error) if is_one_of(&error, &UNSUPPORTED) => Ok(()),
        synced => synced,
    }
}

fn is_one_of(error: &io::Error, numbers: &[Errno]) -> bool {
    Errno::from_io_error(error).is_some_and(|number| numbers.contains(&number))
}
