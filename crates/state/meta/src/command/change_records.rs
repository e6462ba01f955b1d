//! Writes to the generic record store.
//!
//! Records are key-value pairs that describe users, roles, access keys, policies and topics. The
//! state machine stores them without interpreting their contents.

use std::fmt;

use bytes::Bytes;
use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, Txn, View};
use squorum_types::Feature;

use super::context::Context;
use crate::{Cluster, keys, rows};

/// Maximum length of each of the `expected`, `puts` and `deletes` lists in a [`ChangeRecords`]
/// command.
pub const RECORDS_PER_CHANGE_MAX: usize = 64;
/// Maximum size of a record's key, in bytes.
pub const RECORD_KEY_BYTES_MAX: usize = 512;
/// Maximum size of a record's value, in bytes.
pub const RECORD_VALUE_BYTES_MAX: usize = 256 * 1024;

/// Writes and deletes records atomically. Nothing is changed unless every record in `expected` has
/// the expected revision.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct ChangeRecords {
    /// The revision that each of these records must have for the change to be applied. A revision
    /// of 0 means that the record must not exist.
    pub expected: Vec<(Bytes, u64)>,
    pub puts: Vec<(Bytes, Bytes)>,
    pub deletes: Vec<Bytes>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordsOutcome {
    Changed {
        revision: u64,
    },
    /// A record did not have the expected revision, because a concurrent change was applied first.
    Stale,
    /// The cluster's feature level does not support records.
    FeatureNotEnabled,
}

impl From<&ChangeRecords> for proto::ChangeRecords {
    fn from(change: &ChangeRecords) -> Self {
        let expected = change.expected.iter();
        let puts = change.puts.iter();
        proto::ChangeRecords {
            expected: expected
                .map(|(key, revision)| proto::RecordRevision {
                    key: key.clone(),
                    revision: *revision,
                })
                .collect(),
            puts: puts
                .map(|(key, value)| proto::RecordPut {
                    key: key.clone(),
                    value: value.clone(),
                })
                .collect(),
            deletes: change.deletes.clone(),
        }
    }
}

impl ChangeRecords {
    pub(super) fn decode(change: &proto::ChangeRecords) -> Result<ChangeRecords, MalformedError> {
        let expected = change.expected.iter();
        let puts = change.puts.iter();
        let decoded = ChangeRecords {
            expected: expected
                .map(|row| (row.key.clone(), row.revision))
                .collect(),
            puts: puts
                .map(|row| (row.key.clone(), row.value.clone()))
                .collect(),
            deletes: change.deletes.clone(),
        };
        let keys = decoded.expected.iter().map(|(key, _)| key);
        let mut keys = keys
            .chain(decoded.puts.iter().map(|(key, _)| key))
            .chain(&decoded.deletes);
        let mut values = decoded.puts.iter().map(|(_, value)| value);
        let lists = [
            decoded.expected.len(),
            decoded.puts.len(),
            decoded.deletes.len(),
        ];
        let is_bounded = lists.iter().all(|count| *count <= RECORDS_PER_CHANGE_MAX)
            && keys.all(|key| (1..=RECORD_KEY_BYTES_MAX).contains(&key.len()))
            && values.all(|value| value.len() <= RECORD_VALUE_BYTES_MAX);
        match is_bounded {
            true => Ok(decoded),
            false => Err(MalformedError("change of identities")),
        }
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<RecordsOutcome, StoreError> {
        if !cluster.feature_level.has(Feature::Records) {
            return Ok(RecordsOutcome::FeatureNotEnabled);
        }
        for (key, expected) in &self.expected {
            let row: Option<proto::RecordRow> = rows::get(&context.txn, &keys::record(key))?;
            if row.map_or(0, |row| row.revision) != *expected {
                return Ok(RecordsOutcome::Stale);
            }
        }
        let revision = rows::get_record_revision(&context.txn)? + 1;
        let row = proto::RecordRevisionRow { revision };
        rows::put(&mut context.txn, keys::record_revision(), &row);
        for (key, value) in self.puts {
            let row = proto::RecordRow { revision, value };
            rows::put(&mut context.txn, keys::record(&key), &row);
        }
        for key in &self.deletes {
            context.txn.delete(keys::record(key));
        }
        context.applied.records_changed = true;
        Ok(RecordsOutcome::Changed { revision })
    }
}

/// Omits the values, which may contain secrets.
impl fmt::Debug for ChangeRecords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let puts: Vec<_> = self.puts.iter().map(|(key, _)| key).collect();
        f.debug_struct("ChangeRecords")
            .field("expected", &self.expected)
            .field("puts", &puts)
            .field("deletes", &self.deletes)
            .finish()
    }
}
