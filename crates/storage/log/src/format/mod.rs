//! The on-disk formats of the log.
//!
//! Every format is versioned and covered by a golden test. Integers are little-endian, and lengths
//! are in bytes.
//!
//! | file | content |
//! |---|---|
//! | `<number>.log` | a [`segment_header`] followed by [`record`]s, the first of which is a [`head`] |
//! | `marker` | two [`marker`] slots |
//! | `spare-<number>` | a freed segment that is waiting to be reused |
//! | `lost-<number>.log` | a segment set aside by `Options::accept_loss`, which is never read again |
//! | `LOCK` | the lock file of the process that has the directory open |

use bytes::{Buf, BufMut, Bytes};

pub(crate) mod head;
pub(crate) mod marker;
pub(crate) mod record;
pub(crate) mod segment_header;
pub(crate) mod tombstone;

use crate::entry::LogId;

/// Maximum number of groups in one log.
pub(crate) const GROUPS_MAX: usize = 1024;
/// Maximum size of a vote, in bytes.
pub(crate) const VOTE_BYTES_MAX: usize = 128;

/// Error returned when bytes do not match the expected format. Only recovery has enough context to
/// decide whether the cause is a torn write or corruption.
#[derive(Debug)]
pub(crate) struct Malformed;

impl From<bytes::TryGetError> for Malformed {
    fn from(_: bytes::TryGetError) -> Self {
        Malformed
    }
}

pub(crate) fn put_id(buffer: &mut Vec<u8>, id: LogId) {
    buffer.put_u64_le(id.term);
    buffer.put_u64_le(id.index);
}

pub(crate) fn take_id(bytes: &mut Bytes) -> Result<LogId, Malformed> {
    let term = bytes.try_get_u64_le()?;
    let index = bytes.try_get_u64_le()?;
    Ok(LogId { term, index })
}

pub(crate) fn put_short(buffer: &mut Vec<u8>, bytes: &[u8]) {
    let length = u16::try_from(bytes.len()).expect("votes are limited to VOTE_BYTES_MAX bytes");
    buffer.put_u16_le(length);
    buffer.put_slice(bytes);
}

pub(crate) fn take_short(bytes: &mut Bytes) -> Result<Bytes, Malformed> {
    let length = usize::from(bytes.try_get_u16_le()?);
    if bytes.len() < length {
        return Err(Malformed);
    }
    Ok(bytes.split_to(length))
}

/// Reads a little-endian integer at a fixed offset in a byte array of known length.
macro_rules! field {
    ($type:ty, $bytes:expr, $at:expr) => {{
        const SIZE: usize = size_of::<$type>();
        let mut raw = [0u8; SIZE];
        raw.copy_from_slice(&$bytes[$at..$at + SIZE]);
        <$type>::from_le_bytes(raw)
    }};
}
pub(crate) use field;

/// Formats bytes as hexadecimal for golden tests, with 16 bytes per line.
#[cfg(test)]
pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes
        .chunks(16)
        .map(|line| {
            line.iter()
                .map(|byte| format!("{byte:02x}"))
                .collect::<String>()
        })
        .collect::<Vec<_>>()
        .join("\n")
}
