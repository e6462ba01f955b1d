//! The owner token, which proves that a caller can read the node's data directory.
//!
//! A caller that presents the token is treated as the node's owner. The caller's network address is
//! never used as proof of ownership.

use std::fmt;
use std::sync::{Arc, OnceLock};

use http::HeaderMap;
use squorum_admin_api::OWNER_HEADER;
use squorum_identities::is_same_secret;

/// A secret that the node generates on every start and stores in its data directory, in a file that
/// only the directory's owner can read.
///
/// Clones are cheap and share the same value.
#[derive(Clone, Default)]
pub struct OwnerToken(Arc<OnceLock<String>>);

impl OwnerToken {
    /// Sets the token after it has been written to the data directory. Until then, no request is
    /// treated as coming from the owner.
    pub fn set(&self, token: String) {
        // The token is set only once, so this cannot fail.
        let _ = self.0.set(token);
    }

    /// Returns `true` if the request headers contain the correct token.
    pub(crate) fn is_present_in(&self, headers: &HeaderMap) -> bool {
        let given = headers
            .get(OWNER_HEADER)
            .and_then(|value| value.to_str().ok());
        let known = self.0.get().filter(|token| !token.is_empty());
        given
            .zip(known)
            .is_some_and(|(given, known)| is_same_secret(given, known))
    }
}

impl fmt::Debug for OwnerToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OwnerToken")
    }
}
