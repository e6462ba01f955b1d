//! A cache for looking up queues by name in the local metadata replica.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_meta::QueueKey;
use squorum_types::service::QueueInfo;

/// Maximum number of cached queues.
const CACHED_MAX: usize = 16 * 1024;

/// A cache that maps queue names to queues. Cheap to clone.
///
/// An entry is invalidated before a change to its queue is acknowledged, so the cache is always as
/// up to date as the replica.
#[derive(Clone, Debug, Default)]
pub(crate) struct Directory {
    // The lock is held only for a single lookup or insertion.
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug, Default)]
struct Inner {
    queues: BTreeMap<QueueKey, Arc<QueueInfo>>,
    /// A counter that is incremented by every invalidation.
    changes: u64,
}

/// A token returned by a cache miss. Pass it to [`Directory::insert`] along with the value read
/// from the store.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CacheMiss {
    changes: u64,
}

impl Directory {
    pub(crate) fn get(&self, key: &QueueKey) -> Result<Arc<QueueInfo>, CacheMiss> {
        let inner = self.inner.lock();
        inner.queues.get(key).cloned().ok_or(CacheMiss {
            changes: inner.changes,
        })
    }

    /// Caches a value that was read after a cache miss. Does nothing if there has been an
    /// invalidation since the miss, because the value may be stale.
    pub(crate) fn insert(&self, key: QueueKey, info: &Arc<QueueInfo>, miss: CacheMiss) {
        let mut inner = self.inner.lock();
        if inner.changes != miss.changes {
            return;
        }
        if inner.queues.len() >= CACHED_MAX {
            inner.queues.clear();
        }
        inner.queues.insert(key, Arc::clone(info));
    }

    pub(crate) fn invalidate(&self, key: &QueueKey) {
        let mut inner = self.inner.lock();
        inner.changes += 1;
        inner.queues.remove(key);
    }

    pub(crate) fn clear(&self) {
        let mut inner = self.inner.lock();
        inner.changes += 1;
        inner.queues.clear();
    }
}
