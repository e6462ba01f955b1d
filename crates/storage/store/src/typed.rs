//! Helpers for rows whose values are protobuf messages.

use bytes::Bytes;
use prost::Message;

use crate::{Key, StoreError, Txn, View};

/// Reads and decodes the row at `key`.
pub fn get<R: Message + Default, V: View>(view: &V, key: &[u8]) -> Result<Option<R>, StoreError> {
    view.get(key)?.map(decode).transpose()
}

pub fn put<R: Message, T: Txn>(txn: &mut T, key: impl Into<Key>, row: &R) {
    txn.put_bytes(key, row.encode_to_vec().into());
}

/// Like [`put`], but for a row that is known not to exist.
pub fn insert<R: Message, T: Txn>(txn: &mut T, key: impl Into<Key>, row: &R) {
    txn.insert(key, row.encode_to_vec().into());
}

/// Decodes a row. A decoding failure is reported as corruption, because Squorum only writes valid
/// rows.
pub fn decode<R: Message + Default>(value: Bytes) -> Result<R, StoreError> {
    R::decode(value).map_err(|error| {
        let path = std::any::type_name::<R>();
        let name = path.rsplit("::").next().unwrap_or(path);
        StoreError::Corruption(format!("could not decode {name}: {error}"))
    })
}
