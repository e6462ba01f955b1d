use std::sync::{Arc, OnceLock};

use squorum_store::StoreError;

use crate::error::store_error;

/// Records whether the store has encountered corrupt data or a device error. Clones share the same
/// state and do not keep the database open.
#[derive(Clone, Debug, Default)]
pub struct Damage {
    first: Arc<OnceLock<String>>,
}

impl Damage {
    /// Returns the message of the first corruption or device error since the store was opened.
    pub fn first(&self) -> Option<&str> {
        self.first.get().map(String::as_str)
    }

    /// Converts a RocksDB error to a [`StoreError`], and records it if it indicates corruption or a
    /// device failure.
    pub(crate) fn record(&self, error: rocksdb::Error) -> StoreError {
        self.note(store_error(error))
    }

    /// Like [`record`](Self::record), but for an error that has already been converted.
    pub(crate) fn note(&self, error: StoreError) -> StoreError {
        if error.is_damage() {
            self.first.get_or_init(|| error.to_string());
        }
        error
    }
}
