//! Stores message bodies in immutable files outside the LSM tree, so that flushes and compactions do
//! not write them again. The tree holds a [`Reference`] in place of each body. See ADR 28.
//!
//! Invariants:
//!
//! 1. A file and its directory entry are synced before any reference to it is committed.
//! 2. The batch that adds or removes a reference also updates the [`ledger`]. After a crash, the
//!    ledger therefore lists exactly the files that the surviving rows refer to.
//! 3. A file is deleted only when the removal of its last reference has been flushed, and no reader
//!    can still see that reference.
//! 4. Only a caller replaces the reference to a damaged body. The damage may be temporary, and the
//!    file may hold the last copy.

mod commit;
mod files;
mod format;
mod incoming;
mod ledger;
mod reader;
mod relocate;
mod retention;
mod scrub;
mod uncached;
mod writer;

use std::ops::Range;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use rocksdb::DB;
use squorum_store::StoreError;
use squorum_store::stub::Describe;

pub(crate) use self::files::DIRECTORY;
use self::files::Files;
pub(crate) use self::format::Reference;
pub(crate) use self::incoming::IncomingRows;
use self::ledger::Ledger;
pub(crate) use self::ledger::is_ledger_key;
pub(crate) use self::reader::BodyReader;
pub(crate) use self::relocate::Urgency;
pub(crate) use self::retention::Pin;
use self::retention::Retention;
pub(crate) use self::writer::NewFiles;

pub(crate) struct Bodies {
    files: Files,
    /// Held during every operation that changes references, including its I/O.
    writer: Mutex<()>,
    /// This lock is never held during I/O.
    ledger: Mutex<Ledger>,
    retention: Retention,
    is_enabled: AtomicBool,
    /// Set once new references have outlines.
    describe: OnceLock<Describe>,
}

impl Bodies {
    /// Loads the ledger, and deletes the files that a crash has left without references.
    pub(crate) fn open(db: &DB, path: &Path, open_files_max: usize) -> Result<Bodies, StoreError> {
        let ledger = Ledger::load(db)?;
        Ok(Bodies {
            files: Files::open(path, ledger.usages(), open_files_max)?,
            writer: Mutex::default(),
            ledger: Mutex::new(ledger),
            retention: Retention::default(),
            // The directory shows that files were enabled before, so log replay can already use them.
            is_enabled: AtomicBool::new(path.join(DIRECTORY).is_dir()),
            describe: OnceLock::new(),
        })
    }

    /// Allows new files to be written. Existing files can always be read.
    pub(crate) fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    pub(crate) fn enable_stubs(&self, describe: Describe) {
        self.describe.get_or_init(|| describe);
    }

    /// Opens a view of the database. The files that it refers to are kept until the pin is dropped.
    pub(crate) fn pin<T>(&self, open: impl FnOnce() -> T) -> (Pin, T) {
        let pin = self.retention.pin();
        let view = open();
        pin.limit_to(self.files.next_number());
        (pin, view)
    }

    pub(crate) fn reader(&self) -> BodyReader<'_> {
        BodyReader::new(&self.files)
    }

    /// Runs `flush`, and then deletes the files that had no references before it started.
    pub(crate) fn flush(
        &self,
        flush: impl FnOnce() -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mark = self.retention.mark();
        flush()?;
        self.retention.flushed(mark);
        self.delete_unused();
        Ok(())
    }

    /// Returns `true` if a flush would allow a file to be deleted.
    pub(crate) fn awaits_flush(&self) -> bool {
        self.retention.awaits_flush()
    }

    pub(crate) fn delete_unused(&self) {
        for file in self.retention.take_unused() {
            self.files.remove(file);
        }
    }

    /// Runs `ingest`, which must durably replace the rows in `range` with rows that refer to the
    /// `new` files. If it is given a range of ledger rows, it must replace that in the same atomic step.
    pub(crate) fn replace(
        &self,
        range: &Range<Bytes>,
        new: &NewFiles,
        ingest: impl FnOnce(Option<(Range<Bytes>, Vec<(Bytes, Bytes)>)>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let _writer = self.writer.lock();
        let old = self.ledger.lock().groups_in(range)?;
        let old = old.iter().flat_map(|it| [*it.start(), *it.end()]);
        let groups = old.chain(new.files.iter().map(|file| file.group));
        let Some((first, last)) = groups.clone().min().zip(groups.max()) else {
            return ingest(None);
        };
        let update = Ledger::default().prepare(new.changes.clone())?;
        let rows = update
            .rows()
            .filter_map(|(key, value)| Some((key.into(), value?.into())));
        let mut rows = Vec::from_iter(rows);
        rows.sort();
        ingest(Some((ledger::key_range(&(first..=last)), rows)))?;
        let mut ledger = self.ledger.lock();
        let files = ledger.remove_groups(&(first..=last));
        ledger.apply(update);
        drop(ledger);
        self.retention.retire_flushed(files);
        Ok(())
    }

    /// Returns the size of the files that have references, including their deleted bodies.
    pub(crate) fn stored_bytes(&self) -> u64 {
        self.ledger.lock().stored_bytes()
    }

    /// Returns the size of the bodies of the partitions in `range`.
    pub(crate) fn bytes_in(&self, range: &Range<Bytes>) -> u64 {
        self.ledger.lock().bytes_in(range)
    }
}
