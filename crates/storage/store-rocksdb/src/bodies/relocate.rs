//! Copies the remaining bodies out of files whose other messages have been deleted.

use std::time::Duration;

use rocksdb::DB;
use squorum_store::{StoreError, WriteBatch};

use super::Bodies;
use super::commit::find_references;
use super::format::FileId;
use super::ledger::Usage;

/// A file that lost a body more recently than this is probably still being consumed.
const SETTLE_TIME: Duration = Duration::from_secs(10);
/// Time for which a file is skipped after an error, so that it does not hold up the others.
const RETRY_DELAY: Duration = Duration::from_secs(300);
/// Limits on the work of one call. The old files are only deleted after it.
const FILES_MAX: usize = 64;
const BYTES_MAX: u64 = 32 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// Relocate only if that frees at least as much as it writes.
    Routine,
    /// Relocate if that frees at least an eighth of the file.
    LowOnSpace,
}

impl Urgency {
    fn accepts(self, usage: &Usage) -> bool {
        let dead_bytes = usage.total_bytes - usage.live_bytes;
        match self {
            _ if usage.failed_at.is_some_and(|at| at.elapsed() < RETRY_DELAY) => false,
            Urgency::Routine => {
                dead_bytes >= usage.live_bytes && usage.changed_at.elapsed() >= SETTLE_TIME
            }
            Urgency::LowOnSpace => dead_bytes * 8 >= usage.total_bytes,
        }
    }
}

impl Bodies {
    /// Empties the sparsest files, writing at most `bytes_max` bytes. Returns `true` if the next flush
    /// will free space as a result.
    pub(crate) fn relocate(
        &self,
        db: &DB,
        urgency: Urgency,
        bytes_max: u64,
    ) -> Result<bool, StoreError> {
        // While a backup or a snapshot transfer keeps the old files, copies would only use up space.
        if self.retention.awaits_reader() {
            return Ok(false);
        }
        let files = self.choose(urgency, bytes_max.min(BYTES_MAX));
        for file in &files {
            let relocated = self.relocate_file(db, *file);
            if !matches!(relocated, Ok(true) | Err(StoreError::NoSpace(_))) {
                self.ledger.lock().record_failure(*file);
            }
            relocated?;
        }
        Ok(!files.is_empty())
    }

    fn choose(&self, urgency: Urgency, mut bytes_left: u64) -> Vec<FileId> {
        let ledger = self.ledger.lock();
        let mut files = Vec::from_iter(ledger.usages().iter().filter(|it| urgency.accepts(it.1)));
        files.sort_by_key(|(_, usage)| usage.live_bytes * 1024 / usage.total_bytes);
        let affordable = files.into_iter().filter_map(|(file, usage)| {
            bytes_left = bytes_left.checked_sub(usage.live_bytes)?;
            Some(*file)
        });
        affordable.take(FILES_MAX).collect()
    }

    /// Returns `false` if damage keeps some bodies in the file. It is then deleted together with the
    /// last of them.
    fn relocate_file(&self, db: &DB, file: FileId) -> Result<bool, StoreError> {
        // The lock keeps a concurrent commit from deleting a row that we are about to write again.
        let _writer = self.writer.lock();
        let Some(usage) = self.ledger.lock().usages().get(&file).copied() else {
            return Ok(true);
        };
        let keys = match self.files.keys(file, usage.total_bytes) {
            Err(error) if error.is_damage() => return Ok(false),
            keys => keys?,
        };
        let mut is_emptied = true;
        let (mut batch, mut reader, mut live_bytes) = (WriteBatch::new(), self.reader(), 0);
        for (key, reference) in find_references(db, &keys)? {
            if reference.file == file {
                match reader.read(&reference) {
                    Err(error) if error.is_damage() && reference.has_outline() => {
                        is_emptied = false
                    }
                    row => batch.put(&key[..], row?),
                }
                live_bytes += u64::from(reference.length);
            }
        }
        if live_bytes != usage.live_bytes {
            return Err(self
                .files
                .corruption(file, "does not match its recorded size"));
        }
        self.commit_locked(db, &batch).map(|()| is_emptied)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn routine_relocation_waits_until_a_file_is_half_empty_and_unchanged() {
        let accepted = |live_bytes, age: Duration, failed_at| {
            let usage = Usage {
                total_bytes: 800,
                live_bytes,
                changed_at: Instant::now() - age,
                failed_at,
            };
            [Urgency::Routine, Urgency::LowOnSpace].map(|urgency| urgency.accepts(&usage))
        };
        assert_eq!(accepted(400, SETTLE_TIME, None), [true, true]);
        assert_eq!(accepted(401, SETTLE_TIME, None), [false, true]);
        assert_eq!(accepted(400, Duration::ZERO, None), [false, true]);
        assert_eq!(accepted(700, SETTLE_TIME, None), [false, true]);
        assert_eq!(accepted(701, SETTLE_TIME, None), [false, false]);
        assert_eq!(accepted(1, SETTLE_TIME, Some(Instant::now())), [false; 2]);
    }
}
