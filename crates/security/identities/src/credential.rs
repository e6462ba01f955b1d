use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use squorum_policy::Principal;
use squorum_proto::identity::SessionToken;
use squorum_sigv4::SigningKey;
use squorum_types::{AccountId, Timestamp};

/// Maximum number of signing keys cached per access key. Each combination of date, region and
/// service needs its own signing key. An evicted key is derived again when needed.
const SIGNING_KEYS_MAX: usize = 16;

/// An access key and the principal that it belongs to.
pub struct Credential {
    pub access_key_id: String,
    pub account: AccountId,
    pub principal: Principal,
    /// The expiry time of temporary credentials, or `None` for a long-term access key.
    pub expires_at: Option<Timestamp>,
    /// The contents of the session token, or `None` for a long-term access key.
    pub(crate) session: Option<Box<SessionToken>>,
    secret: String,
    signing_keys: Mutex<Vec<Arc<ScopedKey>>>,
}

/// A SigV4 signing key together with its credential scope (date, region and service).
#[derive(Debug)]
pub struct ScopedKey {
    pub key: SigningKey,
    day: String,
    region: String,
    service: String,
    /// The time of the last successful verification, or 0 if there has been none.
    used_at_ms: AtomicU64,
}

/// The time, service and region of an access key's most recent use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastUse {
    pub at: Timestamp,
    pub service: String,
    pub region: String,
}

impl Credential {
    pub fn new(
        access_key_id: String,
        secret: String,
        account: AccountId,
        principal: Principal,
        expires_at: Option<Timestamp>,
    ) -> Credential {
        Credential {
            access_key_id,
            account,
            principal,
            expires_at,
            session: None,
            secret,
            signing_keys: Mutex::new(Vec::new()),
        }
    }

    /// Returns a dummy credential to use when a request has an unknown access key ID. We still
    /// verify the signature of such a request, so that the response time does not reveal whether
    /// the key exists.
    pub fn dummy() -> Credential {
        let account = AccountId::default();
        let principal = Principal::anonymous();
        Credential::new(String::new(), String::new(), account, principal, None)
    }

    /// Returns the ID of the long-term access key behind this credential, or "" if there is none.
    pub fn source_access_key_id(&self) -> &str {
        match &self.session {
            Some(session) => &session.source_access_key_id,
            None => &self.access_key_id,
        }
    }

    /// Returns the signing key for a credential scope. The key is derived on first use and then
    /// cached.
    pub fn signing_key(&self, day: &str, region: &str, service: &str) -> Arc<ScopedKey> {
        let is_match = |cached: &&Arc<ScopedKey>| {
            cached.day == day && cached.region == region && cached.service == service
        };
        let mut cached = self.signing_keys.lock();
        if let Some(key) = cached.iter().find(is_match) {
            return Arc::clone(key);
        }
        let key = Arc::new(ScopedKey {
            key: SigningKey::derive(&self.secret, day, region, service),
            day: day.to_owned(),
            region: region.to_owned(),
            service: service.to_owned(),
            used_at_ms: AtomicU64::new(0),
        });
        if cached.len() == SIGNING_KEYS_MAX {
            cached.remove(0);
        }
        cached.push(Arc::clone(&key));
        key
    }

    /// Returns `true` if `text` matches the secret access key. This is used to authenticate clients
    /// that cannot sign their requests.
    pub fn has_secret(&self, text: &str) -> bool {
        !self.secret.is_empty() && is_same_secret(text, &self.secret)
    }

    /// Returns the most recent use of the access key on this node.
    pub fn last_use(&self) -> Option<LastUse> {
        let cached = self.signing_keys.lock();
        let used = |key: &ScopedKey| key.used_at_ms.load(Ordering::Relaxed);
        let last = cached.iter().max_by_key(|key| used(key))?;
        let at = Timestamp(used(last));
        (at.0 > 0).then(|| LastUse {
            at,
            service: last.service.clone(),
            region: last.region.clone(),
        })
    }
}

/// Compares two secrets by their SHA-256 digests, so that timing does not reveal how much of a
/// secret was guessed correctly.
pub fn is_same_secret(one: &str, other: &str) -> bool {
    Sha256::digest(one) == Sha256::digest(other)
}

impl ScopedKey {
    /// Records that a signature was successfully verified with this key.
    pub fn record_use(&self, now: Timestamp) {
        self.used_at_ms.store(now.0, Ordering::Relaxed);
    }
}

impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credential")
            .field("access_key_id", &self.access_key_id)
            .field("principal", &self.principal.arn())
            .finish_non_exhaustive()
    }
}
