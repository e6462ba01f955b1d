use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use aws_lc_rs::aead::{AES_256_GCM, LessSafeKey, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use parking_lot::Mutex;

use crate::aead::{NONCE_BYTES, decrypt};
use crate::{DataKey, DecryptError, Key};

/// Of the form below. Part of the persisted format, as is the form: never change.
pub(crate) const VERSION: u8 = 1;
pub(crate) const SALT_BYTES: usize = 16;
/// Before the ciphertext: version, salt, nonce. The tag comes after it.
pub(crate) const HEAD_BYTES: usize = 1 + SALT_BYTES + NONCE_BYTES;
/// What the derived keys are for. Part of the persisted format.
const PURPOSE: &[u8] = b"squorum data key";
/// Keys that were derived to open content, at most: each is of some minutes of one node.
const DERIVED_MAX: usize = 1024;

/// Opens all content of an account, and makes the keys that seal it.
pub struct AccountKey {
    key: Key,
    // Held for a lookup or an insertion.
    derived: Mutex<HashMap<[u8; SALT_BYTES], Arc<LessSafeKey>>>,
}

impl AccountKey {
    pub fn new(key: Key) -> AccountKey {
        AccountKey {
            key,
            derived: Mutex::new(HashMap::new()),
        }
    }

    /// `salt` is random, so that nobody else ever has the same key.
    pub fn data_key(&self, salt: [u8; SALT_BYTES]) -> DataKey {
        DataKey {
            cipher: self.derive(&salt),
            salt,
            count: AtomicU64::new(0),
        }
    }

    /// Opens what a [`DataKey`] has sealed with the same context.
    pub fn decrypt(&self, context: &[u8], ciphertext: Vec<u8>) -> Result<Vec<u8>, DecryptError> {
        let (head, _) = ciphertext
            .split_first_chunk::<HEAD_BYTES>()
            .ok_or(DecryptError)?;
        let [VERSION, rest @ ..] = head else {
            return Err(DecryptError);
        };
        let (mut salt, mut nonce) = ([0; SALT_BYTES], [0; NONCE_BYTES]);
        salt.copy_from_slice(&rest[..SALT_BYTES]);
        nonce.copy_from_slice(&rest[SALT_BYTES..]);
        let cipher = self.derived(&salt);
        decrypt(&cipher, nonce, context, ciphertext, HEAD_BYTES)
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
        let key = secret.expand(&[PURPOSE], &AES_256_GCM);
        let key = key.expect("a key is shorter than what can be derived");
        LessSafeKey::new(UnboundKey::from(key))
    }
}

impl fmt::Debug for AccountKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AccountKey")
    }
}
