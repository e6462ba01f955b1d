//! A wrapper around the log directory. It defines the file names and adds the affected path to I/O
//! errors.

use std::fmt;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use crate::error::OpenError;
use crate::fs::{DirectoryLock, File, FileSystem, ReadAt, Space};

/// An I/O error, together with the operation and the path that caused it.
#[derive(Debug)]
pub(crate) struct IoFailure {
    action: &'static str,
    path: PathBuf,
    source: io::Error,
}

impl IoFailure {
    /// Returns `true` if the operation failed because the disk is full or a quota was exceeded.
    pub(crate) fn is_no_space(&self) -> bool {
        matches!(
            self.source.kind(),
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
        )
    }

    pub(crate) fn into_source(self) -> io::Error {
        self.source
    }

    pub(crate) fn is_not_found(&self) -> bool {
        self.source.kind() == io::ErrorKind::NotFound
    }
}

impl fmt::Display for IoFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "could not {} {}: {}",
            self.action,
            self.path.display(),
            self.source
        )
    }
}

impl From<IoFailure> for OpenError {
    fn from(failure: IoFailure) -> Self {
        OpenError::Io {
            action: failure.action,
            path: failure.path.display().to_string(),
            source: failure.source,
        }
    }
}

/// The type of a file in the log directory, as determined by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Name {
    Segment(u64),
    Spare(u64),
    Lost(u64),
    Other,
}

impl Name {
    pub(crate) fn parse(name: &str) -> Name {
        let number = |digits: &str| {
            let whole = digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit());
            whole.then(|| digits.parse::<u64>().ok()).flatten()
        };
        let log = name.strip_suffix(".log");
        if let Some(segment) = log.and_then(number) {
            return Name::Segment(segment);
        }
        if let Some(lost) = log
            .and_then(|name| name.strip_prefix("lost-"))
            .and_then(number)
        {
            return Name::Lost(lost);
        }
        match name.strip_prefix("spare-").and_then(number) {
            Some(spare) => Name::Spare(spare),
            None => Name::Other,
        }
    }
}

pub(crate) fn segment_name(number: u64) -> String {
    format!("{number:020}.log")
}

pub(crate) fn spare_name(number: u64) -> String {
    format!("spare-{number:020}")
}

pub(crate) fn lost_name(number: u64) -> String {
    format!("lost-{number:020}.log")
}

#[derive(Clone, Debug)]
pub(crate) struct Directory {
    fs: Arc<dyn FileSystem>,
    path: PathBuf,
}

impl Directory {
    pub(crate) fn new(fs: Arc<dyn FileSystem>, path: PathBuf) -> Directory {
        Directory { fs, path }
    }

    /// Returns a function that adds `action` and the path of the file `name` to an I/O error. An
    /// empty name refers to the directory itself.
    pub(crate) fn failure(
        &self,
        action: &'static str,
        name: &str,
    ) -> impl FnOnce(io::Error) -> IoFailure + use<> {
        let path = if name.is_empty() {
            self.path.clone()
        } else {
            self.path.join(name)
        };
        move |source| IoFailure {
            action,
            path,
            source,
        }
    }

    /// Creates the directory if necessary and takes an exclusive lock on it.
    pub(crate) fn lock(&self) -> Result<Box<dyn DirectoryLock>, OpenError> {
        self.fs
            .create_dir(&self.path)
            .map_err(self.failure("create", ""))?;
        match self.fs.lock(&self.path.join("LOCK")) {
            Ok(lock) => Ok(lock),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Err(OpenError::Locked),
            Err(error) => Err(self.failure("lock", "LOCK")(error).into()),
        }
    }

    pub(crate) fn list(&self) -> Result<Vec<String>, IoFailure> {
        self.fs.list(&self.path).map_err(self.failure("list", ""))
    }

    pub(crate) fn create(&self, name: &str) -> Result<Arc<dyn File>, IoFailure> {
        self.fs
            .create(&self.path.join(name))
            .map_err(self.failure("create", name))
    }

    pub(crate) fn open(&self, name: &str) -> Result<Arc<dyn File>, IoFailure> {
        self.fs
            .open(&self.path.join(name))
            .map_err(self.failure("open", name))
    }

    pub(crate) fn open_uncached(&self, name: &str) -> Result<Arc<dyn ReadAt>, IoFailure> {
        self.fs
            .open_uncached(&self.path.join(name))
            .map_err(self.failure("open", name))
    }

    pub(crate) fn rename(&self, from: &str, to: &str) -> Result<(), IoFailure> {
        let (source, target) = (self.path.join(from), self.path.join(to));
        self.fs
            .rename(&source, &target)
            .map_err(self.failure("rename", from))
    }

    pub(crate) fn remove(&self, name: &str) -> Result<(), IoFailure> {
        self.fs
            .remove(&self.path.join(name))
            .map_err(self.failure("remove", name))
    }

    /// Returns the capacity and free space of the file system, or `None` if they are unavailable.
    pub(crate) fn space(&self) -> Option<Space> {
        self.fs.space(&self.path).ok()
    }

    /// Returns the number of free bytes, or `u64::MAX` if the file system does not report it.
    pub(crate) fn free_bytes(&self) -> u64 {
        self.space().map_or(u64::MAX, |space| space.free_bytes)
    }

    pub(crate) fn sync(&self) -> Result<(), IoFailure> {
        self.fs
            .sync_dir(&self.path)
            .map_err(self.failure("sync", ""))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names() {
        assert_eq!(Name::parse(&segment_name(7)), Name::Segment(7));
        assert_eq!(Name::parse(&spare_name(7)), Name::Spare(7));
        assert_eq!(Name::parse(&lost_name(7)), Name::Lost(7));
        assert_eq!(Name::parse("7.log"), Name::Other);
        assert_eq!(segment_name(7), "00000000000000000007.log");
    }
}
