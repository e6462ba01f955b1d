//! Digests of a shard's state, which are used to detect divergence between replicas.
//!
//! Replicas that have applied the same entries have the same digest. Digests are retained at fixed
//! log indexes so that replicas can be compared while new entries are being applied.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_cluster::DigestAt;

/// A digest is retained at every log index that is a multiple of this value.
const INTERVAL: u64 = 1024;
const KEPT_MAX: usize = 16;

/// The recent digests of one shard replica. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Digests {
    // The lock is only ever held for a few instructions.
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug, Default)]
struct Inner {
    latest: Option<DigestAt>,
    fixed: VecDeque<DigestAt>,
}

impl Digests {
    /// Records the digest after an entry is applied. Call this for every entry, in order, before
    /// the entry becomes visible to readers.
    pub(crate) fn applied(&self, at: DigestAt) {
        if at.index.is_multiple_of(INTERVAL) {
            let mut inner = self.inner.lock();
            if inner.fixed.len() == KEPT_MAX {
                inner.fixed.pop_front();
            }
            inner.fixed.push_back(at);
        }
    }

    /// Records the digest of the last entry that is visible to readers.
    pub(crate) fn committed(&self, at: DigestAt) {
        self.inner.lock().latest = Some(at);
    }

    pub fn latest(&self) -> Option<DigestAt> {
        self.inner.lock().latest
    }

    /// Returns the digests that were retained at regular intervals in the log, oldest first.
    pub fn fixed(&self) -> Vec<DigestAt> {
        self.inner.lock().fixed.iter().copied().collect()
    }
}
