//! Finds damaged bodies, and adds outlines to the references that have none.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use rocksdb::DB;
use squorum_store::{BODY_TABLE, Row, Scrubbed, StoreError, WriteBatch};

use super::Bodies;
use super::commit::{find_references, write};
use super::format::Reference;
use crate::error::store_error;
use crate::options::scan_options;

/// The action that a scrub takes for one reference.
enum Change {
    /// Replaces it with one that has an outline.
    Convert(Vec<u8>),
    /// Writes the row again.
    Rescue(Bytes),
    Report(StoreError),
}

impl Bodies {
    /// Verifies the current bodies at `keys`, which must be sorted, and calls `visit` with the stubs.
    pub(crate) fn scrub(
        &self,
        db: &DB,
        keys: &[Vec<u8>],
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError> {
        // A bad sector can take seconds to read, so commits must be able to continue meanwhile.
        let (_pin, references) = self.pin(|| find_references(db, keys));
        let (keys, references): (Vec<_>, Vec<_>) = references?.into_iter().unzip();
        let (bodies, mut changes) = (self.read_uncached(&references), Vec::new());
        for ((key, reference), body) in keys.into_iter().zip(references).zip(bodies) {
            let change = match body {
                Ok(row) => {
                    let mut value = Vec::new();
                    let is_old = !reference.has_outline() && self.describe.get().is_some();
                    let fits = is_old && self.encode_reference(&reference, key, &row, &mut value);
                    fits.then_some(Change::Convert(value))
                }
                Err(error) if !error.is_damage() => return Err(error),
                // The page cache may hold an intact copy, and a file that was deleted while it was
                // open can still be read.
                Err(error) => Some(match self.reader().read(&reference) {
                    Ok(row) => Change::Rescue(row),
                    Err(_) => Change::Report(error),
                }),
            };
            changes.extend(change.map(|change| (&key[..], reference, change)));
        }
        self.apply_changes(db, changes, visit)
    }

    fn apply_changes(
        &self,
        db: &DB,
        changes: Vec<(&[u8], Reference, Change)>,
        visit: &mut dyn FnMut(Row<'_>),
    ) -> Result<Scrubbed, StoreError> {
        // The lock keeps a concurrent commit from deleting a row that we are about to write again.
        let _writer = self.writer.lock();
        let (mut converted, mut rescued) = (rocksdb::WriteBatch::default(), WriteBatch::new());
        let mut damage = None;
        for (key, reference, change) in changes {
            let stored = db.get(key).map_err(store_error)?.unwrap_or_default();
            if Reference::decode(key, &stored)? != Some(reference) {
                continue;
            }
            match change {
                Change::Convert(value) => converted.put(key, value),
                Change::Rescue(row) => rescued.put(key, row),
                Change::Report(error) => match reference.stub(key, &stored) {
                    Some(row) => visit((key, &row)),
                    None => damage = damage.or(Some(error)),
                },
            }
        }
        if !converted.is_empty() {
            write(db, converted)?;
        }
        if !rescued.is_empty() {
            let count = rescued.len();
            tracing::warn!(
                count,
                "a body file is damaged; rewriting its messages from memory"
            );
            self.commit_to_files(db, &rescued)?;
        }
        Ok(Scrubbed {
            damage: damage.map(|error| error.to_string()),
            rewritten_bodies: rescued.len() as u64,
            ..Scrubbed::default()
        })
    }

    /// Returns `true` if a file is missing or truncated. Fails if stubs cannot stand in for the
    /// bodies of such a file.
    pub(crate) fn check_files(&self, db: &DB) -> Result<bool, StoreError> {
        let mut damaged = BTreeMap::new();
        for (file, usage) in self.ledger.lock().usages().clone() {
            match self.files.check_length(file, &usage) {
                Err(error) if error.is_damage() => drop(damaged.insert(file, error)),
                checked => checked?,
            }
        }
        for group in BTreeSet::from_iter(damaged.keys().map(|file| file.group)) {
            let key = |table| [&group.to_be_bytes()[..], &[table]].concat();
            let mut rows = db.raw_iterator_opt(scan_options(&key(BODY_TABLE + 1)));
            rows.seek(key(BODY_TABLE));
            while let Some((key, value)) = rows.item() {
                let old = Reference::decode(key, value)?.filter(|it| !it.has_outline());
                if let Some(error) = old.and_then(|it| damaged.get(&it.file)) {
                    return Err(error.clone());
                }
                rows.next();
            }
            rows.status().map_err(store_error)?;
        }
        for error in damaged.values() {
            tracing::warn!(%error, "a body file is damaged; its messages need a repair");
        }
        Ok(!damaged.is_empty())
    }
}
