//! An in-memory record store for tests.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use squorum_types::{Entropy, Timestamp};

use crate::{Change, ChangeError, RecordError, RecordKey, Records};

/// A deterministic entropy source that returns consecutive integers.
#[derive(Debug, Default)]
pub struct Counting(AtomicU64);

impl Entropy for Counting {
    fn fill(&self, bytes: &mut [u8]) {
        for part in bytes.chunks_mut(8) {
            let number = self.0.fetch_add(1, Ordering::Relaxed) + 1;
            part.copy_from_slice(&number.to_be_bytes()[8 - part.len()..]);
        }
    }
}

#[derive(Debug, Default)]
pub struct InMemory {
    records: Mutex<BTreeMap<Bytes, (u64, Bytes)>>,
    revision: AtomicU64,
    entropy: Counting,
    /// The current time in milliseconds.
    pub now: AtomicU64,
}

impl InMemory {
    /// Returns the number of committed changes.
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::Relaxed)
    }
}

/// A fake service backed by an [`InMemory`] store. Every type with this trait automatically
/// implements [`Records`].
pub trait HasRecords: Send + Sync + 'static {
    fn records(&self) -> &InMemory;
}

impl HasRecords for InMemory {
    fn records(&self) -> &InMemory {
        self
    }
}

#[async_trait]
impl<T: HasRecords> Records for T {
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError> {
        Ok(self.records().records.lock().get(key.as_bytes()).cloned())
    }

    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError> {
        let start = after.map_or_else(|| prefix.as_bytes().clone(), RecordKey::next);
        let records = self.records().records.lock();
        let found = records.range(start..prefix.end());
        Ok(found.take(count_max).map(|(_, row)| row.clone()).collect())
    }

    async fn commit(&self, change: Change) -> Result<(), ChangeError> {
        // Yield so that concurrent updates can read the records before they change, as they would
        // in a real cluster.
        tokio::task::yield_now().await;
        let mut records = self.records().records.lock();
        let revision = |key: &Bytes| records.get(key).map_or(0, |(revision, _)| *revision);
        let mut expected = change.expected.iter();
        if expected.any(|(key, old)| revision(key) != *old) {
            return Err(ChangeError::Conflict);
        }
        let revision = self.records().revision.fetch_add(1, Ordering::Relaxed) + 1;
        for (key, value) in change.puts {
            records.insert(key, (revision, value.0));
        }
        for key in &change.deletes {
            records.remove(key);
        }
        Ok(())
    }

    fn feature_level(&self) -> u32 {
        squorum_types::FEATURE_LEVEL
    }

    fn now(&self) -> Timestamp {
        Timestamp(self.records().now.load(Ordering::Relaxed))
    }

    fn entropy(&self) -> &dyn Entropy {
        &self.records().entropy
    }
}
