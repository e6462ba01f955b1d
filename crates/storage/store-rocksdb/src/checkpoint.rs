use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use rocksdb::DB;
use squorum_store::{StoreError, View};

use crate::database::Database;
use crate::error::open_error;
use crate::{Options, RocksCursor};

/// A read-only view of a checkpoint created by
/// [`RocksStore::checkpoint`](crate::RocksStore::checkpoint).
///
/// The view does not write anything other than RocksDB's info log. The directory can be deleted
/// once the view has been dropped.
pub struct CheckpointView {
    db: Database,
    path: PathBuf,
}

impl CheckpointView {
    /// Opens the checkpoint in `directory`. Only the block cache size and the open file limit in
    /// `options` are relevant, because a read-only database does not fill memtables.
    pub fn open(directory: &Path, options: &Options) -> Result<Self, StoreError> {
        let database = options.database(&options.block_cache());
        let db = Database::open(|| DB::open_for_read_only(&database, directory, false));
        Ok(Self {
            db: db.map_err(|error| open_error(directory, error))?,
            path: directory.into(),
        })
    }
}

impl fmt::Debug for CheckpointView {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("CheckpointView")
            .field("path", &self.path)
            .finish()
    }
}

impl View for CheckpointView {
    type Cursor<'a> = RocksCursor<'a>;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let value = self.db.get_pinned(key);
        let value = value.map_err(|error| self.db.damage.record(error))?;
        Ok(value.map(|value| Bytes::copy_from_slice(&value)))
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<RocksCursor<'_>, StoreError> {
        Ok(RocksCursor::for_database(&self.db, range))
    }
}
