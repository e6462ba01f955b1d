use aws_lc_rs::digest::{SHA256, digest};
use sha2::{Digest, Sha256};

/// Inputs of at least this size are hashed with AWS-LC. Unlike `sha2`, it has vectorized code for
/// processors without SHA instructions.
const LARGE_BYTES: usize = 4 << 10;

/// Returns the SHA-256 digest of `bytes` in lowercase hexadecimal.
pub fn sha256_hex(bytes: &[u8]) -> [u8; 64] {
    if bytes.len() < LARGE_BYTES {
        return hex(&Sha256::digest(bytes).into());
    }
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, bytes).as_ref());
    hex(&hash)
}

pub(crate) fn hex(bytes: &[u8; 32]) -> [u8; 64] {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let mut text = [0; 64];
    for (pair, byte) in text.chunks_exact_mut(2).zip(bytes) {
        pair[0] = DIGITS[usize::from(byte >> 4)];
        pair[1] = DIGITS[usize::from(byte & 15)];
    }
    text
}

/// Decodes exactly 64 lowercase hexadecimal digits. Returns `None` for any other input.
pub(crate) fn from_hex(text: &str) -> Option<[u8; 32]> {
    let digit = |byte: u8| match byte {
        b'0'..=b'9' => Some(byte - b'0'),
        b'a'..=b'f' => Some(byte - b'a' + 10),
        _ => None,
    };
    let text: &[u8; 64] = text.as_bytes().try_into().ok()?;
    let mut bytes = [0; 32];
    for (byte, pair) in bytes.iter_mut().zip(text.chunks_exact(2)) {
        *byte = digit(pair[0])? << 4 | digit(pair[1])?;
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_implementations_agree() {
        let bytes = [7; LARGE_BYTES + 1];
        assert_eq!(sha256_hex(&bytes), hex(&Sha256::digest(bytes).into()));
    }
}
