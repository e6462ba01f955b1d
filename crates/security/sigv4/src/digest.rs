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
    let mut text = hex::Buffer::<32>::new();
    text.format(bytes);
    *text.as_byte_array()
}

/// Decodes exactly 64 lowercase hexadecimal digits. Returns `None` for any other input.
pub(crate) fn from_hex(text: &str) -> Option<[u8; 32]> {
    let bytes = hex::decode_to_array(text).ok();
    bytes.filter(|bytes| hex(bytes) == text.as_bytes())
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
