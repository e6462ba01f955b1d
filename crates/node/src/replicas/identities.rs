//! A cache for looking up credentials in the local metadata replica.

use std::collections::{BTreeMap, HashMap};
use std::mem;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use squorum_identities::{AccessState, Credential, LastUse};

/// Maximum number of cached credentials. Each one includes the policies of its principal.
const CACHED_MAX: usize = 4096;

/// A cache that maps access key IDs to credentials. Cheap to clone.
///
/// The cache is invalidated before a change to any identity is acknowledged, so it is always as up
/// to date as the replica.
#[derive(Clone, Debug, Default)]
pub struct IdentityCache {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    // The lock is held only for a single lookup or insertion.
    entries: Mutex<Entries>,
    /// The revision of the last identity change that the replica applied. It increases with every
    /// change.
    revision: AtomicU64,
}

#[derive(Debug, Default)]
struct Entries {
    /// Cached credentials, keyed by access key ID.
    credentials: HashMap<String, Cached>,
    access: Option<AccessState>,
    /// The last use of each access key that has been evicted from the cache. We keep this
    /// information so that the next call to `take_uses` can still report it.
    uses: BTreeMap<String, LastUse>,
}

#[derive(Debug)]
struct Cached {
    /// The session token, or empty for a long-term access key.
    token: String,
    credential: Arc<Credential>,
}

impl IdentityCache {
    pub(crate) fn revision(&self) -> u64 {
        self.shared.revision.load(Ordering::Acquire)
    }

    pub(crate) fn credential(&self, id: &str, token: &str) -> Option<Arc<Credential>> {
        let entries = self.shared.entries.lock();
        let cached = entries.credentials.get(id)?;
        (cached.token == token).then(|| Arc::clone(&cached.credential))
    }

    /// Caches a credential that was read at `revision`, unless the identities have changed since
    /// then.
    pub(crate) fn insert(&self, token: &str, credential: &Arc<Credential>, revision: u64) {
        let mut entries = self.shared.entries.lock();
        if self.revision() != revision {
            return;
        }
        if entries.credentials.len() >= CACHED_MAX {
            entries.invalidate();
        }
        let cached = Cached {
            token: token.to_owned(),
            credential: Arc::clone(credential),
        };
        let id = credential.access_key_id.clone();
        entries.credentials.insert(id, cached);
    }

    pub(crate) fn access(&self) -> Option<AccessState> {
        self.shared.entries.lock().access
    }

    /// Caches the authentication state that was read at `revision`, unless the identities have
    /// changed since then.
    pub(crate) fn set_access(&self, access: AccessState, revision: u64) {
        let mut entries = self.shared.entries.lock();
        if self.revision() == revision {
            entries.access = Some(access);
        }
    }

    /// Clears the cache after an identity has changed, and records the new revision.
    pub(crate) fn invalidate(&self, revision: u64) {
        let mut entries = self.shared.entries.lock();
        self.shared.revision.store(revision, Ordering::Release);
        entries.access = None;
        entries.invalidate();
    }

    /// Returns the access keys that have been used since the previous call, along with the most
    /// recent use of each.
    pub fn take_uses(&self) -> BTreeMap<String, LastUse> {
        let mut entries = self.shared.entries.lock();
        entries.record_uses();
        mem::take(&mut entries.uses)
    }
}

impl Entries {
    fn invalidate(&mut self) {
        self.record_uses();
        self.credentials.clear();
    }

    fn record_uses(&mut self) {
        for Cached { credential, .. } in self.credentials.values() {
            // Skip temporary credentials, because no API reports when they were last used.
            let used = credential
                .last_use()
                .filter(|_| credential.expires_at.is_none());
            if let Some(used) = used
                && (self.uses.len() < CACHED_MAX
                    || self.uses.contains_key(&credential.access_key_id))
            {
                self.uses.insert(credential.access_key_id.clone(), used);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_read_before_an_invalidation_are_not_cached() {
        let cache = IdentityCache::default();
        let placeholder = Arc::new(Credential::dummy());
        let read_at = cache.revision();
        cache.invalidate(7);
        cache.insert("", &placeholder, read_at);
        cache.set_access(AccessState::Open, read_at);
        assert!(cache.credential("", "").is_none() && cache.access().is_none());
        cache.insert("", &placeholder, 7);
        cache.set_access(AccessState::Closed, 7);
        assert!(cache.credential("", "").is_some() && cache.access() == Some(AccessState::Closed));
    }

    #[test]
    fn key_uses_survive_invalidation() {
        let cache = IdentityCache::default();
        let placeholder = Arc::new(Credential::dummy());
        cache.insert("", &placeholder, 0);
        let key = placeholder.signing_key("20260102", "us-east-1", "sqs");
        key.record_use(squorum_types::Timestamp(5));
        cache.invalidate(1);
        assert_eq!(cache.take_uses().len(), 1);
        assert_eq!(cache.take_uses().len(), 0);
    }
}
