//! Measures a JSON or TOML document before it is parsed.
//!
//! A parser needs hundreds of times as much memory for a short value as the value's text does, so a
//! limit on a document's length does not limit its cost.

use thiserror::Error;

/// The memory that a parser may use for a file of settings, a policy or a key set.
pub const SETTINGS_BYTES_MAX: usize = 8 << 20;
/// The measured memory for a table or list, and for any other token, in the worst case.
const TABLE_BYTES: usize = 1_400;
const TOKEN_BYTES: usize = 160;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error(
    "the document is too large: it has so many values that parsing it could take more than {} MiB \
     of memory",
    .0 >> 20
)]
pub struct TooManyValues(usize);

/// Fails if a tree of the document's values could need more than `bytes_max` of memory.
pub fn check(text: &[u8], bytes_max: usize) -> Result<(), TooManyValues> {
    let (mut bytes, mut previous) = (0, 0);
    for byte in structure(text) {
        bytes += match byte {
            // In TOML, a dot in a key creates a table.
            b'[' | b'{' | b'.' => TABLE_BYTES,
            b' ' | b'\t' if previous == byte => 0,
            b'-' | b'_' | b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' => 0,
            b' ' | b'\t' | b'"' | b'\'' | b']' | b'}' => TOKEN_BYTES / 2,
            _ => TOKEN_BYTES,
        };
        if bytes > bytes_max {
            return Err(TooManyValues(bytes_max));
        }
        previous = byte;
    }
    Ok(())
}

/// Returns `true` if a JSON document contains more than `count_max` values.
pub fn has_more_values(json: &[u8], count_max: usize) -> bool {
    let precedes_value = |byte: &u8| matches!(byte, b'[' | b'{' | b',');
    // The second condition also counts the bytes inside strings, but is much faster than the third.
    json.len() > count_max
        && json.iter().copied().filter(precedes_value).count() > count_max
        && structure(json)
            .filter(precedes_value)
            .nth(count_max)
            .is_some()
}

/// Returns the bytes of a document, with each string and comment reduced to its first byte.
fn structure(mut rest: &[u8]) -> impl Iterator<Item = u8> {
    std::iter::from_fn(move || {
        let first = *rest.first()?;
        let length = match first {
            b'"' | b'\'' => string_length(rest),
            b'#' => rest.iter().take_while(|byte| **byte != b'\n').count(),
            _ => 1,
        };
        rest = rest.get(length..).unwrap_or_default();
        Some(first)
    })
}

/// Returns the length of the string at the start of `text`, including its quotation marks.
fn string_length(text: &[u8]) -> usize {
    let (quote, is_multiline) = (text[0], text.starts_with(&[text[0]; 3]));
    let mut length = if is_multiline { 3 } else { 1 };
    while let Some(&byte) = text.get(length) {
        match byte {
            b'\\' if quote == b'"' => length += 1,
            b'\n' if !is_multiline => break,
            _ if byte != quote => {}
            _ if !is_multiline => return length + 1,
            _ if text[length..].starts_with(&[quote; 3]) => return length + 3,
            _ => {}
        }
        length += 1;
    }
    length
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_and_comments_do_not_count() {
        for (text, expected) in [
            (r#"{"a,":"\"[\\",",":1}"#, r#"{":",":1}"#),
            ("a='\\' # it's, [\nb.c=1", "a=' #\nb.c=1"),
            ("a='''it's\n['''\nb=[]", "a='\nb=[]"),
            ("a=\"unclosed\nb=[]", "a=\"\nb=[]"),
        ] {
            let found = Vec::from_iter(structure(text.as_bytes()));
            assert_eq!(String::from_utf8_lossy(&found), expected);
        }
    }

    #[test]
    fn the_cost_depends_on_the_values_and_not_on_the_length() {
        let long = format!("a = \"{}\"", "[a.b],".repeat(1_000));
        assert_eq!(check(long.as_bytes(), 1_000), Ok(()));
        assert!(check(b"a.b.c = 1", 2 * TABLE_BYTES).is_err());
        assert!(has_more_values(b"[1,2,3]", 2) && !has_more_values(br#"["1,2,3"]"#, 2));
    }
}
