use squorum_types::limits::FIFO_ID_BYTES_MAX;

use crate::sqs::error::ApiError;

/// Returns `true` if `text` contains only characters that AWS allows: #x9, #xA, #xD, #x20 to
/// #xD7FF, #xE000 to #xFFFD, and everything above #xFFFF.
pub(crate) fn has_only_valid_characters(text: &str) -> bool {
    let control = |byte: u8| byte < 0x20 && !matches!(byte, b'\t' | b'\n' | b'\r');
    // Use a fold with no early exit so that the compiler can vectorize the loop.
    let (controls, wide) = text.bytes().fold((false, false), |(controls, wide), byte| {
        (controls | control(byte), wide | (byte == 0xef))
    });
    // U+FFFE and U+FFFF both start with the byte 0xEF in UTF-8, so search for them only if that
    // byte occurs.
    !controls && (!wide || !text.contains(['\u{fffe}', '\u{ffff}']))
}

/// Returns the first character that AWS does not allow, if any.
pub(crate) fn first_invalid_character(text: &str) -> Option<char> {
    let is_valid = |character: &char| has_only_valid_characters(character.encode_utf8(&mut [0; 4]));
    match has_only_valid_characters(text) {
        true => None,
        false => text.chars().find(|character| !is_valid(character)),
    }
}

/// Returns `true` if `text` is a valid message group ID, deduplication ID or receive attempt ID.
/// These IDs consist of 1 to 128 letters, digits and punctuation characters.
pub(crate) fn is_identifier(text: &str) -> bool {
    (1..=FIFO_ID_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_graphic())
}

pub(crate) fn check_identifier(
    text: &str,
    parameter: &'static str,
    reason: &'static str,
) -> Result<(), ApiError> {
    if is_identifier(text) {
        Ok(())
    } else {
        Err(ApiError::invalid(text, parameter, reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn characters_at_range_boundaries() {
        for valid in [
            "\t\n\r ",
            "\u{7f}",
            "\u{d7ff}\u{e000}\u{fffd}",
            "\u{10000}\u{10ffff}",
            "",
        ] {
            assert!(has_only_valid_characters(valid), "{valid:?}");
        }
        for invalid in [
            "\0",
            "\u{8}",
            "\u{b}",
            "\u{c}",
            "\u{1f}",
            "a\u{fffe}",
            "\u{ffff}b",
        ] {
            assert!(!has_only_valid_characters(invalid), "{invalid:?}");
        }
    }
}
