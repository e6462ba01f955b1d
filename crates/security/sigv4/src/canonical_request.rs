use http::header::HOST;
use http::request::Parts;

use crate::path::write_path;
use crate::query::write_query;

/// The initial buffer capacity, which is enough for most canonical requests.
const INITIAL_CAPACITY: usize = 1_024;

/// Builds the SigV4 canonical request.
///
/// Returns `None` if a signed header is missing from the request. It also returns `None` if the
/// canonical headers would be larger than the headers that were sent. This can happen if
/// `signed_headers` repeats a name, and the check prevents a small request from producing a very
/// large output.
pub(crate) fn canonical_request(
    head: &Parts,
    signed_headers: &str,
    body_sha256: &[u8; 64],
) -> Option<Vec<u8>> {
    let mut text = Vec::with_capacity(INITIAL_CAPACITY);
    text.extend_from_slice(head.method.as_str().as_bytes());
    text.push(b'\n');
    write_path(&mut text, head.uri.path());
    text.push(b'\n');
    write_query(&mut text, head.uri.query().unwrap_or_default());
    text.push(b'\n');
    let sent = head.headers.values().map(|value| value.len() + 1);
    let authority = head.uri.authority().map_or(0, |it| it.as_str().len() + 1);
    let mut unread_bytes = sent.sum::<usize>() + authority;
    for name in signed_headers.split(';') {
        write_header(&mut text, head, name, &mut unread_bytes)?;
    }
    text.push(b'\n');
    text.extend_from_slice(signed_headers.as_bytes());
    text.push(b'\n');
    text.extend_from_slice(body_sha256);
    Some(text)
}

fn write_header(
    text: &mut Vec<u8>,
    head: &Parts,
    name: &str,
    unread_bytes: &mut usize,
) -> Option<()> {
    let mut write_value = |text: &mut Vec<u8>, value: &[u8]| {
        *unread_bytes = unread_bytes.checked_sub(value.len() + 1)?;
        write_value(text, value);
        Some(())
    };
    text.extend_from_slice(name.as_bytes());
    text.push(b':');
    let mut values = head.headers.get_all(name).iter();
    match values.next() {
        Some(value) => write_value(text, value.as_bytes())?,
        // HTTP/2 sends the host in the `:authority` pseudo-header.
        None if name == HOST => write_value(text, head.uri.authority()?.as_str().as_bytes())?,
        None => return None,
    }
    for value in values {
        text.push(b',');
        write_value(text, value.as_bytes())?;
    }
    text.push(b'\n');
    Some(())
}

/// Writes a header value, trimming leading and trailing whitespace and collapsing other whitespace
/// to single spaces.
fn write_value(text: &mut Vec<u8>, value: &[u8]) {
    let words = value.split(|byte| matches!(byte, b' ' | b'\t'));
    for (count, word) in words.filter(|word| !word.is_empty()).enumerate() {
        if count > 0 {
            text.push(b' ');
        }
        text.extend_from_slice(word);
    }
}
