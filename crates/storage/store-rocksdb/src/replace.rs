//! Atomic replacement of a key range by ingesting SST files.
//!
//! The range is split into contiguous parts, and one SST file is built for each part. The file
//! contains the new rows of that part and a range tombstone that covers it. The tombstone does not
//! delete rows in the same file, because everything in an ingested file has the same sequence
//! number. All files are added in a single manifest update, so the old rows disappear and the new
//! rows appear atomically, both for readers and across a crash.
//!
//! A crash is safe at each step:
//!
//! 1. While the files are being built, they are in the scratch directory and are not part of the
//!    database.
//! 2. All earlier commits are then flushed, so that no old row remains in a memtable.
//! 3. The files are hard-linked into the database directory and synced. If the manifest has not
//!    been updated yet, RocksDB deletes these links the next time the database is opened.
//! 4. Once the manifest has been updated, the replacement is complete. Any files left in the
//!    scratch directory are only extra links and can safely be deleted.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use rocksdb::{DB, IngestExternalFileOptions, SstFileWriter};
use squorum_store::{CheckedRows, StoreError};

use crate::error::{file_error, store_error};

/// Target size of each SST file, measured in bytes of keys and values.
const TABLE_BYTES: usize = 64 << 20;

type Rows<'a> = dyn Iterator<Item = Result<(Bytes, Bytes), StoreError>> + 'a;

/// SST files that are ready to be ingested. The files are deleted when this value is dropped.
pub(crate) struct Tables {
    directory: PathBuf,
    files: Vec<PathBuf>,
}

/// Builds and syncs the SST files for `range` in a new subdirectory of `scratch`.
pub(crate) fn build(
    options: &rocksdb::Options,
    range: Range<Bytes>,
    rows: &mut Rows<'_>,
    scratch: &Path,
) -> Result<Tables, StoreError> {
    build_parts(options, range, rows, scratch, TABLE_BYTES)
}

fn build_parts(
    options: &rocksdb::Options,
    range: Range<Bytes>,
    rows: &mut Rows<'_>,
    scratch: &Path,
    part_bytes: usize,
) -> Result<Tables, StoreError> {
    let mut rows = CheckedRows::new(range.clone(), rows)?.peekable();
    let mut tables = Tables::new(scratch)?;
    let mut start = range.start;
    loop {
        let path = tables.next_file();
        let mut writer = SstFileWriter::create(options);
        writer.open(&path).map_err(store_error)?;
        let mut bytes = 0;
        while bytes < part_bytes
            && let Some(row) = rows.next()
        {
            let (key, value) = row?;
            bytes += key.len() + value.len();
            writer.put(key, value).map_err(store_error)?;
        }
        let next_start = match rows.peek() {
            Some(Ok((key, _))) => Some(key.clone()),
            Some(Err(error)) => return Err(error.clone()),
            None => None,
        };
        let end = next_start.as_ref().unwrap_or(&range.end);
        writer.delete_range(&start, end).map_err(store_error)?;
        // `finish` also syncs the file.
        writer.finish().map_err(store_error)?;
        match next_start {
            Some(next) => start = next,
            None => return Ok(tables),
        }
    }
}

impl Tables {
    fn new(scratch: &Path) -> Result<Self, StoreError> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        std::fs::create_dir_all(scratch).map_err(|error| file_error("create", scratch, &error))?;
        loop {
            // Retry with the next number if an earlier process left a directory with this name.
            let number = NEXT.fetch_add(1, Ordering::Relaxed);
            let directory = scratch.join(format!("range-{}-{number}", std::process::id()));
            match std::fs::create_dir(&directory) {
                Ok(()) => {
                    return Ok(Self {
                        directory,
                        files: Vec::new(),
                    });
                }
                Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(file_error("create", &directory, &error)),
            }
        }
    }

    fn next_file(&mut self) -> PathBuf {
        let path = self.directory.join(format!("{:06}.sst", self.files.len()));
        self.files.push(path.clone());
        path
    }

    /// Atomically ingests the files into `db`, together with the `additional` ones.
    pub(crate) fn ingest(&self, db: &DB, additional: Option<&Tables>) -> Result<(), StoreError> {
        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        options.set_snapshot_consistency(true);
        options.set_allow_global_seqno(true);
        // We flushed earlier, but writes to other key ranges may have been added to the memtable
        // since then. Allow RocksDB to flush again if it needs to, instead of failing the
        // ingestion.
        options.set_allow_blocking_flush(true);
        let additional = additional.iter().flat_map(|tables| &tables.files);
        let files = self.files.iter().chain(additional).collect();
        db.ingest_external_file_opts(&options, files)
            .map_err(store_error)
    }
}

impl Drop for Tables {
    fn drop(&mut self) {
        // Ignore errors, because the only consequence is that unused files remain in the scratch
        // directory.
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use squorum_store::{Cursor, Store, View, WriteBatch};

    use super::*;
    use crate::{Options, RocksStore};

    /// Replaces a range using a separate SST file for each new row. The files' range tombstones
    /// must delete all of the old rows, including those that fall between two files, but none of
    /// the new rows.
    #[test]
    fn parts_cover_the_range_without_a_gap() {
        let directory = tempfile::tempdir().unwrap();
        let options = Options::default();
        let store = RocksStore::open(&directory.path().join("db"), &options).unwrap();
        let key = |number: u32| Bytes::copy_from_slice(&number.to_be_bytes());
        // Write an old row for every key, spread over several SST files and the memtable.
        for third in 0..3 {
            let mut batch = WriteBatch::new();
            (0..100)
                .filter(|number| number % 3 == third)
                .for_each(|number| {
                    batch.put(key(number), "old");
                });
            store.commit(batch).unwrap();
            if third < 2 {
                store.flush().unwrap();
            }
        }
        let mut rows = (10..90)
            .step_by(5)
            .map(|number| Ok((key(number), Bytes::from("new"))));
        let database = options.database(&options.block_cache());
        let scratch = directory.path().join("scratch");
        let tables = build_parts(&database, key(8)..key(92), &mut rows, &scratch, 1).unwrap();
        assert_eq!(tables.files.len(), 16);
        tables.ingest(store.db(), None).unwrap();
        drop(tables);
        assert_eq!(
            std::fs::read_dir(&scratch).unwrap().count(),
            0,
            "the scratch directory should be empty"
        );

        let mut cursor = store.scan(&[0; 4]..&[9; 4]).unwrap();
        let mut found = Vec::new();
        while let Some((key, value)) = cursor.next().unwrap() {
            found.push((u32::from_be_bytes(key.try_into().unwrap()), value == b"new"));
        }
        let expect: Vec<_> = (0..100)
            .filter_map(|number| match number {
                8..92 => ((10..90).contains(&number) && number % 5 == 0).then_some((number, true)),
                _ => Some((number, false)),
            })
            .collect();
        assert_eq!(found, expect);
    }
}
