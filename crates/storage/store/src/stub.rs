//! The format of a stub, which takes the place of a message body that cannot be read.
//!
//! A message row consists of a head and a body. When a store moves a row to a file, it keeps an
//! *outline* of it: the head, a label that identifies the message, and the body's checksum. If the
//! file is damaged, the store builds a row from the outline, with a stub in place of the body.
//!
//! A stub is padded to the length of the body. Everything that depends on the size of a row is
//! therefore the same on a replica that has the stub as on one that has the body.
//!
//! `docs/internals/storage-formats.md` specifies both formats.

use bytes::{Buf, BufMut, Bytes};
use twox_hash::XxHash3_64;

/// No protobuf message starts with a zero, so a reader that overlooks a stub cannot decode it.
const MAGIC: &[u8; 5] = b"\0stub";
const FIXED_BYTES: usize = MAGIC.len() + 4 + 4 + 1 + 2;

/// Returns the length of a message row's head, and appends the row's label to the buffer. The label
/// should fit into the given number of bytes after the head. Returns `None` if the row is a stub or
/// is malformed.
pub type Describe = fn(row: &[u8], room: usize, label: &mut Vec<u8>) -> Option<usize>;

/// Identifies the body that a stub stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BodyId {
    /// The key of the row in which the body was found to be damaged.
    pub origin: Bytes,
    pub length: u32,
    pub checksum: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stub {
    pub body: BodyId,
    pub label: Bytes,
    /// The bytes that have been appended to the stub, as they would have been to the body.
    pub suffix: Bytes,
}

pub fn checksum(bytes: &[u8]) -> u32 {
    XxHash3_64::oneshot(bytes) as u32
}

/// Appends the outline of a row to `buffer`. Returns `false`, and appends nothing, if the row cannot
/// have one.
pub fn encode_outline(describe: Describe, key: &[u8], row: &[u8], buffer: &mut Vec<u8>) -> bool {
    let start = buffer.len();
    let room = row.len().saturating_sub(FIXED_BYTES + key.len());
    let head_bytes = describe(row, room, buffer).and_then(|bytes| u8::try_from(bytes).ok());
    let fits = |bytes: &u8| usize::from(*bytes) + buffer.len() - start <= room;
    let Some(head_bytes) = head_bytes.filter(fits) else {
        buffer.truncate(start);
        return false;
    };
    let (head, body) = row.split_at(head_bytes.into());
    buffer.put_slice(head);
    buffer.put_u32_le(checksum(body));
    buffer.put_u8(head_bytes);
    true
}

/// Builds the row that replaces an unreadable row of `row_bytes` bytes. Returns `None` if the outline
/// is empty or malformed.
pub fn row_from_outline(key: &[u8], outline: &[u8], row_bytes: usize) -> Option<Bytes> {
    let (head_bytes, rest) = outline.split_last()?;
    let (rest, checksum) = rest.split_last_chunk::<4>()?;
    let (label, head) = rest.split_at(rest.len().checked_sub(usize::from(*head_bytes))?);
    let mut row = Vec::with_capacity(row_bytes);
    row.put_slice(head);
    row.put_slice(MAGIC);
    row.put_u32_le(row_bytes.checked_sub(head.len())?.try_into().ok()?);
    row.put_slice(checksum);
    row.put_u8(key.len().try_into().ok()?);
    row.put_u16_le(label.len().try_into().ok()?);
    row.put_slice(key);
    row.put_slice(label);
    row.put_bytes(0, row_bytes.checked_sub(row.len())?);
    Some(row.into())
}

/// Returns `true` if the part of a row that follows its head is a stub.
#[inline]
pub fn is_stub(body: &[u8]) -> bool {
    body.starts_with(MAGIC)
}

impl Stub {
    /// Returns `None` if `body` is not a stub.
    pub fn decode(body: &[u8]) -> Option<Stub> {
        let mut rest = body.strip_prefix(MAGIC)?;
        let (length, checksum) = (rest.try_get_u32_le().ok()?, rest.try_get_u32_le().ok()?);
        let (key_bytes, label_bytes) = (rest.try_get_u8().ok()?, rest.try_get_u16_le().ok()?);
        let origin = Bytes::copy_from_slice(rest.split_off(..usize::from(key_bytes))?);
        Some(Stub {
            body: BodyId {
                origin,
                length,
                checksum,
            },
            label: Bytes::copy_from_slice(rest.get(..label_bytes.into())?),
            suffix: Bytes::copy_from_slice(body.get(length as usize..)?),
        })
    }
}

impl BodyId {
    /// Returns the body, if `candidate` starts with it.
    pub fn find_in<'a>(&self, candidate: &'a [u8]) -> Option<&'a [u8]> {
        let body = candidate.get(..self.length as usize)?;
        (checksum(body) == self.checksum).then_some(body)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const ROW: &[u8] = b"head: a body that is long enough for a stub";

    fn describe(_: &[u8], _: usize, label: &mut Vec<u8>) -> Option<usize> {
        label.put_slice(b"id");
        Some(5)
    }

    #[test]
    fn formats_are_stable() {
        let mut outline = Vec::new();
        assert!(encode_outline(describe, b"key", ROW, &mut outline));
        let sum = checksum(&ROW[5..]).to_le_bytes();
        assert_eq!(outline, [b"idhead:", &sum[..], &[5]].concat());
        let row = row_from_outline(b"key", &outline, ROW.len()).unwrap();
        let fields = [
            b"head:\0stub\x26\0\0\0",
            &sum[..],
            b"\x03\x02\0keyid",
            &[0; 17],
        ];
        assert_eq!(row, fields.concat());
    }

    #[test]
    fn stub_accepts_only_its_own_body_and_keeps_what_was_appended() {
        let mut outline = Vec::new();
        encode_outline(describe, b"key", ROW, &mut outline);
        let row = row_from_outline(b"key", &outline, ROW.len()).unwrap();
        let stub = Stub::decode(&[&row[5..], b"+"].concat()).unwrap();
        assert_eq!((&stub.label[..], &stub.suffix[..]), (&b"id"[..], &b"+"[..]));
        let longer = [&ROW[5..], b"+"].concat();
        assert_eq!(stub.body.find_in(&longer), Some(&ROW[5..]));
        for other in [&ROW[4..], &ROW[6..], &row[5..]] {
            assert_eq!(stub.body.find_in(other), None);
        }
    }

    #[test]
    fn row_without_room_for_a_stub_has_no_outline() {
        let mut buffer = vec![7];
        assert!(!encode_outline(describe, b"key", &ROW[..25], &mut buffer));
        assert_eq!(buffer, [7]);
        assert!(encode_outline(describe, b"key", &ROW[..26], &mut buffer));
        assert!(row_from_outline(b"key", &buffer[1..], 26).is_some());
    }
}
