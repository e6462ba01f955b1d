use std::fmt;
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use parking_lot::Mutex;
use squorum_log::LogError;
use squorum_types::GroupId;
use tokio::sync::oneshot;

use super::appended_bytes::AppendedBytes;
use super::flush::Flush;
use super::holds::Holds;
use super::{EntryLog, LogReader, SyncProgress};
use crate::campaign::Campaign;
use crate::codec::{self, CodecError};
use crate::raft_types::{self, LogId, RaftEntry, RaftVote, TypeConfig};

/// Log state that is shared between a group's log storage and its state machine.
///
/// The `durable` field records how far the state store has been flushed. Later entries must never
/// be purged, because they have to be applied again after a crash.
#[derive(Debug)]
pub(crate) struct LogView {
    vote: Mutex<Option<RaftVote>>,
    pub(crate) progress: Arc<SyncProgress>,
    pub(crate) appended: AppendedBytes,
    pub(crate) holds: Arc<Holds>,
    durable: Mutex<Option<LogId>>,
    /// The size of the proposals that wait in openraft's memory to be applied.
    pub(super) prefetched_bytes: AtomicUsize,
}

impl LogView {
    /// Loads the group's vote from `log`. `durable` is the last applied log ID found in the state
    /// store when it was opened.
    pub(crate) fn open(
        log: &dyn EntryLog,
        group: GroupId,
        durable: Option<LogId>,
    ) -> Result<LogView, CodecError> {
        let state = log.state(group);
        let vote = state.vote.as_deref().map(codec::decode_vote).transpose()?;
        Ok(LogView {
            vote: Mutex::new(vote),
            progress: Arc::new(SyncProgress::new()),
            appended: AppendedBytes::default(),
            holds: Arc::default(),
            durable: Mutex::new(durable),
            prefetched_bytes: AtomicUsize::new(0),
        })
    }

    pub(crate) fn vote(&self) -> Option<RaftVote> {
        *self.vote.lock()
    }

    fn only_commits_stored_vote(&self, vote: &RaftVote) -> bool {
        let known = self.vote();
        vote.committed && known.is_some_and(|known| known.leader_id == vote.leader_id)
    }

    /// Records that the state store has been flushed up to `id`. The durable log ID never
    /// decreases.
    pub(crate) fn set_durable(&self, id: LogId) {
        let mut durable = self.durable.lock();
        *durable = (*durable).max(Some(id));
    }

    pub(crate) fn durable(&self) -> Option<LogId> {
        *self.durable.lock()
    }
}

/// Implements openraft's `RaftLogStorage` for one group on top of the shared write-ahead log.
pub(crate) struct LogStorage {
    reader: LogReader,
    pub(crate) campaign: Arc<Campaign>,
}

impl LogStorage {
    pub(crate) fn new(reader: LogReader, campaign: Campaign) -> LogStorage {
        LogStorage {
            reader,
            campaign: Arc::new(campaign),
        }
    }

    /// Runs `write` on the current thread. If the write would block, the runtime first moves this
    /// worker's other tasks to another thread.
    fn write<T>(&self, bytes: usize, write: impl FnOnce(&dyn EntryLog) -> T) -> T {
        match self.log().write_blocks(bytes) {
            true => self.reader.apply_on.run_in_place(|| write(self.log())),
            false => write(self.log()),
        }
    }

    fn log(&self) -> &dyn EntryLog {
        &*self.reader.log
    }
}

impl fmt::Debug for LogStorage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LogStorage")
            .field("group", &self.reader.group)
            .finish_non_exhaustive()
    }
}

impl RaftLogStorage<TypeConfig> for LogStorage {
    type LogReader = LogReader;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let state = self.log().state(self.reader.group);
        Ok(LogState {
            last_purged_log_id: state.purged.map(from_log),
            last_log_id: state.last.map(from_log),
        })
    }

    async fn get_log_reader(&mut self) -> LogReader {
        self.reader.clone()
    }

    /// Saves the vote and waits until it has been synced.
    ///
    /// When a candidate wins an election, openraft saves the same vote again, this time marked as
    /// committed. We skip that write, because the term and the candidate are already on disk. This
    /// lets the new leader send its first message without waiting for a sync.
    async fn save_vote(&mut self, vote: &RaftVote) -> io::Result<()> {
        self.campaign.saving_vote(vote);
        if self.reader.view.only_commits_stored_vote(vote) {
            *self.reader.view.vote.lock() = Some(*vote);
            return Ok(());
        }
        let (sender, receiver) = oneshot::channel();
        let completion = Box::new(move |result| {
            let _ = sender.send(result);
        });
        let (group, encoded) = (self.reader.group, codec::encode_vote(vote));
        self.write(encoded.len(), |log| {
            log.save_vote(group, encoded, completion)
        })
        .map_err(io::Error::other)?;
        receiver
            .await
            .unwrap_or(Err(LogError::Closed))
            .map_err(io::Error::other)?;
        *self.reader.view.vote.lock() = Some(*vote);
        self.campaign.vote_saved();
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        if let Some(committed) = committed {
            self.log()
                .save_committed(self.reader.group, to_log(&committed));
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        let state = self.log().state(self.reader.group);
        let last = state.last.map_or(0, |last| last.index);
        // If entries were lost from the end of the log, the stored commit position may be past the
        // last entry. Ignore the position in that case, because we can't be sure that the remaining
        // entries are the ones that were committed.
        let committed = state.committed.filter(|committed| committed.index <= last);
        Ok(committed.map(from_log))
    }

    /// Appends entries to the log. Returns as soon as they are readable, and invokes `callback`
    /// once they have been synced.
    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + Send,
        I::IntoIter: Send,
    {
        let entries: Vec<_> = entries
            .into_iter()
            .map(|e| codec::entry::encode(&e))
            .collect();
        let Some(first) = entries.first() else {
            callback.io_completed(Ok(()));
            return Ok(());
        };
        let last = entries.last().map_or(0, |entry| entry.id.index);
        let bytes = entries.iter().map(|entry| entry.payload.len()).sum();
        self.reader.view.appended.append(last, entries.len(), bytes);
        let progress = Arc::clone(&self.reader.view.progress);
        progress.record_operations(self.reader.log.submitted());
        let number = progress.submit(first.id.index);
        let flush = Flush {
            number,
            progress,
            callback: Some(callback),
        };
        let completion = Box::new(move |result| flush.complete(result));
        let group = self.reader.group;
        self.write(bytes, |log| log.append(group, entries, completion))
            .map_err(io::Error::other)
    }

    async fn truncate_after(&mut self, kept: Option<LogId>) -> io::Result<()> {
        let kept = kept.as_ref().map(to_log);
        let last = kept.map(|id| id.index);
        self.reader.view.appended.truncate(last);
        let group = self.reader.group;
        self.write(0, |log| log.truncate_after(group, kept))
            .map_err(io::Error::other)
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let durable = self.reader.view.durable();
        assert!(
            Some(upto) <= durable,
            "cannot purge the log up to {upto}: the state is only durable up to {}",
            durable.map_or_else(|| "the start of the log".to_owned(), |id| id.to_string())
        );
        self.reader.view.appended.purge(upto.index());
        let group = self.reader.group;
        self.write(0, |log| log.purge(group, to_log(&upto)))
            .map_err(io::Error::other)
    }
}

fn to_log(id: &LogId) -> squorum_log::LogId {
    let (term, index) = raft_types::term_index(id);
    squorum_log::LogId::new(term, index)
}

pub(crate) fn from_log(id: squorum_log::LogId) -> LogId {
    raft_types::log_id(id.term, id.index)
}
