use std::io;

use squorum_store::StoreError;
use squorum_types::GroupId;
use thiserror::Error;

use crate::codec::CodecError;

/// Error returned when a snapshot cannot be read, sent or installed. A snapshot that fails is never
/// partially installed.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum SnapshotError {
    #[error(transparent)]
    Store(#[from] StoreError),

    #[error(transparent)]
    Codec(#[from] CodecError),

    #[error("corrupt snapshot chunk: {0}")]
    Damaged(&'static str),

    #[error("the snapshot is truncated")]
    Truncated,

    #[error("received a snapshot of group {}, but expected group {}", found.0, expected.0)]
    WrongGroup { found: GroupId, expected: GroupId },
}

impl From<SnapshotError> for io::Error {
    fn from(error: SnapshotError) -> Self {
        io::Error::other(error)
    }
}
