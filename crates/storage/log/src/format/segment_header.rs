//! The format of the 64-byte header at the start of each segment.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 8 | magic |
//! | 8 | 1 | version |
//! | 9 | 7 | 0 |
//! | 16 | 8 | segment number, which is also used in the file name |
//! | 24 | 8 | sequence number of the first record |
//! | 32 | 8 | sequence number of the last record in the previous segment |
//! | 40 | 4 | checksum of the last record in the previous segment |
//! | 44 | 16 | 0 |
//! | 60 | 4 | crc32c of the preceding 60 bytes |
//!
//! The header's checksum seeds the checksum chain of the segment's records. Segment numbers always
//! increase and are never reused, so data written under a different number cannot continue the
//! chain, even if it contains the same entries.
//!
//! A segment is only started after the previous one has been synced. A valid header therefore
//! proves that the previous segment must extend to the record that the header identifies.

use bytes::BufMut;

use super::field;

pub(crate) const HEADER_BYTES: usize = 64;
const VERSION: u8 = 1;
const MAGIC: &[u8; 8] = b"SQUOLOG\0";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentHeader {
    pub(crate) number: u64,
    pub(crate) first_sequence: u64,
    pub(crate) previous_sequence: u64,
    pub(crate) previous_checksum: u32,
}

/// The result of decoding a segment header.
pub(crate) enum Decoded {
    /// The header is valid. The second field is the initial value of the segment's checksum chain.
    Valid(SegmentHeader, u32),
    Unsupported(u8),
    Invalid,
}

impl SegmentHeader {
    /// Appends the encoded header to `buffer` and returns the seed for the segment's checksum
    /// chain.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) -> u32 {
        let start = buffer.len();
        buffer.put_slice(MAGIC);
        buffer.put_u8(VERSION);
        buffer.put_bytes(0, 7);
        buffer.put_u64_le(self.number);
        buffer.put_u64_le(self.first_sequence);
        buffer.put_u64_le(self.previous_sequence);
        buffer.put_u32_le(self.previous_checksum);
        buffer.put_bytes(0, 16);
        let seed = crc32c::crc32c(&buffer[start..]);
        buffer.put_u32_le(seed);
        seed
    }

    pub(crate) fn decode(bytes: &[u8; HEADER_BYTES]) -> Decoded {
        let seed = field!(u32, bytes, 60);
        if bytes[..8] != MAGIC[..] || crc32c::crc32c(&bytes[..60]) != seed {
            return Decoded::Invalid;
        }
        if bytes[8] != VERSION {
            return Decoded::Unsupported(bytes[8]);
        }
        let header = SegmentHeader {
            number: field!(u64, bytes, 16),
            first_sequence: field!(u64, bytes, 24),
            previous_sequence: field!(u64, bytes, 32),
            previous_checksum: field!(u32, bytes, 40),
        };
        Decoded::Valid(header, seed)
    }
}

#[cfg(test)]
mod tests {
    use super::super::hex;
    use super::*;

    #[test]
    fn golden() {
        let header = SegmentHeader {
            number: 5,
            first_sequence: 0x1001,
            previous_sequence: 0x1000,
            previous_checksum: 0xaabb_ccdd,
        };
        let mut bytes = Vec::new();
        let seed = header.encode(&mut bytes);
        assert_eq!(
            hex(&bytes),
            "5351554f4c4f47000100000000000000\n\
             05000000000000000110000000000000\n\
             0010000000000000ddccbbaa00000000\n\
             0000000000000000000000003250a9fe"
        );
        let mut raw: [u8; HEADER_BYTES] = bytes.try_into().expect("64 bytes");
        assert!(
            matches!(SegmentHeader::decode(&raw), Decoded::Valid(h, s) if h == header && s == seed)
        );
        raw[17] ^= 1;
        assert!(matches!(SegmentHeader::decode(&raw), Decoded::Invalid));
    }
}
