use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::Snapshot;
use self_cell::self_cell;
use squorum_store::{StoreError, View};

use crate::RocksCursor;
use crate::bodies::Pin;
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
    _pin: Pin,
}

impl RocksSnapshot {
    pub(crate) fn new(db: &Arc<Database>) -> Self {
        let (pin, held) = db
            .bodies
            .pin(|| Held::new(Arc::clone(db), |db| db.snapshot()));
        Self { held, _pin: pin }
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
        self.held
            .with_dependent(|db, snapshot| db.resolve(key, snapshot.get_pinned(key)))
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
