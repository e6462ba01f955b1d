//! Record values and the atomic changes that modify them.

use std::fmt;

use bytes::Bytes;
use prost::Message;

use crate::{RecordKey, RecordKind};

/// A record's value, with the revision at which it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record<T> {
    /// The revision of the change that last wrote the record, or 0 if the record has not been
    /// stored yet.
    pub revision: u64,
    pub value: T,
}

impl<T> Record<T> {
    /// Creates a record that has not been stored yet.
    pub fn new(value: T) -> Record<T> {
        Record { revision: 0, value }
    }
}

/// A set of writes and deletes that is applied atomically. The change is applied only if every
/// record in `expected` still has the expected revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    pub expected: Vec<(Bytes, u64)>,
    pub puts: Vec<(Bytes, Redacted)>,
    pub deletes: Vec<Bytes>,
}

/// An encoded value. It may contain secrets, so `Debug` does not print it.
#[derive(Clone, PartialEq, Eq)]
pub struct Redacted(pub Bytes);

impl fmt::Debug for Redacted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}

impl Change {
    /// Makes the change conditional on the record having the given revision. A revision of 0 means
    /// that the record must not exist.
    pub fn expect(mut self, key: &RecordKey, revision: u64) -> Change {
        self.expected.push((key.as_bytes().clone(), revision));
        self
    }

    /// Writes a record, provided that it has not changed since it was read.
    pub fn put(self, key: &RecordKey, record: &Record<impl Message>) -> Change {
        self.expect(key, record.revision)
            .overwrite(key, &record.value)
    }

    /// Writes a record unconditionally.
    pub fn overwrite(mut self, key: &RecordKey, value: &impl Message) -> Change {
        let value = Redacted(value.encode_to_vec().into());
        self.puts.push((key.as_bytes().clone(), value));
        self
    }

    /// Deletes a record, provided that it still has the given revision.
    pub fn delete(self, key: &RecordKey, revision: u64) -> Change {
        self.expect(key, revision).remove(key)
    }

    /// Deletes a record unconditionally.
    pub fn remove(mut self, key: &RecordKey) -> Change {
        self.deletes.push(key.as_bytes().clone());
        self
    }

    /// Returns `true` if the change contains no writes or deletes.
    pub fn is_empty(&self) -> bool {
        self.puts.is_empty() && self.deletes.is_empty()
    }

    /// Returns `true` if every record that the change writes or deletes is related to topics.
    pub fn affects_only_topics(&self) -> bool {
        let kinds = RecordKind::TOPIC_KINDS.map(|kind| kind as u8);
        let mut keys = self.puts.iter().map(|(key, _)| key).chain(&self.deletes);
        keys.all(|key| key.first().is_some_and(|kind| kinds.contains(kind)))
    }
}
