//! The text that follows the tag in a message body.
//!
//! The text is pseudorandom. A server that compresses large messages would otherwise replicate and
//! store almost nothing, regardless of the message size.

use std::sync::LazyLock;

/// These characters need no escaping in JSON, XML or a form.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
/// The pattern is as long as the largest SQS message, so it does not repeat within a body.
const PATTERN_BYTES: usize = 1 << 20;

/// One version verifies the messages of another, so the pattern must never change. It comes from a
/// linear congruential generator with Knuth's MMIX multiplier.
static PATTERN: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut state: u64 = 1;
    let next = |_| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        ALPHABET[(state >> 58) as usize]
    };
    (0..PATTERN_BYTES).map(next).collect()
});

/// Appends `length` bytes of padding.
pub(crate) fn append(target: &mut Vec<u8>, length: usize) {
    for start in (0..length).step_by(PATTERN_BYTES) {
        target.extend_from_slice(&PATTERN[..PATTERN_BYTES.min(length - start)]);
    }
}

/// Returns `true` if `bytes` is unmodified padding.
pub(crate) fn is_intact(bytes: &[u8]) -> bool {
    let mut chunks = bytes.chunks(PATTERN_BYTES);
    chunks.all(|chunk| PATTERN.starts_with(chunk))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn padding_of_any_length_is_intact_until_it_is_modified() {
        for length in [1, 972, PATTERN_BYTES, PATTERN_BYTES + 1] {
            let mut padding = Vec::new();
            append(&mut padding, length);
            assert_eq!(padding.len(), length);
            assert!(is_intact(&padding));
            padding[length - 1] ^= 1;
            assert!(!is_intact(&padding));
        }
    }

    #[test]
    fn the_pattern_has_no_repetitions_to_compress() {
        let mut sequences: Vec<_> = PATTERN.windows(8).collect();
        sequences.sort_unstable();
        sequences.dedup();
        assert_eq!(sequences.len(), PATTERN_BYTES - 7);
    }
}
