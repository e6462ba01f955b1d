//! The formats of body files and references, which `docs/internals/storage-formats.md` specifies.

use bytes::{Buf, BufMut, Bytes};
use prost::encoding::{decode_varint, encode_varint};
use squorum_store::stub::{checksum, row_from_outline};
use squorum_store::{BodyOwner, StoreError, body_owner};

const REFERENCE_TAG: u8 = 0xFF;
const KEYS_VERSION: u8 = 1;

/// Identifies a body file. All bodies in a file belong to the same Raft group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FileId {
    pub(super) group: u32,
    /// Files are numbered in order of creation, across all groups.
    pub(super) number: u64,
}

impl FileId {
    pub(super) fn name(self) -> String {
        format!("{}-{:08}.body", self.group, self.number)
    }

    pub(super) fn parse(name: &str) -> Option<FileId> {
        let (group, number) = name.strip_suffix(".body")?.split_once('-')?;
        Some(FileId {
            group: group.parse().ok()?,
            number: number.parse().ok()?,
        })
    }
}

pub(super) fn group_of(owner: &BodyOwner) -> u32 {
    owner.as_slice().get_u32()
}

/// The location of a body. The LSM tree stores it as the value of the message's row, followed by
/// the row's [outline](squorum_store::stub).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reference {
    pub(super) file: FileId,
    pub(super) offset: u64,
    pub(super) length: u32,
    pub(super) checksum: u32,
    /// The length of the outline. It is 0 for a reference from before feature level 14.
    pub(super) outline_bytes: usize,
}

impl Reference {
    pub(super) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(REFERENCE_TAG);
        for number in [self.file.number, self.offset, self.length.into()] {
            encode_varint(number, buffer);
        }
        buffer.put_u32_le(self.checksum);
    }

    pub(crate) fn length(&self) -> u64 {
        self.length.into()
    }

    pub(crate) fn has_outline(&self) -> bool {
        self.outline_bytes > 0
    }

    /// Builds a row with a stub from the outline in `value`, which is the encoded reference.
    pub(super) fn stub(&self, key: &[u8], value: &[u8]) -> Option<Bytes> {
        let outline = &value[value.len() - self.outline_bytes..];
        row_from_outline(key, outline, self.length as usize)
    }

    /// Decodes the value of a row. Returns `None` if it is not a reference.
    pub(crate) fn decode(key: &[u8], value: &[u8]) -> Result<Option<Reference>, StoreError> {
        let (Some(owner), Some(mut rest)) = (body_owner(key), value.strip_prefix(&[REFERENCE_TAG]))
        else {
            return Ok(None);
        };
        let mut decode = || {
            Some(Reference {
                file: FileId {
                    group: group_of(owner),
                    number: decode_varint(&mut rest).ok()?,
                },
                offset: decode_varint(&mut rest).ok()?,
                length: decode_varint(&mut rest).ok()?.try_into().ok()?,
                checksum: rest.try_get_u32_le().ok()?,
                outline_bytes: rest.len(),
            })
        };
        let malformed = || StoreError::Corruption("malformed reference to a message body".into());
        decode().map(Some).ok_or_else(malformed)
    }
}

/// Encodes the list of keys that follows the bodies in a file. Each key omits the prefix that it
/// shares with its predecessor.
pub(super) fn encode_keys<'a>(keys: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
    let (mut buffer, mut previous) = (vec![KEYS_VERSION], &[][..]);
    for key in keys {
        let shared = key.iter().zip(previous).take_while(|(a, b)| a == b).count();
        encode_varint(shared as u64, &mut buffer);
        encode_varint((key.len() - shared) as u64, &mut buffer);
        buffer.put_slice(&key[shared..]);
        previous = key;
    }
    buffer.put_u32_le(checksum(&buffer));
    buffer
}

/// Returns `None` if the list is damaged.
pub(super) fn decode_keys(bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    let (list, stored) = bytes.split_last_chunk()?;
    if checksum(list) != u32::from_le_bytes(*stored) {
        return None;
    }
    let (mut rest, mut keys) = (list.strip_prefix(&[KEYS_VERSION])?, Vec::new());
    while !rest.is_empty() {
        let shared = decode_varint(&mut rest).ok()? as usize;
        let length = decode_varint(&mut rest).ok()? as usize;
        let previous = keys.last().map_or(&[][..], Vec::as_slice);
        keys.push([previous.get(..shared)?, rest.split_off(..length)?].concat());
    }
    Some(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &[u8] = b"\0\0\0\x03\x0c0123456789 and a suffix";

    #[test]
    fn the_reference_format_is_stable() {
        let reference = Reference {
            file: FileId {
                group: 3,
                number: 7,
            },
            offset: 300,
            length: 5,
            checksum: checksum(b""),
            outline_bytes: 0,
        };
        let mut value = Vec::new();
        reference.encode(&mut value);
        assert_eq!(value, b"\xff\x07\xac\x02\x05\xc2\x94\xd3\x38");
        assert_eq!(Reference::decode(KEY, &value), Ok(Some(reference)));
        assert_eq!(Reference::decode(&KEY[1..], &value), Ok(None));
        assert!((1..value.len()).all(|end| Reference::decode(KEY, &value[..end]).is_err()));
        assert_eq!(reference.file.name(), "3-00000007.body");
        assert_eq!(FileId::parse("3-00000007.body"), Some(reference.file));
    }

    #[test]
    fn the_key_list_format_is_stable() {
        let keys = [b"abc".to_vec(), b"abd".to_vec(), b"b".to_vec()];
        let mut list = encode_keys(keys.iter().map(Vec::as_slice));
        assert_eq!(list[..list.len() - 4], *b"\x01\0\x03abc\x02\x01d\0\x01b");
        assert_eq!(decode_keys(&list), Some(keys.to_vec()));
        list[3] ^= 1;
        assert_eq!(decode_keys(&list), None);
    }
}
