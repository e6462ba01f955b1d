//! The query of a request, as the Query protocol reads it: `+` is a blank, and an escape that is none stays.

use std::borrow::Cow;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// Names and values, decoded.
pub(crate) fn parameters(query: &str) -> impl Iterator<Item = (Cow<'_, [u8]>, Cow<'_, [u8]>)> {
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    pairs.map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        (decoded(name), decoded(value))
    })
}

/// Writes all parameters but the signature itself, by name and value.
pub(crate) fn write_query(text: &mut Vec<u8>, query: &str) {
    let signed =
        parameters(query).filter(|(name, _)| !name.eq_ignore_ascii_case(b"x-amz-signature"));
    // One buffer holds all pairs, each as a name, a NUL and a value. NUL sorts before any encoded byte.
    let (mut buffer, mut pairs) = (Vec::new(), Vec::new());
    for (name, value) in signed {
        let start = buffer.len();
        buffer.extend(encoded(&name).chain([0]).chain(encoded(&value)));
        pairs.push(start..buffer.len());
    }
    pairs.sort_unstable_by_key(|pair| &buffer[pair.clone()]);
    for (count, pair) in pairs.into_iter().enumerate() {
        if count > 0 {
            text.push(b'&');
        }
        text.extend(
            buffer[pair]
                .iter()
                .map(|&byte| if byte == 0 { b'=' } else { byte }),
        );
    }
}

fn encoded(bytes: &[u8]) -> impl Iterator<Item = u8> {
    percent_encode(bytes, ENCODED).flat_map(str::bytes)
}

fn decoded(text: &str) -> Cow<'_, [u8]> {
    match text.contains('+') {
        true => Cow::Owned(percent_decode_str(&text.replace('+', " ")).collect()),
        false => percent_decode_str(text).into(),
    }
}
