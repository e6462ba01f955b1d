//! Parses and canonicalizes query strings. As in the AWS Query protocol, `+` is decoded as a space
//! and invalid percent escapes are left unchanged.

use std::borrow::Cow;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// Returns the decoded name and value of each query parameter.
pub(crate) fn parameters(query: &str) -> impl Iterator<Item = (Cow<'_, [u8]>, Cow<'_, [u8]>)> {
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    pairs.map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        (decoded(name), decoded(value))
    })
}

/// Writes the canonical query string, which contains all parameters except the signature, sorted by
/// name and then by value.
pub(crate) fn write_query(text: &mut Vec<u8>, query: &str) {
    let signed =
        parameters(query).filter(|(name, _)| !name.eq_ignore_ascii_case(b"x-amz-signature"));
    // Store all the parameters in one buffer, with a NUL byte between each name and its value. NUL
    // sorts before any encoded byte, so a plain byte comparison orders the parameters by name and
    // then by value.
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
