//! Lowercase hexadecimal encoding for MD5 digests and IDs.
//!
//! This module avoids `std::fmt` because it is too slow. Each message has two or three digests and
//! IDs, and formatting them with `fmt` takes longer than parsing the whole request.

const DIGITS: &[u8; 16] = b"0123456789abcdef";

fn digits(byte: u8) -> [u8; 2] {
    [
        DIGITS[usize::from(byte >> 4)],
        DIGITS[usize::from(byte & 15)],
    ]
}

fn text(ascii: Vec<u8>) -> String {
    String::from_utf8(ascii).expect("digits and hyphens are ASCII")
}

/// Encodes `bytes` as lowercase hexadecimal, the format used for MD5 digests.
pub fn hex(bytes: &[u8]) -> String {
    let mut ascii = Vec::with_capacity(bytes.len() * 2);
    for byte in bytes {
        ascii.extend_from_slice(&digits(*byte));
    }
    text(ascii)
}

/// Formats `bytes` as a hyphenated UUID.
pub(crate) fn uuid(bytes: &[u8; 16]) -> String {
    let mut ascii = Vec::with_capacity(36);
    for (position, byte) in bytes.iter().enumerate() {
        if matches!(position, 4 | 6 | 8 | 10) {
            ascii.push(b'-');
        }
        ascii.extend_from_slice(&digits(*byte));
    }
    text(ascii)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_matches_the_standard_formats() {
        let id = squorum_types::MessageId::from_random(*b"0123456789abcdef");
        assert_eq!(uuid(&id.0), id.to_string());
        assert_eq!(hex(&[0, 0xaf, 9]), "00af09");
    }
}
