//! Who owns the node: whoever can read its data directory. A network address proves nothing.

use std::fmt;
use std::sync::{Arc, OnceLock};

use http::HeaderMap;
use squorum_admin_api::OWNER_HEADER;
use squorum_identities::is_same_secret;

/// What lies in the node's data directory, for its owner alone to read. Another one at each start.
/// Cheap to clone.
#[derive(Clone, Default)]
pub struct OwnerToken(Arc<OnceLock<String>>);

impl OwnerToken {
    /// To be called once the token lies in the data directory. Until then nobody owns the node.
    pub fn set(&self, token: String) {
        // Nobody sets it twice.
        let _ = self.0.set(token);
    }

    /// Whether a request bears the token.
    pub(crate) fn is_in(&self, headers: &HeaderMap) -> bool {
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
