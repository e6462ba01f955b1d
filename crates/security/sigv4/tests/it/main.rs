//! Tests signing and verification against other SigV4 implementations.

mod properties;
mod suite;
mod validation;
mod vectors;
mod wire;

use http::Request;
use http::request::Parts;
use squorum_sigv4::{SignatureError, SigningKey, read_claim};

/// Runs all the checks that the server performs on a signed request.
fn verify(
    head: &Parts,
    body: &[u8],
    secret: &str,
    service: &str,
    now_ms: u64,
) -> Result<(), SignatureError> {
    let claim = read_claim(head)?.ok_or(SignatureError::DoesNotMatch)?;
    claim.check_scope(service)?;
    claim.check_time(now_ms)?;
    let key = SigningKey::derive(secret, &claim.day, &claim.region, &claim.service);
    claim.check(head, body, &key)
}

fn head(request: http::request::Builder) -> Parts {
    let request: Request<()> = request.body(()).expect("valid request");
    request.into_parts().0
}
