//! The format of a log record, which consists of a 48-byte header followed by the payload.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 4 | crc32c of the rest of the record, including the payload |
//! | 4 | 4 | checksum of the previous record, or of the segment header for the first record |
//! | 8 | 4 | payload length |
//! | 12 | 1 | version |
//! | 13 | 1 | kind |
//! | 14 | 1 | flags |
//! | 15 | 1 | 0 |
//! | 16 | 8 | sequence number |
//! | 24 | 4 | group |
//! | 28 | 4 | seal: the segment's checksum seed in the first record of a batch, otherwise 0 |
//! | 32 | 8 | term |
//! | 40 | 8 | index |
//!
//! The checksums form a chain, and the sequence number increases by one with each record. A stale
//! record in a recycled segment can therefore never be mistaken for the next record. Because each
//! record stores the checksum of its predecessor, it can also be verified without reading any
//! earlier records.
//!
//! A batch is only written after the previous one has been synced, so a sealed record proves that
//! every record before it was durable. Neither a recycled segment nor a payload knows the seed.

use bytes::BufMut;

use super::{Malformed, field};
use crate::entry::LogId;

pub(crate) const HEADER_BYTES: usize = 48;
pub(crate) const SEAL_OFFSET: usize = 28;
pub(crate) const VERSION: u8 = 1;
/// Flag for a truncation record that removes all entries. The record's term and index are ignored.
pub(crate) const FLAG_NOTHING_KEPT: u8 = 1;

/// The type of a record. Values 8 to 15 are reserved for node-level records, such as snapshot
/// intents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Kind {
    /// The state of all groups, written as the first record of a segment.
    Head = 1,
    Append = 2,
    Vote = 3,
    Committed = 4,
    Truncate = 5,
    Purge = 6,
    /// Drops a group's entries. The payload is a [`tombstone`](super::tombstone).
    Forget = 7,
}

impl Kind {
    fn from_number(number: u8) -> Option<Kind> {
        Some(match number {
            1 => Kind::Head,
            2 => Kind::Append,
            3 => Kind::Vote,
            4 => Kind::Committed,
            5 => Kind::Truncate,
            6 => Kind::Purge,
            7 => Kind::Forget,
            _ => return None,
        })
    }
}

/// The decoded header of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) checksum: u32,
    pub(crate) previous: u32,
    pub(crate) length: u32,
    pub(crate) version: u8,
    pub(crate) kind_number: u8,
    pub(crate) flags: u8,
    pub(crate) sequence: u64,
    pub(crate) group: u32,
    pub(crate) seal: u32,
    pub(crate) id: LogId,
}

impl Header {
    pub(crate) fn new(kind: Kind, group: u32, id: LogId) -> Header {
        Header {
            checksum: 0,
            previous: 0,
            length: 0,
            version: VERSION,
            kind_number: kind as u8,
            flags: 0,
            sequence: 0,
            group,
            seal: 0,
            id,
        }
    }

    /// Appends the header for `payload` to `buffer` and returns the record's checksum. The caller
    /// must set `previous` and `sequence` first, and must write the payload after the header.
    pub(crate) fn encode(&self, payload: &[u8], buffer: &mut Vec<u8>) -> u32 {
        let start = buffer.len();
        let length =
            u32::try_from(payload.len()).expect("payloads are smaller than SEGMENT_BYTES_MAX");
        buffer.reserve(HEADER_BYTES);
        buffer.put_u32_le(0);
        buffer.put_u32_le(self.previous);
        buffer.put_u32_le(length);
        buffer.put_slice(&[self.version, self.kind_number, self.flags, 0]);
        buffer.put_u64_le(self.sequence);
        buffer.put_u32_le(self.group);
        buffer.put_u32_le(self.seal);
        buffer.put_u64_le(self.id.term);
        buffer.put_u64_le(self.id.index);
        let checksum = crc32c::crc32c_append(crc32c::crc32c(&buffer[start + 4..]), payload);
        buffer[start..start + 4].copy_from_slice(&checksum.to_le_bytes());
        checksum
    }

    /// Decodes a header without validating its fields.
    pub(crate) fn decode(bytes: &[u8; HEADER_BYTES]) -> Header {
        Header {
            checksum: field!(u32, bytes, 0),
            previous: field!(u32, bytes, 4),
            length: field!(u32, bytes, 8),
            version: bytes[12],
            kind_number: bytes[13],
            flags: bytes[14],
            sequence: field!(u64, bytes, 16),
            group: field!(u32, bytes, 24),
            seal: field!(u32, bytes, SEAL_OFFSET),
            id: LogId {
                term: field!(u64, bytes, 32),
                index: field!(u64, bytes, 40),
            },
        }
    }

    /// Returns the kind of the record, or `None` if its version or kind is not supported.
    pub(crate) fn kind(&self) -> Option<Kind> {
        (self.version == VERSION)
            .then(|| Kind::from_number(self.kind_number))
            .flatten()
    }

    /// Returns the size of the record in bytes, including the header.
    pub(crate) fn record_bytes(&self) -> u64 {
        HEADER_BYTES as u64 + u64::from(self.length)
    }
}

/// Verifies the checksum of a complete record.
pub(crate) fn verify(record: &[u8]) -> Result<(), Malformed> {
    let Some((checksum, rest)) = record.split_first_chunk::<4>() else {
        return Err(Malformed);
    };
    if crc32c::crc32c(rest) == u32::from_le_bytes(*checksum) {
        Ok(())
    } else {
        Err(Malformed)
    }
}

#[cfg(test)]
mod tests {
    use super::super::hex;
    use super::*;

    #[test]
    fn golden() {
        let mut header = Header::new(Kind::Append, 7, LogId::new(3, 0x0102));
        header.previous = 0xaabb_ccdd;
        header.sequence = 0x1122;
        let mut bytes = Vec::new();
        header.checksum = header.encode(b"hello", &mut bytes);
        bytes.put_slice(b"hello");
        header.length = 5;
        assert_eq!(
            hex(&bytes),
            "c6f6a7c2ddccbbaa0500000001020000\n\
             22110000000000000700000000000000\n\
             03000000000000000201000000000000\n\
             68656c6c6f"
        );
        verify(&bytes).expect("the checksum should match");
        let raw = bytes
            .first_chunk()
            .expect("the record should start with a header");
        assert_eq!(Header::decode(raw), header);
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            verify(&damaged).expect_err("a flipped bit should be detected");
        }
    }
}
