use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

use aws_lc_rs::aead::LessSafeKey;

use crate::account_key::{HEAD_BYTES, SALT_BYTES, VERSION};
use crate::aead::{NONCE_BYTES, encrypt};

/// Messages that one data key seals, at most.
const COUNT_MAX: u64 = 1 << 32;

/// Seals content for a while, on one node. It is never stored: its salt is, beside what it has sealed.
pub struct DataKey {
    pub(crate) cipher: LessSafeKey,
    pub(crate) salt: [u8; SALT_BYTES],
    /// Of what it has sealed. A nonce is a count, as no other process ever derives this key.
    pub(crate) count: AtomicU64,
}

impl DataKey {
    /// Whether it has sealed as much as a key may.
    pub fn is_used_up(&self) -> bool {
        self.count.load(Ordering::Relaxed) >= COUNT_MAX
    }

    /// Room for content of a length, to be filled and [sealed](Self::seal).
    pub fn room(&self, length: usize) -> Vec<u8> {
        const TAG_BYTES: usize = 16;
        let mut room = Vec::with_capacity(HEAD_BYTES + length + TAG_BYTES);
        room.push(VERSION);
        room.extend_from_slice(&self.salt);
        room.extend_from_slice(&[0; NONCE_BYTES]);
        room
    }

    /// Seals what was appended to a [room](Self::room). It opens only with the same context.
    pub fn encrypt(&self, context: &[u8], mut room: Vec<u8>) -> Vec<u8> {
        let mut nonce = [0; NONCE_BYTES];
        let count = self.count.fetch_add(1, Ordering::Relaxed);
        nonce[NONCE_BYTES - 8..].copy_from_slice(&count.to_be_bytes());
        room[HEAD_BYTES - NONCE_BYTES..HEAD_BYTES].copy_from_slice(&nonce);
        encrypt(&self.cipher, nonce, context, &mut room, HEAD_BYTES);
        room
    }
}

impl fmt::Debug for DataKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DataKey")
    }
}
