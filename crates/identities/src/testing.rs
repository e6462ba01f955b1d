//! Identities in memory, for tests of front ends.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_types::{Entropy, Timestamp};

use crate::service::AccessState;
use crate::{
    Access, Change, ChangeError, Credential, CredentialError, Identities, IdentityError, RecordKey,
    resolve,
};

/// Numbers that count up.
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

/// Records of a closed cluster, which change at once.
#[derive(Debug, Default)]
pub struct InMemory {
    records: Mutex<BTreeMap<Bytes, (u64, Bytes)>>,
    revision: AtomicU64,
    entropy: Counting,
    pub now: AtomicU64,
    /// An open cluster instead.
    pub is_open: bool,
}

/// A service in memory that keeps its identities in memory, too.
pub trait HasIdentities: Send + Sync + 'static {
    fn identities(&self) -> &InMemory;
}

impl HasIdentities for InMemory {
    fn identities(&self) -> &InMemory {
        self
    }
}

impl InMemory {
    /// Of a cluster that takes anybody.
    pub fn open() -> InMemory {
        InMemory {
            is_open: true,
            ..InMemory::default()
        }
    }
}

impl<T: HasIdentities> Identities for T {
    async fn access(&self) -> Result<Access, IdentityError> {
        Ok(Access {
            state: match self.identities().is_open {
                true => AccessState::Open,
                false => AccessState::Closed,
            },
            revision: self.identities().revision.load(Ordering::Relaxed),
        })
    }

    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError> {
        resolve(self, access_key_id, token).map(Arc::new)
    }

    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, IdentityError> {
        Ok(self
            .identities()
            .records
            .lock()
            .get(key.as_bytes())
            .cloned())
    }

    fn list(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, IdentityError> {
        let start = after.map_or_else(|| prefix.as_bytes().clone(), RecordKey::next);
        let records = self.identities().records.lock();
        let found = records.range(start..prefix.end());
        Ok(found.take(count_max).map(|(_, row)| row.clone()).collect())
    }

    async fn change(&self, change: Change) -> Result<(), ChangeError> {
        others_go_first().await;
        let mut records = self.identities().records.lock();
        let revision = |key: &Bytes| records.get(key).map_or(0, |(revision, _)| *revision);
        if change
            .expected
            .iter()
            .any(|(key, old)| revision(key) != *old)
        {
            return Err(ChangeError::Stale);
        }
        let revision = self.identities().revision.fetch_add(1, Ordering::Relaxed) + 1;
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
        Timestamp(self.identities().now.load(Ordering::Relaxed))
    }

    fn entropy(&self) -> &dyn Entropy {
        &self.identities().entropy
    }
}

/// Whoever is about to change something too reads the records before they change, as in a cluster.
async fn others_go_first() {
    let mut has_waited = false;
    std::future::poll_fn(|cx| {
        if std::mem::replace(&mut has_waited, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
