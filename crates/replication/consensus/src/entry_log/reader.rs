use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures::stream::{self, Stream};
use openraft::EntryPayload;
use openraft::storage::RaftLogReader;
use squorum_types::GroupId;

use super::{EntryLog, LogView};
use crate::codec;
use crate::options::ApplyOn;
use crate::raft_types::{Command, RaftEntry, RaftVote, TypeConfig, command_bytes};

/// Maximum total size of the entries read for one replication request or one apply batch. openraft
/// only limits the number of entries.
pub(crate) const READ_BYTES_MAX: usize = 4 << 20;

/// Reads the log entries of one group.
///
/// A read blocks on disk I/O if the entries are no longer cached in memory. This happens after a
/// restart and when a follower is far behind.
///
/// openraft loads every committed entry into memory before it applies the first one, regardless of
/// their size. Once [`READ_BYTES_MAX`] bytes are waiting, the reader therefore gives openraft empty
/// placeholders, and the state machine replaces them with [`load`](Self::load).
#[derive(Clone)]
pub(crate) struct LogReader {
    pub(crate) log: Arc<dyn EntryLog>,
    pub(crate) group: GroupId,
    pub(crate) view: Arc<LogView>,
    pub(crate) apply_on: ApplyOn,
}

impl LogReader {
    /// Reads entries from the start of `range`, up to [`READ_BYTES_MAX`] bytes. The first entry is
    /// returned regardless of its size.
    fn read(&self, range: Range<u64>) -> io::Result<Vec<RaftEntry>> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let blocks = self.log.read_blocks(self.group, range.start);
        let read = || {
            let entries = self.log.read(self.group, range, READ_BYTES_MAX);
            entries
                .map_err(io::Error::other)?
                .into_iter()
                .map(|entry| codec::entry::decode(entry).map_err(io::Error::other))
                .collect()
        };
        match blocks {
            true => self.apply_on.run_in_place(read),
            false => read(),
        }
    }

    /// Reads entries that will wait in openraft's memory until they are applied.
    fn prefetch(&self, range: Range<u64>) -> io::Result<Vec<RaftEntry>> {
        let mut entries = self.read(range)?;
        let waiting = &self.view.prefetched_bytes;
        if waiting.load(Ordering::Relaxed) < READ_BYTES_MAX {
            waiting.fetch_add(entries.iter().map(command_bytes).sum(), Ordering::Relaxed);
            return Ok(entries);
        }
        for entry in &mut entries {
            if let EntryPayload::Normal(command) = &mut entry.payload {
                *command = Command(Bytes::new());
            }
        }
        Ok(entries)
    }

    /// Prepares a committed entry for `apply`, and reads it again if it is a placeholder. `ahead`
    /// keeps the rest of that read for the entries that follow.
    pub(crate) fn load(
        &self,
        entry: &mut RaftEntry,
        ahead: &mut std::vec::IntoIter<RaftEntry>,
    ) -> io::Result<()> {
        let EntryPayload::Normal(Command(command)) = &entry.payload else {
            return Ok(());
        };
        if !command.is_empty() {
            // The entries that are applied at startup were not prefetched.
            let release = |waiting: usize| waiting.checked_sub(command.len());
            let waiting = &self.view.prefetched_bytes;
            let _ = waiting.try_update(Ordering::Relaxed, Ordering::Relaxed, release);
            return Ok(());
        }
        let id = entry.log_id;
        let mut found = ahead.find(|stored| stored.log_id == id);
        if found.is_none() {
            *ahead = self.read(self.existing(&(id.index()..)))?.into_iter();
            found = ahead.find(|stored| stored.log_id == id);
        }
        let missing = || io::Error::other(format!("committed entry {id} is not in the log"));
        *entry = found.ok_or_else(missing)?;
        Ok(())
    }

    /// Clamps `range` to the entries that are present in the log.
    fn existing(&self, range: &impl RangeBounds<u64>) -> Range<u64> {
        let state = self.log.state(self.group);
        let start = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(index) => index.saturating_add(1),
            Bound::Excluded(index) => *index,
            Bound::Unbounded => u64::MAX,
        };
        let first = state.purged.map_or(0, |purged| purged.index + 1);
        let log_end = state.last.map_or(0, |last| last.index + 1);
        start.max(first)..end.min(log_end)
    }
}

impl RaftLogReader<TypeConfig> for LogReader {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<RaftEntry>> {
        let mut range = self.existing(&range);
        let mut entries: Vec<RaftEntry> = Vec::new();
        // The loop terminates because each iteration reads at least one entry.
        while !range.is_empty() {
            let mut read = self.read(range.clone())?;
            let Some(last) = read.last() else { break };
            range.start = last.log_id.index() + 1;
            entries.append(&mut read);
        }
        Ok(entries)
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> io::Result<Vec<RaftEntry>> {
        self.read(start..end)
    }

    async fn read_vote(&mut self) -> io::Result<Option<RaftVote>> {
        Ok(self.view.vote())
    }

    /// Returns the entries to apply, which may include placeholders.
    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = io::Result<RaftEntry>> + Send
    where
        RB: RangeBounds<u64> + Clone + Debug + Send,
    {
        let pieces = stream::unfold(
            (self.clone(), self.existing(&range)),
            async |(reader, mut rest)| {
                if rest.is_empty() {
                    return None;
                }
                let piece = reader.prefetch(rest.clone());
                rest.start = match piece.as_ref().map(|entries| entries.last()) {
                    Ok(Some(last)) => last.log_id.index() + 1,
                    Ok(None) | Err(_) => rest.end,
                };
                let items: Vec<io::Result<RaftEntry>> = match piece {
                    Ok(entries) => entries.into_iter().map(Ok).collect(),
                    Err(error) => vec![Err(error)],
                };
                Some((stream::iter(items), (reader, rest)))
            },
        );
        futures::StreamExt::flatten(pieces)
    }
}
