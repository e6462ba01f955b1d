//! The interface of the record store.

use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use squorum_types::{Entropy, Timestamp};
use thiserror::Error;
use tokio::time::{Instant, sleep};

use crate::{Change, Record, RecordKey};

/// Maximum time for which [`Records::update`] retries after conflicts.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(5);
/// Upper bound of the random pause before a retry.
const PAUSE_MS_MAX: u64 = 20;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RecordError {
    /// This node may have missed recent changes. The client can retry.
    #[error("service is unavailable: {reason}")]
    Unavailable { reason: &'static str },
    #[error("internal error: {reason}")]
    Internal { reason: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ChangeError {
    /// A record no longer has the expected revision.
    #[error("a record was changed concurrently")]
    Conflict,
    /// The cluster's feature level does not allow the change.
    #[error(
        "not all nodes of the cluster have this version: finish the update first, by `squorum upgrade finish`"
    )]
    NotYet,
    #[error(transparent)]
    Store(#[from] RecordError),
}

/// Reads and changes the records of the metadata group. Reads come from this node's replica.
pub trait Records: Send + Sync + 'static {
    /// Returns a record's revision and encoded value.
    fn read(&self, key: &RecordKey) -> Result<Option<(u64, Bytes)>, RecordError>;

    /// Like [`list`](Records::list), but returns revisions and encoded values.
    fn scan(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<(u64, Bytes)>, RecordError>;

    /// Applies a change once. Most callers need [`update`](Records::update), which retries conflicts.
    ///
    /// This returns when every member knows the change. Changes to topics return as soon as this
    /// node has applied them, because readers of topics catch up first.
    fn commit(&self, change: Change) -> impl Future<Output = Result<(), ChangeError>> + Send;

    /// Returns the feature level that every member supports, and below which none can be rolled back.
    fn feature_level(&self) -> u32;

    /// Returns the time according to the clocks of all members.
    fn now(&self) -> Timestamp;

    fn entropy(&self) -> &dyn Entropy;

    fn get<T: Message + Default>(&self, key: &RecordKey) -> Result<Option<Record<T>>, RecordError> {
        self.read(key)?.map(decode).transpose()
    }

    /// Returns the records whose keys start with `prefix` and are greater than `after`, in key order.
    fn list<T: Message + Default>(
        &self,
        prefix: &RecordKey,
        after: Option<&RecordKey>,
        count_max: usize,
    ) -> Result<Vec<Record<T>>, RecordError> {
        let rows = self.scan(prefix, after, count_max)?;
        rows.into_iter().map(decode).collect()
    }

    /// Commits the change that `plan` derives from the current records, and returns the plan's result.
    /// After a conflict, `plan` runs again. An empty change is not committed.
    fn update<T: Send, E: From<ChangeError>>(
        &self,
        plan: impl Fn() -> Result<(Change, T), E> + Send,
    ) -> impl Future<Output = Result<T, E>> + Send {
        async move {
            let deadline = Instant::now() + UPDATE_TIMEOUT;
            loop {
                let (change, result) = plan()?;
                if change.is_empty() {
                    return Ok(result);
                }
                match self.commit(change).await {
                    Ok(()) => return Ok(result),
                    Err(ChangeError::Conflict) if Instant::now() < deadline => {}
                    Err(error) => return Err(error.into()),
                }
                let pause_ms = self.entropy().next_u64() % PAUSE_MS_MAX;
                sleep(Duration::from_millis(pause_ms)).await;
            }
        }
    }
}

fn decode<T: Message + Default>((revision, bytes): (u64, Bytes)) -> Result<Record<T>, RecordError> {
    match T::decode(bytes) {
        Ok(value) => Ok(Record { revision, value }),
        Err(error) => Err(RecordError::Internal {
            reason: format!("a record cannot be read: {error}"),
        }),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::testing::InMemory;

    #[tokio::test]
    async fn concurrent_updates_are_all_applied() {
        let (records, key) = (InMemory::default(), RecordKey::access());
        let increment = || {
            records.update(|| {
                let mut record = records.get::<u64>(&key)?.unwrap_or(Record::new(0));
                record.value += 1;
                Ok::<_, ChangeError>((Change::default().put(&key, &record), record.value))
            })
        };
        let (first, second, third) = tokio::join!(increment(), increment(), increment());
        let mut results = [first, second, third].map(Result::unwrap);
        results.sort_unstable();
        assert_eq!(results, [1, 2, 3]);
    }

    #[tokio::test]
    async fn an_empty_change_is_not_committed() {
        let records = InMemory::default();
        let updated = records.update(|| Ok::<_, ChangeError>((Change::default(), 7)));
        assert_eq!((updated.await, records.revision()), (Ok(7), 0));
    }
}
