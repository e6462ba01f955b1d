//! Counts the referenced bytes in each body file and in each queue partition.
//!
//! The counts are stored in rows of their own, which scans skip. They differ between replicas, so
//! they must never appear in a snapshot, a backup or a digest.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, Range, RangeInclusive};
use std::time::Instant;

use bytes::{Buf, Bytes};
use rocksdb::DB;
use squorum_store::{BODY_TABLE, BodyOwner, StoreError};

use super::format::{FileId, Reference};
use crate::error::store_error;
use crate::options::scan_options;

/// The prefix of all ledger keys. It lies in the key range of the node's local rows. It is followed
/// either by a [`BodyOwner`], or by a group ID, [`FILE_TAG`] and a file number.
const PREFIX: &[u8] = b"\xff\xff\xff\xffbodies";
const FILE_TAG: u8 = 0;

pub(crate) fn is_ledger_key(key: &[u8]) -> bool {
    key.starts_with(PREFIX)
}

/// Returns the range that contains the ledger rows of `groups`.
pub(super) fn key_range(groups: &RangeInclusive<u32>) -> Range<Bytes> {
    let key = |group: &u32, tag| Bytes::from([PREFIX, &group.to_be_bytes(), &[tag]].concat());
    key(groups.start(), FILE_TAG)..key(groups.end(), u8::MAX)
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Usage {
    /// The size of all bodies in the file.
    pub(super) total_bytes: u64,
    /// The size of the bodies that are still referenced.
    pub(super) live_bytes: u64,
    pub(super) changed_at: Instant,
    /// The time of the last failed attempt to relocate the bodies.
    pub(super) failed_at: Option<Instant>,
}

impl Usage {
    fn new(total_bytes: u64, live_bytes: u64) -> Usage {
        Usage {
            total_bytes,
            live_bytes,
            changed_at: Instant::now(),
            failed_at: None,
        }
    }
}

#[derive(Default)]
pub(super) struct Ledger {
    files: BTreeMap<FileId, Usage>,
    owners: BTreeMap<Vec<u8>, u64>,
    stored_bytes: u64,
}

/// The number of referenced bytes that one batch adds or removes.
#[derive(Clone, Default)]
pub(super) struct Changes {
    files: BTreeMap<FileId, i64>,
    owners: BTreeMap<BodyOwner, i64>,
}

/// The new values of the counts that one batch changes.
#[derive(Default)]
pub(super) struct Update {
    files: Vec<(FileId, Usage)>,
    owners: Vec<(BodyOwner, u64)>,
}

impl Changes {
    pub(super) fn add(&mut self, owner: &BodyOwner, reference: &Reference) {
        self.count(owner, reference.file, reference.length.into());
    }

    pub(super) fn remove(&mut self, owner: &BodyOwner, reference: &Reference) {
        self.count(owner, reference.file, -i64::from(reference.length));
    }

    fn count(&mut self, owner: &BodyOwner, file: FileId, bytes: i64) {
        *self.files.entry(file).or_default() += bytes;
        *self.owners.entry(*owner).or_default() += bytes;
    }
}

impl Update {
    /// Returns the rows that change, with `None` for those that are deleted.
    pub(super) fn rows(&self) -> impl Iterator<Item = (Vec<u8>, Option<Vec<u8>>)> {
        let files = self.files.iter().map(|(FileId { group, number }, usage)| {
            let key = [
                PREFIX,
                &group.to_be_bytes(),
                &[FILE_TAG],
                &number.to_be_bytes(),
            ];
            let value = [usage.total_bytes, usage.live_bytes].map(u64::to_be_bytes);
            (key.concat(), (usage.live_bytes > 0).then(|| value.concat()))
        });
        files.chain(self.owners.iter().map(|(owner, bytes)| {
            let value = (*bytes > 0).then(|| bytes.to_be_bytes().to_vec());
            ([PREFIX, owner].concat(), value)
        }))
    }

    fn decode_row(&mut self, key: &[u8], mut value: &[u8]) -> Option<()> {
        let (mut name, bytes) = (key.strip_prefix(PREFIX)?, value.try_get_u64().ok()?);
        if let Ok(owner) = name.try_into() {
            self.owners.push((owner, bytes));
            return Some(());
        }
        let group = name.try_get_u32().ok()?;
        let number = name.strip_prefix(&[FILE_TAG])?.try_get_u64().ok()?;
        let usage = Usage::new(bytes, value.try_get_u64().ok()?);
        self.files.push((FileId { group, number }, usage));
        Some(())
    }
}

impl Ledger {
    pub(super) fn load(db: &DB) -> Result<Ledger, StoreError> {
        let (range, mut update) = (key_range(&(0..=u32::MAX)), Update::default());
        let mut rows = db.raw_iterator_opt(scan_options(&range.end));
        rows.seek(&range.start);
        while let Some((key, value)) = rows.item() {
            update.decode_row(key, value).ok_or_else(inconsistent)?;
            rows.next();
        }
        rows.status().map_err(store_error)?;
        let mut ledger = Ledger::default();
        ledger.apply(update);
        Ok(ledger)
    }

    /// Computes the counts that result from `changes`, without modifying the ledger.
    pub(super) fn prepare(&self, changes: Changes) -> Result<Update, StoreError> {
        let add = |bytes: u64, change| bytes.checked_add_signed(change).ok_or_else(inconsistent);
        let mut update = Update::default();
        for (file, change) in changes.files {
            let before = self.files.get(&file);
            let live_bytes = add(before.map_or(0, |it| it.live_bytes), change)?;
            let failed_at = before.and_then(|it| it.failed_at);
            let total_bytes = before.map_or(live_bytes, |it| it.total_bytes);
            update.files.push((
                file,
                Usage {
                    failed_at,
                    ..Usage::new(total_bytes, live_bytes)
                },
            ));
        }
        for (owner, change) in changes.owners {
            update
                .owners
                .push((owner, add(self.bytes_of(&owner), change)?));
        }
        Ok(update)
    }

    /// Applies a committed update, and returns the files that no longer have references.
    pub(super) fn apply(&mut self, update: Update) -> Vec<FileId> {
        let mut unreferenced = Vec::new();
        for (file, usage) in update.files {
            self.stored_bytes -= self.files.remove(&file).map_or(0, |it| it.total_bytes);
            if usage.live_bytes == 0 {
                unreferenced.push(file);
            } else {
                self.stored_bytes += usage.total_bytes;
                self.files.insert(file, usage);
            }
        }
        for (owner, bytes) in update.owners {
            match bytes {
                0 => self.owners.remove(&owner[..]),
                _ => self.owners.insert(owner.to_vec(), bytes),
            };
        }
        unreferenced
    }

    /// Returns the groups that have body files and whose messages are in `range`. Fails if the range
    /// divides the messages of such a group, because the counts could then not be kept exact.
    pub(super) fn groups_in(
        &self,
        range: &Range<Bytes>,
    ) -> Result<Option<RangeInclusive<u32>>, StoreError> {
        let mut covered: Option<RangeInclusive<u32>> = None;
        for group in BTreeSet::from_iter(self.files.keys().map(|file| file.group)) {
            let key = |table| [&group.to_be_bytes()[..], &[table]].concat();
            let (start, end) = (key(BODY_TABLE), key(BODY_TABLE + 1));
            let is_inside = range.start <= start && range.end >= end;
            let is_outside = range.end <= start || range.start >= end;
            if !(is_inside || is_outside) || range.end > PREFIX {
                let reason = format!("range {range:?} does not consist of whole groups");
                return Err(StoreError::Rows(reason));
            }
            if is_inside {
                covered = Some(covered.map_or(group, |it| *it.start())..=group);
            }
        }
        Ok(covered)
    }

    /// Forgets `groups` and returns their files.
    pub(super) fn remove_groups(&mut self, groups: &RangeInclusive<u32>) -> Vec<FileId> {
        self.owners
            .retain(|owner, _| !groups.contains(&owner.as_slice().get_u32()));
        let files = self
            .files
            .keys()
            .filter(|file| groups.contains(&file.group));
        self.apply(Update {
            files: files.map(|file| (*file, Usage::new(0, 0))).collect(),
            owners: Vec::new(),
        })
    }

    pub(super) fn record_failure(&mut self, file: FileId) {
        self.files
            .entry(file)
            .and_modify(|it| it.failed_at = Some(Instant::now()));
    }

    pub(super) fn usages(&self) -> &BTreeMap<FileId, Usage> {
        &self.files
    }

    pub(super) fn stored_bytes(&self) -> u64 {
        self.stored_bytes
    }

    pub(super) fn bytes_of(&self, owner: &BodyOwner) -> u64 {
        self.owners.get(&owner[..]).copied().unwrap_or(0)
    }

    pub(super) fn bytes_in(&self, range: &Range<Bytes>) -> u64 {
        let from = (Bound::Included(&range.start[..]), Bound::Unbounded);
        let owners = self.owners.range::<[u8], _>(from);
        let owners = owners.take_while(|(owner, _)| range.end > **owner);
        owners.map(|(_, bytes)| bytes).sum()
    }
}

fn inconsistent() -> StoreError {
    StoreError::Corruption("the recorded sizes of the body files are inconsistent".into())
}
