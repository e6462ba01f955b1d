//! The [`Records`] trait and its error types.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use prost::Message;
use squorum_types::service::QuotaError;
use squorum_types::{Entropy, Timestamp};
use thiserror::Error;
use tokio::time::{Instant, sleep};

use crate::{Change, Record, RecordKey};

/// Maximum time that [`Records::update`] spends retrying after conflicts.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum random backoff before a retry, in milliseconds.
const PAUSE_MS_MAX: u64 = 20;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RecordError {
    /// The records cannot be accessed right now, for example because this node's replica may be out
    /// of date. The client can retry the request.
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
    #[error(transparent)]
    Quota(#[from] QuotaError),
    #[error(transparent)]
    Store(#[from] RecordError),
}

/// Provides access to the records that are stored in the metadata group. Reads are served from the
/// local replica.
#[async_trait]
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

    /// Tries to apply a change, without retrying. Most callers should use
    /// [`update`](Records::update), which retries on conflict.
    ///
    /// The future normally completes once the change is in effect on every member. However, if the
    /// change only affects topics, the future completes as soon as the local node has applied it.
    /// There is no need to wait for the other nodes, because a node always catches up before it
    /// reads a topic.
    async fn commit(&self, change: Change) -> Result<(), ChangeError>;

    /// Returns the cluster's feature level. Every member supports this level, and no member can be
    /// rolled back to a version that does not.
    fn feature_level(&self) -> u32;

    /// Returns the current cluster time, which is derived from the clocks of all members.
    fn now(&self) -> Timestamp;

    fn entropy(&self) -> &dyn Entropy;
}

/// Number of records that [`TypedRecords::iterate`] reads at a time.
const PAGE_LENGTH: usize = 100;

/// Reads and updates records as protobuf messages. These methods are generic, so they cannot be part
/// of [`Records`], which is used as a trait object.
pub trait TypedRecords: Records {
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

    /// Returns all records whose keys start with `prefix`, reading one page at a time. `key_of` returns
    /// the key of a record.
    fn iterate<T: Message + Default>(
        &self,
        prefix: RecordKey,
        key_of: impl Fn(&T) -> RecordKey,
    ) -> impl Iterator<Item = Result<T, RecordError>> {
        let (mut page, mut after, mut is_last) = (Vec::new().into_iter(), None, false);
        std::iter::from_fn(move || {
            if page.len() == 0 && !is_last {
                let read = self.list::<T>(&prefix, after.as_ref(), PAGE_LENGTH);
                is_last = read.as_ref().map_or(0, Vec::len) < PAGE_LENGTH;
                match read {
                    Ok(read) => {
                        after = read.last().map(|last| key_of(&last.value));
                        page = read.into_iter();
                    }
                    Err(error) => return Some(Err(error)),
                }
            }
            page.next().map(|record| Ok(record.value))
        })
    }

    /// Performs a read-modify-write update, retrying on conflict.
    ///
    /// `plan` reads the current records and returns a change along with a result. The change is
    /// committed unless it is empty, and the result is returned to the caller. If the commit
    /// conflicts with another change, `plan` is called again.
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

impl<R: Records + ?Sized> TypedRecords for R {}

fn decode<T: Message + Default>((revision, bytes): (u64, Bytes)) -> Result<Record<T>, RecordError> {
    match T::decode(bytes) {
        Ok(value) => Ok(Record { revision, value }),
        Err(error) => Err(RecordError::Internal {
            reason: format!("could not decode a stored record: {error}"),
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
