//! Creates, reads and deletes body files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, ErrorKind, IoSlice, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use rustix::buffer::spare_capacity;
use rustix::io::{pread, retry_on_intr};
use squorum_store::StoreError;
use squorum_store::stub::checksum;
use squorum_uncached::UncachedFile;

use super::format::{FileId, Reference, decode_keys};
use super::ledger::Usage;
use crate::error::file_error;

/// The subdirectory of the store that contains the body files.
pub(crate) const DIRECTORY: &str = "bodies";

type Slot = Mutex<Option<(FileId, Arc<File>)>>;

pub(super) struct Files {
    directory: PathBuf,
    next_number: AtomicU64,
    /// A direct-mapped cache of open files, indexed by file number.
    open: Vec<Slot>,
}

impl Files {
    /// Deletes all body files except for the `expected` ones.
    pub(super) fn open(
        store: &Path,
        expected: &BTreeMap<FileId, Usage>,
        open_files_max: usize,
    ) -> Result<Files, StoreError> {
        let directory = store.join(DIRECTORY);
        let found = list(&directory).map_err(|error| file_error("list", &directory, &error))?;
        // The number of a missing file is still in use.
        let numbers = found.iter().chain(expected.keys()).map(|file| file.number);
        let last = numbers.max().unwrap_or(0);
        let files = Files {
            directory,
            next_number: AtomicU64::new(last + 1),
            open: (0..open_files_max.max(1))
                .map(|_| Slot::default())
                .collect(),
        };
        for file in found.iter().filter(|file| !expected.contains_key(file)) {
            files.remove(*file);
        }
        Ok(files)
    }

    /// Checks that a file exists and is not truncated.
    pub(super) fn check_length(&self, id: FileId, usage: &Usage) -> Result<(), StoreError> {
        let metadata = fs::metadata(self.path(id)).map_err(|error| self.read_error(id, &error))?;
        match metadata.len() > usage.total_bytes {
            true => Ok(()),
            false => Err(self.corruption(id, "is truncated")),
        }
    }

    pub(super) fn next_number(&self) -> u64 {
        self.next_number.load(Ordering::SeqCst)
    }

    pub(super) fn allocate(&self, group: u32) -> FileId {
        let number = self.next_number.fetch_add(1, Ordering::SeqCst);
        FileId { group, number }
    }

    /// Creates a file from `parts` and syncs it. The caller must then sync the directory.
    pub(super) fn write(&self, id: FileId, parts: &mut [IoSlice<'_>]) -> Result<(), StoreError> {
        let path = self.path(id);
        let written = fs::create_dir_all(&self.directory).and_then(|()| write_new(&path, parts));
        written.map_err(|error| file_error("write", &path, &error))
    }

    pub(super) fn sync_directory(&self) -> Result<(), StoreError> {
        // The parent is synced as well, because the directory itself may be new.
        self.directory.ancestors().take(2).try_for_each(|path| {
            let synced = File::open(path).and_then(|directory| directory.sync_all());
            synced.map_err(|error| file_error("sync", path, &error))
        })
    }

    /// Reads `length` bytes at `offset`, or fewer if the file ends first.
    pub(super) fn read(
        &self,
        id: FileId,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, StoreError> {
        let file = self.file(id)?;
        let mut buffer = Vec::with_capacity(length);
        while buffer.len() < length {
            let position = offset + buffer.len() as u64;
            let read = retry_on_intr(|| pread(&*file, spare_capacity(&mut buffer), position));
            if read.map_err(|error| self.read_error(id, &error.into()))? == 0 {
                break;
            }
        }
        Ok(buffer)
    }

    /// Like [`read`](Self::read), but opens the file by its name and bypasses the page cache.
    pub(super) fn read_uncached(
        &self,
        id: FileId,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, StoreError> {
        let read = UncachedFile::open(&self.path(id)).and_then(|file| file.read_at(offset, length));
        read.map_err(|error| self.read_error(id, &error))
    }

    /// Checks that `bytes` starts with the body that `reference` describes.
    pub(super) fn verify(&self, reference: &Reference, bytes: &[u8]) -> Result<(), StoreError> {
        match bytes.get(..reference.length as usize) {
            Some(body) if checksum(body) == reference.checksum => Ok(()),
            _ => {
                let problem = format!("has a checksum mismatch at offset {}", reference.offset);
                Err(self.corruption(reference.file, &problem))
            }
        }
    }

    /// Reads the list of keys, which follows the `body_bytes` bytes of bodies in the file.
    pub(super) fn keys(&self, id: FileId, body_bytes: u64) -> Result<Vec<Vec<u8>>, StoreError> {
        let metadata = self.file(id)?.metadata();
        let length = metadata.map_err(|error| self.read_error(id, &error))?.len();
        let list_bytes = length.saturating_sub(body_bytes) as usize;
        let list = self.read(id, body_bytes, list_bytes)?;
        decode_keys(&list).ok_or_else(|| self.corruption(id, "has a damaged list of keys"))
    }

    /// Deletes a file. If that fails, the file is deleted when the store is next opened.
    pub(super) fn remove(&self, id: FileId) {
        self.slot(id).lock().take_if(|(open, _)| *open == id);
        let path = self.path(id);
        if let Err(error) = fs::remove_file(&path)
            && error.kind() != ErrorKind::NotFound
        {
            tracing::warn!(%error, path = %path.display(), "could not delete an unused body file");
        }
    }

    pub(super) fn corruption(&self, id: FileId, problem: &str) -> StoreError {
        StoreError::Corruption(format!("{} {problem}", self.path(id).display()))
    }

    fn file(&self, id: FileId) -> Result<Arc<File>, StoreError> {
        if let Some((open, file)) = &*self.slot(id).lock()
            && *open == id
        {
            return Ok(Arc::clone(file));
        }
        let file = File::open(self.path(id)).map_err(|error| self.read_error(id, &error))?;
        let file = Arc::new(file);
        *self.slot(id).lock() = Some((id, Arc::clone(&file)));
        Ok(file)
    }

    fn read_error(&self, id: FileId, error: &io::Error) -> StoreError {
        match error.kind() {
            ErrorKind::NotFound => self.corruption(id, "is missing"),
            _ => file_error("read", &self.path(id), error),
        }
    }

    fn slot(&self, id: FileId) -> &Slot {
        &self.open[id.number as usize % self.open.len()]
    }

    fn path(&self, id: FileId) -> PathBuf {
        self.directory.join(id.name())
    }
}

fn write_new(path: &Path, mut parts: &mut [IoSlice<'_>]) -> io::Result<()> {
    let mut file = File::create_new(path)?;
    while !parts.is_empty() {
        match file.write_vectored(parts) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(written) => IoSlice::advance_slices(&mut parts, written),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    file.sync_all()
}

fn list(directory: &Path) -> io::Result<BTreeSet<FileId>> {
    let mut files = BTreeSet::new();
    if directory.try_exists()? {
        for entry in fs::read_dir(directory)? {
            files.extend(entry?.file_name().to_str().and_then(FileId::parse));
        }
    }
    Ok(files)
}
