use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use aws_lc_rs::aead::{AES_256_GCM, LessSafeKey, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use parking_lot::Mutex;

use crate::aead::{NONCE_BYTES, decrypt};
use crate::{DataKey, DecryptError, Key};

/// The version of the ciphertext format. This value and the layout that it identifies are stored on
/// disk and must never change.
pub(crate) const VERSION: u8 = 1;
pub(crate) const SALT_BYTES: usize = 16;
/// The size of the header that precedes the encrypted content. The header contains the version, the
/// salt and the nonce. The authentication tag follows the content.
pub(crate) const HEADER_BYTES: usize = 1 + SALT_BYTES + NONCE_BYTES;
/// The HKDF `info` label for deriving data keys. This string is part of the persistent format.
const HKDF_INFO: &[u8] = b"squorum data key";
/// Maximum number of data keys to cache for decryption. An account can have many data keys, because
/// each node switches to a new one every few minutes.
const DERIVED_MAX: usize = 1024;

/// An account's encryption key. The data keys that encrypt the account's messages are derived from
/// this key, so it can be used to decrypt any of those messages.
pub struct AccountKey {
    key: Key,
    // The lock is held only for a lookup or an insertion.
    derived: Mutex<HashMap<[u8; SALT_BYTES], Arc<LessSafeKey>>>,
}

impl AccountKey {
    pub fn new(key: Key) -> AccountKey {
        AccountKey {
            key,
            derived: Mutex::new(HashMap::new()),
        }
    }

    /// Derives a new data key. The salt must be random, so that no two processes ever encrypt with
    /// the same key.
    pub fn data_key(&self, salt: [u8; SALT_BYTES]) -> DataKey {
        DataKey {
            cipher: self.derive(&salt),
            salt,
            count: AtomicU64::new(0),
        }
    }

    /// Decrypts a ciphertext produced by a [`DataKey`]. `context` must match the context used for
    /// encryption.
    pub fn decrypt(&self, context: &[u8], ciphertext: Vec<u8>) -> Result<Vec<u8>, DecryptError> {
        let (header, _) = ciphertext
            .split_first_chunk::<HEADER_BYTES>()
            .ok_or(DecryptError)?;
        let [VERSION, rest @ ..] = header else {
            return Err(DecryptError);
        };
        let (mut salt, mut nonce) = ([0; SALT_BYTES], [0; NONCE_BYTES]);
        salt.copy_from_slice(&rest[..SALT_BYTES]);
        nonce.copy_from_slice(&rest[SALT_BYTES..]);
        let cipher = self.derived(&salt);
        decrypt(&cipher, nonce, context, ciphertext, HEADER_BYTES)
    }

    fn derived(&self, salt: &[u8; SALT_BYTES]) -> Arc<LessSafeKey> {
        if let Some(known) = self.derived.lock().get(salt) {
            return Arc::clone(known);
        }
        let cipher = Arc::new(self.derive(salt));
        let mut derived = self.derived.lock();
        if derived.len() >= DERIVED_MAX {
            derived.clear();
        }
        derived.insert(*salt, Arc::clone(&cipher));
        cipher
    }

    fn derive(&self, salt: &[u8; SALT_BYTES]) -> LessSafeKey {
        let secret = Salt::new(HKDF_SHA256, salt).extract(self.key.as_bytes());
        let key = secret.expand(&[HKDF_INFO], &AES_256_GCM);
        let key = key.expect("an AES-256 key is within the HKDF output limit");
        LessSafeKey::new(UnboundKey::from(key))
    }
}

impl fmt::Debug for AccountKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AccountKey")
    }
}
