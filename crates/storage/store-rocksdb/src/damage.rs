use std::sync::{Arc, OnceLock};

use squorum_store::StoreError;

use crate::error::store_error;

/// Damage that a store has found in its own files: bytes that are not what was written, or that the
/// disk does not give back. Clones tell the same, and do not keep the store open.
#[derive(Clone, Debug, Default)]
pub struct Damage {
    first: Arc<OnceLock<String>>,
}

impl Damage {
    /// The first damage that was met since the store was opened.
    pub fn first(&self) -> Option<&str> {
        self.first.get().map(String::as_str)
    }

    /// Translates the error of an operation, and keeps it if it tells of damage.
    pub(crate) fn note(&self, error: rocksdb::Error) -> StoreError {
        let error = store_error(error);
        if matches!(error, StoreError::Corruption(_) | StoreError::Device(_)) {
            self.first.get_or_init(|| error.to_string());
        }
        error
    }
}
