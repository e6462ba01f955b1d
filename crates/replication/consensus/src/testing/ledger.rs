use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use squorum_store::{Overlay, StateStore, StoreError, Txn, View, chain_digest};
use squorum_types::GroupId;

use crate::{FIRST_STATE_BYTE, ReplicatedState};

/// A test state machine that makes replication errors detectable.
///
/// It counts the entries, chains them into a digest and stores each one in its own row. A lost,
/// duplicated or reordered entry changes the digest permanently.
#[derive(Debug)]
pub struct Ledger {
    group: GroupId,
    entries: u64,
    digest: u64,
    last_index: Option<u64>,
    committed: Option<u64>,
    committed_index: Arc<AtomicU64>,
}

/// The result of applying an entry to a [`Ledger`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outcome {
    pub index: u64,
    /// The number of entries applied so far, including this entry.
    pub entries: u64,
    /// The digest of all entries applied so far.
    pub digest: u64,
}

impl Ledger {
    /// Loads the test state machine for `group` from `store`.
    pub fn open(store: &StateStore, group: GroupId) -> Result<Ledger, StoreError> {
        let mut ledger = Ledger {
            group,
            entries: 0,
            digest: 0,
            last_index: None,
            committed: None,
            committed_index: Arc::default(),
        };
        ledger.reload(store)?;
        Ok(ledger)
    }

    /// Combines the previous digest with `entry` and returns the new digest.
    pub fn chain(before: u64, entry: &[u8]) -> u64 {
        entry.chunks(8).fold(before, |digest, chunk| {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            chain_digest(digest, u64::from_le_bytes(word))
        })
    }

    /// Returns a shared counter that holds the last index passed to `committed`, so that tests can
    /// observe it.
    pub fn committed_index(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.committed_index)
    }

    /// Returns the number of applied entries and their digest.
    pub fn summary(&self) -> (u64, u64) {
        (self.entries, self.digest)
    }

    fn key(&self, table: u8, index: u64) -> Bytes {
        let mut key = self.group.0.to_be_bytes().to_vec();
        key.push(FIRST_STATE_BYTE + table);
        key.extend_from_slice(&index.to_be_bytes());
        key.into()
    }
}

impl ReplicatedState for Ledger {
    type Outcome = Outcome;

    fn apply(
        &mut self,
        index: u64,
        entry: &Bytes,
        _wants_outcome: bool,
        txn: &mut Overlay<'_, StateStore>,
    ) -> Result<Outcome, StoreError> {
        assert!(
            self.last_index < Some(index),
            "entries must be applied in order and exactly once"
        );
        self.last_index = Some(index);
        self.entries += 1;
        self.digest = Ledger::chain(self.digest, entry);
        let mut summary = Vec::with_capacity(16);
        summary.extend_from_slice(&self.entries.to_le_bytes());
        summary.extend_from_slice(&self.digest.to_le_bytes());
        txn.put_bytes(self.key(0, 0), summary.into());
        txn.put_bytes(self.key(1, index), entry.clone());
        Ok(Outcome {
            index,
            entries: self.entries,
            digest: self.digest,
        })
    }

    fn committed(&mut self, index: u64) {
        assert!(
            self.last_index <= Some(index),
            "a commit must cover the whole batch"
        );
        assert!(
            self.committed < Some(index),
            "a batch must only be committed once"
        );
        self.committed = Some(index);
        self.committed_index.store(index, Ordering::Release);
    }

    fn reload(&mut self, store: &StateStore) -> Result<(), StoreError> {
        let summary = store.get(&self.key(0, 0))?.unwrap_or_default();
        let word = |at: usize| {
            let bytes = summary
                .get(at..at + 8)
                .and_then(|bytes| bytes.try_into().ok());
            bytes.map_or(0, u64::from_le_bytes)
        };
        (self.entries, self.digest) = (word(0), word(8));
        self.last_index = None;
        self.committed = None;
        Ok(())
    }
}
