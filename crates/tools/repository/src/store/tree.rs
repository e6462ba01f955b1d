//! Searches a directory and all of its subdirectories for files.

use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, DirEntry};
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};

use super::directory::{file_object, is_absent};
use super::{Object, StoreError};

/// The directories that belong to a file system or to its snapshots.
const SKIPPED: [&str; 5] = ["lost+found", ".snapshot", ".snapshots", ".zfs", "#snapshot"];
const DIRECTORIES_MAX: usize = 1_000_000;

/// Implements [`Objects::search`](super::Objects::search).
pub(super) fn search(
    root: &Path,
    own_folder: &str,
    is_wanted: fn(&str) -> bool,
) -> Result<Vec<Object>, StoreError> {
    let mut search = Search {
        root,
        own_folder,
        is_wanted,
        pending: VecDeque::from([PathBuf::new()]),
        seen: BTreeSet::from([root.canonicalize()?]),
        objects: Vec::new(),
    };
    while let Some(directory) = search.pending.pop_front() {
        let result = search.read(&directory);
        search.check(&directory, result)?;
        if search.seen.len() > DIRECTORIES_MAX {
            let reason = format!("it has more than {DIRECTORIES_MAX} directories");
            return Err(StoreError::Other(reason));
        }
    }
    Ok(search.objects)
}

struct Search<'a> {
    root: &'a Path,
    own_folder: &'a str,
    is_wanted: fn(&str) -> bool,
    /// The relative paths of the directories that have yet to be read.
    pending: VecDeque<PathBuf>,
    /// The real paths of the directories that have been found. Links can form a cycle.
    seen: BTreeSet<PathBuf>,
    objects: Vec<Object>,
}

impl Search<'_> {
    fn read(&mut self, directory: &Path) -> io::Result<()> {
        for entry in self.root.join(directory).read_dir()? {
            let entry = entry?;
            let path = directory.join(entry.file_name());
            let result = self.add(&path, &entry);
            self.check(&path, result)?;
        }
        Ok(())
    }

    fn add(&mut self, path: &Path, entry: &DirEntry) -> io::Result<()> {
        let (kind, name) = (entry.file_type()?, path.to_string_lossy());
        let is_followed = kind.is_symlink() && path.starts_with(self.own_folder);
        if kind.is_dir() || (is_followed && is_link_to_directory(&entry.path())?) {
            let is_skipped = SKIPPED.iter().any(|it| path.ends_with(it));
            if !is_skipped && self.seen.insert(entry.path().canonicalize()?) {
                self.pending.push_back(path.to_owned());
            }
        } else if (self.is_wanted)(&name) {
            self.objects.extend(file_object(&entry.path(), &name)?);
        }
        Ok(())
    }

    /// Ignores the errors that cannot hide one of our files, and adds the path to the others.
    fn check(&self, path: &Path, result: io::Result<()>) -> io::Result<()> {
        let is_foreign = |error: &io::Error| {
            error.kind() == ErrorKind::PermissionDenied && !path.starts_with(self.own_folder)
        };
        match result {
            Err(error) if !is_absent(&error) && !is_foreign(&error) => {
                Err(io::Error::other(format!("{}: {error}", path.display())))
            }
            _ => Ok(()),
        }
    }
}

/// A broken link is absent, unless it leads out of its directory. Its target may then be on a volume
/// that is not mounted.
fn is_link_to_directory(link: &Path) -> io::Result<bool> {
    let target = fs::read_link(link)?;
    let is_local = target
        .components()
        .all(|it| matches!(it, Component::Normal(_) | Component::CurDir));
    match fs::metadata(link) {
        Err(error) if !is_local => Err(io::Error::other(format!(
            "the link cannot be followed: {error}"
        ))),
        metadata => Ok(metadata?.is_dir()),
    }
}
