use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

use aws_lc_rs::aead::LessSafeKey;

use crate::account_key::{HEADER_BYTES, SALT_BYTES, VERSION};
use crate::aead::{NONCE_BYTES, encrypt};

/// Maximum number of messages that one data key may encrypt.
const COUNT_MAX: u64 = 1 << 32;

/// A short-lived key that encrypts messages on one node.
///
/// The key itself is never stored. Each ciphertext includes the salt from which the key can be
/// derived again.
pub struct DataKey {
    pub(crate) cipher: LessSafeKey,
    pub(crate) salt: [u8; SALT_BYTES],
    /// Number of messages encrypted so far. The counter can serve as the nonce, because no other
    /// process ever encrypts with this key.
    pub(crate) count: AtomicU64,
}

impl DataKey {
    /// Returns `true` if the key has reached its usage limit and must be replaced.
    pub fn is_exhausted(&self) -> bool {
        self.count.load(Ordering::Relaxed) >= COUNT_MAX
    }

    /// Returns a buffer that contains the ciphertext header and has capacity for `length` bytes of
    /// plaintext. Append the plaintext, then pass the buffer to [`encrypt`](Self::encrypt).
    pub fn new_buffer(&self, length: usize) -> Vec<u8> {
        const TAG_BYTES: usize = 16;
        let mut buffer = Vec::with_capacity(HEADER_BYTES + length + TAG_BYTES);
        buffer.push(VERSION);
        buffer.extend_from_slice(&self.salt);
        buffer.extend_from_slice(&[0; NONCE_BYTES]);
        buffer
    }

    /// Encrypts the plaintext in a buffer created by [`new_buffer`](Self::new_buffer). Decryption
    /// requires the same `context`.
    pub fn encrypt(&self, context: &[u8], mut buffer: Vec<u8>) -> Vec<u8> {
        let mut nonce = [0; NONCE_BYTES];
        let count = self.count.fetch_add(1, Ordering::Relaxed);
        nonce[NONCE_BYTES - 8..].copy_from_slice(&count.to_be_bytes());
        buffer[HEADER_BYTES - NONCE_BYTES..HEADER_BYTES].copy_from_slice(&nonce);
        encrypt(&self.cipher, nonce, context, &mut buffer, HEADER_BYTES);
        buffer
    }
}

impl fmt::Debug for DataKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DataKey")
    }
}
