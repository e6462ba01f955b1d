//! Writes message rows to new body files.

use std::io::IoSlice;

use squorum_store::stub::{checksum, encode_outline};
use squorum_store::{StoreError, body_owner};

use super::Bodies;
use super::format::{FileId, Reference, encode_keys, group_of};
use super::ledger::Changes;

/// Smaller rows stay in the LSM tree, where they are compressed and need no second read.
pub(super) const BODY_BYTES_MIN: usize = 512;
/// If a group has less than this in one batch, its bodies stay in the LSM tree. A backlog that grows
/// so slowly is cheap to compact, and would otherwise produce a large number of tiny files.
pub(super) const FILE_BYTES_MIN: usize = 256 << 10;
/// The size at which a new file is started. It is small so that space is freed in small steps, and
/// so that syncing a file does not hold up the write-ahead log.
pub(super) const FILE_BYTES: usize = 8 << 20;

/// Files that no committed row refers to yet, and the changes that committing the rows will make to
/// the ledger.
#[derive(Default)]
pub(crate) struct NewFiles {
    pub(super) files: Vec<FileId>,
    pub(super) changes: Changes,
}

impl Bodies {
    /// Writes message rows of one group to a new file. Calls `put` with the value that the LSM tree
    /// must hold for each row, in order.
    pub(super) fn write_file(
        &self,
        rows: &[(&[u8], &[u8])],
        new: &mut NewFiles,
        mut put: impl FnMut(&[u8], &[u8]),
    ) -> Result<(), StoreError> {
        let owner_of = |key| body_owner(key).expect("only message rows are written to files");
        let file = self.files.allocate(group_of(owner_of(rows[0].0)));
        let (mut written, mut offset, mut value) = (Vec::with_capacity(rows.len()), 0, Vec::new());
        for &(key, row) in rows {
            let reference = Reference {
                file,
                offset,
                length: u32::try_from(row.len()).expect("a message is smaller than 4 GiB"),
                checksum: checksum(row),
                outline_bytes: 0,
            };
            if !self.encode_reference(&reference, key, row, &mut value) {
                put(key, row);
                continue;
            }
            put(key, &value);
            new.changes.add(owner_of(key), &reference);
            written.push((key, row));
            offset += row.len() as u64;
        }
        if written.is_empty() {
            return Ok(());
        }
        new.files.push(file);
        let keys = encode_keys(written.iter().map(|(key, _)| *key));
        let parts = written.iter().map(|(_, row)| *row).chain([&keys[..]]);
        self.files
            .write(file, &mut Vec::from_iter(parts.map(IoSlice::new)))
    }

    /// Sets `value` to the reference, followed by the row's outline if stubs are enabled. Returns
    /// `false` if the row cannot have an outline, for example because it is a stub itself.
    pub(super) fn encode_reference(
        &self,
        reference: &Reference,
        key: &[u8],
        row: &[u8],
        value: &mut Vec<u8>,
    ) -> bool {
        value.clear();
        reference.encode(value);
        let describe = self.describe.get();
        describe.is_none_or(|describe| encode_outline(*describe, key, row, value))
    }

    pub(crate) fn sync_new_files(&self, new: &NewFiles) -> Result<(), StoreError> {
        match new.files.is_empty() {
            true => Ok(()),
            false => self.files.sync_directory(),
        }
    }

    pub(crate) fn remove_new_files(&self, new: NewFiles) {
        for file in new.files {
            self.files.remove(file);
        }
    }
}
