//! Stateless session tokens.
//!
//! Nodes do not store sessions. Instead, the client sends the session data with each request, in a
//! token signed by the cluster. The session's secret access key is derived from the token and the
//! cluster's session key, so it does not have to be stored either.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use bytes::Bytes;
use hmac::{Hmac, KeyInit, Mac};
use prost::Message;
use sha2::Sha256;
use squorum_proto::identity::SessionToken;

const TAG_BYTES: usize = 32;
/// Maximum length of a session token. The cluster never issues a longer one, because session
/// policies and tags have their own size limits.
const TOKEN_BYTES_MAX: usize = 16 * 1024;

/// The temporary credentials that are returned to the client.
#[derive(Clone, PartialEq, Eq)]
pub struct SessionCredentials {
    pub access_key_id: String,
    pub secret: String,
    pub token: String,
}

impl std::fmt::Debug for SessionCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Session {{ access_key_id: {}, .. }}", self.access_key_id)
    }
}

/// Encodes and signs a session token, and derives the session's secret access key.
pub fn sign_token(session_key: &[u8], token: &SessionToken) -> SessionCredentials {
    let content = token.encode_to_vec();
    let tag = mac(session_key, b"token", &content);
    SessionCredentials {
        access_key_id: token.access_key_id.clone(),
        secret: secret(session_key, &content),
        token: STANDARD_NO_PAD.encode([&tag[..], &content].concat()),
    }
}

/// Verifies a session token and returns its contents and the session's secret access key. Returns
/// `None` if the token was not signed with `session_key`.
pub fn verify_token(session_key: &[u8], text: &str) -> Option<(SessionToken, String)> {
    if text.len() > TOKEN_BYTES_MAX || session_key.is_empty() {
        return None;
    }
    let bytes = STANDARD_NO_PAD.decode(text).ok()?;
    let (tag, content) = bytes.split_at_checked(TAG_BYTES)?;
    let mut expected = mac_for_purpose(session_key, b"token");
    expected.update(content);
    // `verify_slice` compares in constant time.
    expected.verify_slice(tag).ok()?;
    let token = SessionToken::decode(Bytes::copy_from_slice(content)).ok()?;
    Some((token, secret(session_key, content)))
}

fn secret(session_key: &[u8], content: &[u8]) -> String {
    STANDARD.encode(&mac(session_key, b"secret", content)[..30])
}

fn mac(key: &[u8], purpose: &[u8], content: &[u8]) -> [u8; 32] {
    let mut mac = mac_for_purpose(key, purpose);
    mac.update(content);
    mac.finalize().into_bytes().into()
}

/// Creates an HMAC and feeds `purpose` into it first, so that a tag computed for one purpose is not
/// valid for another.
fn mac_for_purpose(key: &[u8], purpose: &[u8]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC accepts keys of any length");
    mac.update(purpose);
    mac.update(&[0]);
    mac
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn a_token_verifies_only_unmodified_and_with_its_key() {
        let token = SessionToken {
            access_key_id: "ASIAEXAMPLE".to_owned(),
            role: "reader".to_owned(),
            ..SessionToken::default()
        };
        let session = sign_token(&[1; 32], &token);
        let (verified, secret) = verify_token(&[1; 32], &session.token).unwrap();
        assert!(verified == token && secret == session.secret && secret.len() == 40);
        assert!(verify_token(&[2; 32], &session.token).is_none());
        assert!(verify_token(&[], &session.token).is_none());
        let bytes = STANDARD_NO_PAD.decode(&session.token).unwrap();
        for position in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[position] ^= 1;
            let text = STANDARD_NO_PAD.encode(changed);
            assert!(verify_token(&[1; 32], &text).is_none(), "byte {position}");
        }
    }
}
