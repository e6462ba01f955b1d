use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::Snapshot;
use self_cell::self_cell;
use squorum_store::{StoreError, View};

use crate::RocksCursor;
use crate::database::Database;

self_cell!(
    /// A RocksDB snapshot together with the database that it borrows from.
    struct Held {
        owner: Arc<Database>,

        #[not_covariant]
        dependent: Snapshot,
    }
);

/// A point-in-time view of the store.
///
/// A snapshot keeps the database open and prevents deleted rows from being compacted away, so it
/// should not be held for long. Scans of a snapshot do not populate the block cache.
pub struct RocksSnapshot {
    held: Held,
}

impl RocksSnapshot {
    pub(crate) fn new(db: Arc<Database>) -> Self {
        Self {
            held: Held::new(db, |db| db.snapshot()),
        }
    }
}

impl fmt::Debug for RocksSnapshot {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sequence = self
            .held
            .with_dependent(|_, snapshot| snapshot.sequence_number());
        formatter
            .debug_struct("RocksSnapshot")
            .field("sequence", &sequence)
            .finish()
    }
}

impl View for RocksSnapshot {
    type Cursor<'a> = RocksCursor<'a>;

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.held.with_dependent(|db, snapshot| {
            let value = snapshot.get_pinned(key);
            let value = value.map_err(|error| db.damage.record(error))?;
            Ok(value.map(|value| Bytes::copy_from_slice(&value)))
        })
    }

    fn scan(&self, range: Range<&[u8]>) -> Result<RocksCursor<'_>, StoreError> {
        Ok(self.held.with_dependent(|db, snapshot| {
            RocksCursor::new(db, range, |mut options| {
                options.fill_cache(false);
                options.set_snapshot(snapshot);
                db.raw_iterator_opt(options)
            })
        }))
    }
}
