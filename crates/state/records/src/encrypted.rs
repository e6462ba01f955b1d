//! The layout of an encrypted record.
//!
//! An encrypted value starts with a zero byte, which cannot start a valid Protocol Buffers message.
//! That byte is followed by the length of the master key's name, the name itself, and the
//! ciphertext. This layout is part of the on-disk format and must not change.

use bytes::Bytes;

const ENCRYPTED: u8 = 0;

/// Builds an encrypted value. Returns `None` if the name of the master key is too long.
pub fn join_encrypted(master_key: &str, ciphertext: &[u8]) -> Option<Bytes> {
    let length = u8::try_from(master_key.len()).ok()?;
    let parts = [&[ENCRYPTED, length], master_key.as_bytes(), ciphertext];
    Some(parts.concat().into())
}

/// Returns the name of the master key and the ciphertext, or `None` if the value is plaintext.
pub fn split_encrypted(value: &[u8]) -> Option<(&str, &[u8])> {
    let [ENCRYPTED, length, rest @ ..] = value else {
        return None;
    };
    let (name, ciphertext) = rest.split_at_checked(usize::from(*length))?;
    Some((std::str::from_utf8(name).ok()?, ciphertext))
}

/// Returns the name of the master key that encrypted `value`, or `None` if the value is plaintext.
pub fn encrypted_by(value: &[u8]) -> Option<&str> {
    split_encrypted(value).map(|(name, _)| name)
}
