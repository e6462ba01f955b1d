//! Helpers for reading and writing typed rows.

use squorum_store::StoreError;
pub(crate) use squorum_store::typed::{decode, get, insert, put};

pub(crate) fn corrupt(what: &str) -> StoreError {
    StoreError::Corruption(what.to_owned())
}
