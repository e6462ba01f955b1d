//! Commits a batch, writing its message bodies to files first.

use std::sync::atomic::Ordering;

use rocksdb::{DB, DEFAULT_COLUMN_FAMILY_NAME};
use squorum_store::{BodyOwner, Change, StoreError, WriteBatch, body_owner};

use super::Bodies;
use super::format::{Reference, group_of};
use super::ledger::Changes;
use super::writer::{BODY_BYTES_MIN, FILE_BYTES, FILE_BYTES_MIN, NewFiles};
use crate::error::store_error;
use crate::options::write_options;
use crate::write_stall::wait_until_writable;

/// Maximum number of rows in one lookup. Each row keeps its block in memory.
const LOOKUP_ROWS_MAX: usize = 128;

/// The combined effect of a batch on one message row.
struct MessageWrite<'a> {
    key: &'a [u8],
    owner: &'a BodyOwner,
    value: Option<&'a [u8]>,
    may_exist: bool,
}

impl MessageWrite<'_> {
    /// Returns the value if it is large enough for a body file, and an empty slice otherwise.
    fn body(&self) -> &[u8] {
        let body = self.value.filter(|value| value.len() >= BODY_BYTES_MIN);
        body.unwrap_or_default()
    }
}

/// A commit that is being assembled.
#[derive(Default)]
struct Pending {
    rows: rocksdb::WriteBatch,
    new: NewFiles,
    /// Whether even a few bodies are written to a file.
    allows_small_files: bool,
}

impl Pending {
    fn write_inline(&mut self, key: &[u8], value: Option<&[u8]>) {
        match value {
            Some(value) => self.rows.put(key, value),
            None => self.rows.delete(key),
        }
    }
}

impl Bodies {
    pub(crate) fn commit(&self, db: &DB, batch: &WriteBatch) -> Result<(), StoreError> {
        let _writer = self.writer.lock();
        self.commit_locked(db, batch)
    }

    pub(super) fn commit_locked(&self, db: &DB, batch: &WriteBatch) -> Result<(), StoreError> {
        self.commit_pending(db, batch, Pending::default())
    }

    /// Commits one of a series of small batches, whose bodies would otherwise all end up in tables.
    pub(super) fn commit_to_files(&self, db: &DB, batch: &WriteBatch) -> Result<(), StoreError> {
        let pending = Pending {
            allows_small_files: true,
            ..Pending::default()
        };
        self.commit_pending(db, batch, pending)
    }

    fn commit_pending(
        &self,
        db: &DB,
        batch: &WriteBatch,
        mut pending: Pending,
    ) -> Result<(), StoreError> {
        let committed = self.try_commit(db, batch, &mut pending);
        // After any other error, the batch may have been applied, so the files must stay.
        if let Err(StoreError::NoSpace(_)) = committed {
            self.remove_new_files(pending.new);
        }
        committed
    }

    fn try_commit(
        &self,
        db: &DB,
        batch: &WriteBatch,
        pending: &mut Pending,
    ) -> Result<(), StoreError> {
        let messages = split_off_messages(batch, pending);
        self.release_replaced(db, &messages, &mut pending.new.changes)?;
        for group in messages.chunk_by(|a, b| group_of(a.owner) == group_of(b.owner)) {
            self.write_group(group, pending)?;
        }
        self.sync_new_files(&pending.new)?;
        let update = self
            .ledger
            .lock()
            .prepare(std::mem::take(&mut pending.new.changes))?;
        for (key, value) in update.rows() {
            pending.write_inline(&key, value.as_deref());
        }
        write(db, std::mem::take(&mut pending.rows))?;
        let unreferenced = self.ledger.lock().apply(update);
        self.retention.retire(unreferenced);
        Ok(())
    }

    /// Counts the references that `messages` delete or overwrite.
    fn release_replaced(
        &self,
        db: &DB,
        messages: &[MessageWrite<'_>],
        changes: &mut Changes,
    ) -> Result<(), StoreError> {
        for partition in messages.chunk_by(|a, b| a.owner == b.owner) {
            let owner = partition[0].owner;
            if self.ledger.lock().bytes_of(owner) == 0 {
                continue;
            }
            let keys = Vec::from_iter(partition.iter().filter(|it| it.may_exist).map(|it| it.key));
            for (_, reference) in find_references(db, &keys)? {
                changes.remove(owner, &reference);
            }
        }
        Ok(())
    }

    fn write_group(
        &self,
        messages: &[MessageWrite<'_>],
        pending: &mut Pending,
    ) -> Result<(), StoreError> {
        let mut bytes_left: usize = messages.iter().map(|it| it.body().len()).sum();
        let is_worthwhile = bytes_left >= FILE_BYTES_MIN || pending.allows_small_files;
        let uses_files = is_worthwhile && self.is_enabled.load(Ordering::Relaxed);
        let (mut file, mut file_bytes) = (Vec::new(), 0);
        for message in messages {
            let bytes = message.body().len();
            if !uses_files || bytes == 0 {
                pending.write_inline(message.key, message.value);
                continue;
            }
            file.push((message.key, message.body()));
            (file_bytes, bytes_left) = (file_bytes + bytes, bytes_left - bytes);
            if bytes_left == 0 || (file_bytes >= FILE_BYTES && bytes_left >= FILE_BYTES_MIN) {
                let Pending { rows, new, .. } = pending;
                self.write_file(&file, new, |key, value| rows.put(key, value))?;
                file.clear();
                file_bytes = 0;
            }
        }
        Ok(())
    }
}

pub(super) fn write(db: &DB, rows: rocksdb::WriteBatch) -> Result<(), StoreError> {
    let written = wait_until_writable(db).and_then(|()| db.write_opt(rows, &write_options()));
    written.map_err(store_error)
}

/// Returns the writes to message rows in key order, and adds all other writes to `pending`.
fn split_off_messages<'a>(batch: &'a WriteBatch, pending: &mut Pending) -> Vec<MessageWrite<'a>> {
    let mut messages = Vec::new();
    for write in batch.writes() {
        let (key, value) = (&write.key[..], write.change.value().map(|it| &it[..]));
        match body_owner(key) {
            None => pending.write_inline(key, value),
            Some(owner) => messages.push(MessageWrite {
                key,
                owner,
                value,
                may_exist: !matches!(write.change, Change::Insert(_)),
            }),
        }
    }
    messages.sort_by_key(|it| it.key);
    messages.dedup_by(|later, earlier| {
        let is_same_row = later.key == earlier.key;
        if is_same_row {
            earlier.value = later.value;
        }
        is_same_row
    });
    messages
}

/// Looks up `keys`, which must be sorted, and returns those whose rows hold a reference.
pub(super) fn find_references<'a, K: AsRef<[u8]>>(
    db: &DB,
    keys: &'a [K],
) -> Result<Vec<(&'a K, Reference)>, StoreError> {
    let family = db.cf_handle(DEFAULT_COLUMN_FAMILY_NAME);
    let family = family.expect("the database is opened with its default column family");
    let mut found = Vec::with_capacity(keys.len());
    for keys in keys.chunks(LOOKUP_ROWS_MAX) {
        for (key, value) in keys.iter().zip(db.batched_multi_get_cf(family, keys, true)) {
            if let Some(value) = value.map_err(store_error)? {
                found.extend(Reference::decode(key.as_ref(), &value)?.map(|it| (key, it)));
            }
        }
    }
    Ok(found)
}
