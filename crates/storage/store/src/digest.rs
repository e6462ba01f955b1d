//! Digests for comparing the state of replicas.
//!
//! The digests use 64-bit XXH3, whose output is fixed by its specification, so nodes with different
//! versions or CPUs compute the same values. They detect non-determinism but do not protect against
//! deliberate tampering.

use std::ops::Range;

use twox_hash::XxHash3_64;

use crate::{Cursor, StoreError, View};

const PUT: u64 = 0x5055_5400_0000_0001;
const DELETE: u64 = 0x4445_4c00_0000_0002;

/// A running digest over a sequence of writes.
///
/// Each hash is used as the seed of the next one, so the digest depends on the order of the writes.
/// XXH3 also mixes in the length of its input, so the digest depends on where each key ends and its
/// value begins.
#[derive(Clone, Debug, Default)]
pub(crate) struct WriteDigest(u64);

impl WriteDigest {
    pub(crate) fn put(&mut self, key: &[u8], value: &[u8]) {
        self.0 = link(link(self.0 ^ PUT, key), value);
    }

    pub(crate) fn length(&mut self, bytes: usize) {
        self.0 = chain_digest(self.0, bytes as u64);
    }

    pub(crate) fn delete(&mut self, key: &[u8]) {
        self.0 = link(self.0 ^ DELETE, key);
    }

    pub(crate) fn take(&mut self) -> u64 {
        std::mem::take(&mut self.0)
    }
}

fn link(seed: u64, bytes: &[u8]) -> u64 {
    XxHash3_64::oneshot_with_seed(seed, bytes)
}

/// Combines the digest of an entry with the digest of all preceding entries.
pub fn chain_digest(before: u64, entry: u64) -> u64 {
    link(before, &entry.to_le_bytes())
}

/// Computes a digest of all rows in `range`, for comparing entire replicas. This reads every row in
/// the range.
pub fn digest_range<V: View>(view: &V, range: Range<&[u8]>) -> Result<u64, StoreError> {
    let mut digest = WriteDigest::default();
    let mut cursor = view.scan(range)?;
    while let Some((key, value)) = cursor.next()? {
        digest.put(key, value);
    }
    Ok(digest.take())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// These values must never change, because digests are persisted and compared across versions.
    #[test]
    fn golden() {
        let mut digest = WriteDigest::default();
        digest.put(b"key", b"value");
        let put = digest.take();
        digest.delete(b"key");
        let delete = digest.take();
        assert_eq!(
            (put, delete, chain_digest(put, delete)),
            (
                15_567_342_919_968_225_477,
                13_845_006_869_328_266_119,
                9_051_795_355_933_052_598
            )
        );
    }

    #[test]
    fn the_digest_depends_on_order_and_key_boundaries() {
        let run = |writes: &[(&[u8], Option<&[u8]>)]| {
            let mut digest = WriteDigest::default();
            for (key, value) in writes {
                match value {
                    Some(value) => digest.put(key, value),
                    None => digest.delete(key),
                }
            }
            digest.take()
        };
        assert_ne!(run(&[(b"ab", Some(b"c"))]), run(&[(b"a", Some(b"bc"))]));
        assert_ne!(
            run(&[(b"a", None), (b"b", None)]),
            run(&[(b"b", None), (b"a", None)])
        );
        assert_ne!(run(&[(b"a", Some(b""))]), run(&[(b"a", None)]));
        assert_eq!(run(&[]), 0);
    }
}
