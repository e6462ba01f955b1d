//! The format of a tombstone, which is the payload of a forget record and part of a head record.
//!
//! A tombstone consists of `flags: u8` and `settled_index: u64`. If flag 1 is set, the last ID
//! follows as `term: u64` and `index: u64`. Flag 2 means that the replica has been recreated.

use bytes::{Buf, BufMut, Bytes};

use super::{Malformed, put_id, take_id};
use crate::tombstone::Tombstone;

pub(crate) const BYTES_MAX: usize = 1 + 8 + 16;

const LAST: u8 = 1;
const RECREATED: u8 = 2;

pub(crate) fn put(buffer: &mut Vec<u8>, tombstone: Tombstone) {
    let flag = |set: bool, flag: u8| if set { flag } else { 0 };
    buffer.put_u8(flag(tombstone.last.is_some(), LAST) | flag(tombstone.is_recreated, RECREATED));
    buffer.put_u64_le(tombstone.settled_index);
    if let Some(last) = tombstone.last {
        put_id(buffer, last);
    }
}

pub(crate) fn take(bytes: &mut Bytes) -> Result<Tombstone, Malformed> {
    let flags = bytes.try_get_u8()?;
    if flags & !(LAST | RECREATED) != 0 {
        return Err(Malformed);
    }
    Ok(Tombstone {
        settled_index: bytes.try_get_u64_le()?,
        last: (flags & LAST != 0).then(|| take_id(bytes)).transpose()?,
        is_recreated: flags & RECREATED != 0,
    })
}

#[cfg(test)]
mod tests {
    use super::super::hex;
    use super::*;
    use crate::LogId;

    #[test]
    fn golden() {
        let tombstone = Tombstone {
            settled_index: 9,
            last: Some(LogId::new(2, 8)),
            is_recreated: true,
        };
        let mut bytes = Vec::new();
        put(&mut bytes, tombstone);
        assert_eq!(bytes.len(), BYTES_MAX);
        assert_eq!(
            hex(&bytes),
            "03090000000000000002000000000000\n\
             000800000000000000"
        );
        let decode = |bytes: &[u8]| take(&mut Bytes::copy_from_slice(bytes)).ok();
        assert_eq!(decode(&bytes), Some(tombstone));
        for length in 0..bytes.len() {
            assert_eq!(decode(&bytes[..length]), None);
        }
        bytes[0] = 7;
        assert_eq!(decode(&bytes), None, "an unknown flag should be rejected");
    }
}
