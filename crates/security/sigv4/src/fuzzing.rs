//! Implements the fuzz target in `fuzz/`. A unit test also runs the same code on the saved corpus.
//!
//! The target panics if one signature is valid for two requests that the server would interpret
//! differently.

use std::collections::BTreeMap;

use http::HeaderValue;
use http::request::Parts;

use crate::query::parameters;
use crate::{Credentials, SigningKey, is_normal_path, read_claim, sign};

#[path = "../tests/it/wire.rs"]
mod wire;

/// The fixed test time, 2026-01-02T03:04:05Z.
const NOW_MS: u64 = 1_767_323_045_000;
const ACCESS_KEY_ID: &str = "AKIAIOSFODNN7EXAMPLE";

/// The parts of a request that affect how the server handles it.
#[derive(Debug, PartialEq, Eq)]
struct Meaning {
    access_key_id: String,
    token: Option<String>,
    method: String,
    path: String,
    parameters: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The signed headers and all `x-amz-*` headers.
    headers: BTreeMap<String, Vec<u8>>,
    body: Vec<u8>,
}

/// Changes one byte of a signed request, and checks that the request either fails verification or
/// still means the same thing. Returns `true` if the input contained a usable request.
///
/// The input consists of a two-byte offset, the replacement byte and an HTTP request. The request
/// is signed first unless it already has a valid signature.
pub fn signature(input: &[u8]) -> bool {
    let [high, low, byte, text @ ..] = input else {
        return false;
    };
    let Some((mut head, body)) = wire::parse(text) else {
        return false;
    };
    if verified_meaning(&head, &body).is_none() {
        let credentials = Credentials {
            access_key_id: ACCESS_KEY_ID.to_owned(),
            secret: ACCESS_KEY_ID.to_owned(),
            token: None,
        };
        sign(&mut head, &body, &credentials, "us-east-1", "sqs", NOW_MS);
    }
    let Some(meaning) = verified_meaning(&head, &body) else {
        return false;
    };
    let mut text = to_wire_format(&head, &body);
    let place = usize::from(u16::from_be_bytes([*high, *low])) % text.len();
    text[place] = *byte;
    let changed = wire::parse(&text).and_then(|(head, body)| verified_meaning(&head, &body));
    if let Some(changed) = changed {
        let text = String::from_utf8_lossy(&text);
        assert_eq!(
            changed, meaning,
            "the change to byte {place} was not detected: {text}"
        );
    }
    true
}

fn to_wire_format(head: &Parts, body: &[u8]) -> Vec<u8> {
    let mut text = format!("{} {} HTTP/1.1", head.method, head.uri).into_bytes();
    for (name, value) in &head.headers {
        let line = [b"\n", name.as_str().as_bytes(), b":", value.as_bytes()];
        text.extend_from_slice(&line.concat());
    }
    text.extend_from_slice(b"\n\n");
    text.extend_from_slice(body);
    text
}

/// Verifies a request and returns the parts that the server would act on, or `None` if the request
/// is rejected. For fuzzing, the secret access key is the same as the access key ID.
fn verified_meaning(head: &Parts, body: &[u8]) -> Option<Meaning> {
    let claim = read_claim(head).ok()??;
    let id = &*claim.access_key_id;
    let key = SigningKey::derive(id, &claim.day, &claim.region, &claim.service);
    claim.check_scope("sqs").ok()?;
    claim.check_time(NOW_MS).ok()?;
    claim.check(head, body, &key).ok()?;
    let is_significant = |name: &str| {
        name.starts_with("x-amz-") || claim.signed_headers.split(';').any(|signed| signed == name)
    };
    let names = head
        .headers
        .keys()
        .filter(|name| is_significant(name.as_str()));
    let headers = names.map(|name| {
        let values = head.headers.get_all(name).iter().map(words);
        (name.to_string(), values.collect::<Vec<_>>().join(&b','))
    });
    let mut headers: BTreeMap<_, _> = headers.collect();
    if let Some(host) = head.uri.authority() {
        let host = host.as_str().as_bytes();
        headers
            .entry("host".to_owned())
            .or_insert_with(|| host.to_vec());
    }
    let parameters = parameters(head.uri.query().unwrap_or_default());
    let parameters = parameters.filter(|(name, _)| !name.eq_ignore_ascii_case(b"x-amz-signature"));
    is_normal_path(head.uri.path()).then(|| Meaning {
        access_key_id: id.to_owned(),
        token: claim.token.as_deref().map(str::to_owned),
        method: head.method.to_string(),
        path: head.uri.path().to_owned(),
        parameters: parameters
            .map(|(name, value)| (name.into_owned(), value.into_owned()))
            .collect(),
        headers,
        body: body.to_vec(),
    })
}

fn words(value: &HeaderValue) -> Vec<u8> {
    let words = value.as_bytes().split(u8::is_ascii_whitespace);
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join(&b' ')
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn the_fuzz_corpus_passes() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/signature");
        let mut signed = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            signed += u64::from(super::signature(&input));
        }
        assert!(signed > 10, "only {signed} inputs could be signed");
    }
}
