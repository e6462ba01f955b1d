//! Holds snapshots of the state store while a backup reads them.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use squorum_backup::chunk::{self, Piece};
use squorum_consensus::ApplyOn;
use squorum_host::Node;
use squorum_node::damage::RepairOutcome;
use squorum_proto::gateway::{ChunksRequest, ListChunksResponse, ListedChunk, ReadChunkResponse};
use squorum_shares::PacedJob;
use squorum_store::{StoreError, View};
use squorum_types::GroupId;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

use super::leader::PausedGroup;

/// Maximum number of snapshots. Taking another one [displaces](displaced) one of them.
const SNAPSHOTS_MAX: usize = 4;
/// A snapshot keeps deleted rows on disk, so it is released once it has not been read for this long.
/// A running backup reads from each of its snapshots every few seconds, whatever else it is doing.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);
/// A snapshot that has not been read for this long has probably been abandoned.
const ABANDONED_AFTER: Duration = Duration::from_secs(30);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of chunks in one response to `ListChunks`.
const PAGE_CHUNKS: usize = 8;
/// Maximum size of the listed chunks that a snapshot keeps, so that reading them needs no second scan.
const LISTED_BYTES_MAX: usize = 24 << 20;
/// Maximum number of concurrent reads, which limits the CPU time that backups take from clients.
const READS_MAX: usize = 2;

const RELEASED: &str = "it no longer holds the snapshot, because it restarted, it did not hear \
                        from the command for two minutes, or too many backups are running";
pub(super) const DISK_TIGHT: &str =
    "its disk is nearly full, and a backup would keep it from freeing space";

type ReadPiece = dyn Fn(GroupId, &[u8]) -> Result<Option<(Piece, Bytes)>, StoreError> + Send + Sync;

pub(crate) struct HeldSnapshots {
    pub(crate) apply_on: ApplyOn,
    held: Mutex<VecDeque<Held>>,
    reads: Semaphore,
    job: PacedJob,
}

struct Held {
    id: Bytes,
    /// Reads from the snapshot, or explains why it was released.
    read: Result<Arc<ReadPiece>, &'static str>,
    /// The groups that are waiting for the second round of the pause.
    paused: Option<Vec<PausedGroup>>,
    /// The groups that may be read from the snapshot.
    groups: Vec<GroupId>,
    used_at: Instant,
    /// The chunks that were listed last and have not been read, from oldest to newest.
    listed: VecDeque<(GroupId, Piece)>,
}

impl Held {
    fn keep_listed(&mut self, group: GroupId, piece: Piece) {
        self.listed.push_back((group, piece));
        while self
            .listed
            .iter()
            .map(|it| it.1.contents.len())
            .sum::<usize>()
            > LISTED_BYTES_MAX
        {
            self.listed.pop_front();
        }
    }

    /// Returns a listed chunk. Chunks are read in order, so the ones before it are not needed.
    fn take_listed(&mut self, group: GroupId, start: &[u8]) -> Option<Piece> {
        let position = (self.listed.iter()).position(|it| it.0 == group && it.1.start == start)?;
        self.used_at = Instant::now();
        self.listed.drain(..=position).next_back().map(|it| it.1)
    }
}

impl HeldSnapshots {
    pub(crate) fn new(apply_on: ApplyOn, job: PacedJob) -> HeldSnapshots {
        HeldSnapshots {
            apply_on,
            held: Mutex::default(),
            reads: Semaphore::new(READS_MAX),
            job,
        }
    }

    /// Holds a snapshot until it is released, becomes idle, or `is_disk_tight` returns `true`. The
    /// `empty` groups can be read too, and have no rows.
    pub(super) fn hold(
        self: &Arc<Self>,
        id: Bytes,
        snapshot: impl View + Send + Sync + 'static,
        paused: Vec<PausedGroup>,
        empty: Vec<GroupId>,
        is_disk_tight: impl Fn() -> bool + Send + 'static,
    ) {
        let mut held = self.held.lock();
        if held.len() == SNAPSHOTS_MAX {
            let idle_times = held.iter().map(|it| match it.read {
                Ok(_) => it.used_at.elapsed(),
                Err(_) => Duration::MAX,
            });
            let index = displaced(&Vec::from_iter(idle_times));
            held.remove(index);
        }
        let groups = paused.iter().map(|group| group.id);
        let groups = groups.chain(empty.iter().copied()).collect();
        held.push_back(Held {
            id: id.clone(),
            read: Ok(Arc::new(move |group, start: &[u8]| {
                match empty.contains(&group) {
                    true => Ok(None),
                    false => chunk::read(&snapshot, group, start),
                }
            })),
            groups,
            paused: Some(paused),
            used_at: Instant::now(),
            listed: VecDeque::new(),
        });
        let snapshots = Arc::downgrade(self);
        tokio::spawn(async move {
            loop {
                sleep(CHECK_INTERVAL).await;
                let snapshots = snapshots.upgrade();
                if !snapshots.is_some_and(|it| it.keep(&id, is_disk_tight())) {
                    return;
                }
            }
        });
    }

    /// Releases the snapshot if it should no longer be held. Returns `true` if it is still held.
    fn keep(&self, id: &[u8], is_disk_tight: bool) -> bool {
        let is_kept = self.with(id, |held| {
            if is_disk_tight {
                held.read = Err(DISK_TIGHT);
            } else if held.used_at.elapsed() >= IDLE_TIMEOUT {
                held.read = Err(RELEASED);
            }
            held.listed.retain(|_| held.read.is_ok());
            held.read.is_ok()
        });
        is_kept == Ok(true)
    }

    fn with<T>(&self, id: &[u8], change: impl FnOnce(&mut Held) -> T) -> Result<T, &'static str> {
        let mut held = self.held.lock();
        held.iter_mut()
            .find(|held| held.id == id)
            .map(change)
            .ok_or(RELEASED)
    }

    pub(super) fn take_paused(&self, id: &[u8]) -> Result<Vec<PausedGroup>, &'static str> {
        self.with(id, |held| held.paused.take())?.ok_or(RELEASED)
    }

    pub(crate) fn release(&self, id: &[u8]) {
        self.held.lock().retain(|held| held.id != id);
    }

    /// Lists a page of chunks, and tries to repair the stubs in them. The snapshot keeps its stubs,
    /// so a repair only benefits the next one.
    pub(crate) async fn list_chunks(
        &self,
        node: &Node,
        request: ChunksRequest,
    ) -> ListChunksResponse {
        let listed = async {
            let (mut chunks, mut stubs, mut next) =
                (Vec::new(), Vec::new(), Some(request.start.clone()));
            while let Some(start) = next.take_if(|_| chunks.len() < PAGE_CHUNKS && stubs.is_empty())
                && let Some((piece, following, reference)) =
                    self.scan(&request, start, Piece::reference).await?
            {
                let (reference, start) = (Some(reference), piece.start.clone());
                chunks.push(ListedChunk { reference, start });
                (stubs, next) = (piece.stubs.clone(), Some(following));
                self.pace(&piece.contents).await;
                self.with(&request.snapshot, |it| {
                    it.keep_listed(GroupId(request.group), piece)
                })?;
            }
            Ok((chunks, stubs, next))
        };
        let ((chunks, stubs, next), failure) = or_failure(listed.await);
        let outcomes = node.gateway().repair(&stubs).await;
        let is_needed =
            |it: &RepairOutcome| matches!(it, RepairOutcome::Lost | RepairOutcome::Unanswered);
        ListChunksResponse {
            chunks,
            next,
            failure,
            is_outdated: !outcomes.is_ok_and(|it| it.iter().all(is_needed)),
        }
    }

    pub(crate) async fn read_chunk(&self, request: ChunksRequest) -> ReadChunkResponse {
        let (group, start) = (GroupId(request.group), request.start.clone());
        let found = async {
            let piece = match self.with(&request.snapshot, |it| it.take_listed(group, &start))? {
                None => self.scan(&request, start, |_| ()).await?.map(|it| it.0),
                listed => listed,
            };
            Ok(piece.map(|it| it.contents).unwrap_or_default())
        };
        let (chunk, failure): (Bytes, _) = or_failure(found.await);
        self.pace(&chunk).await;
        ReadChunkResponse { chunk, failure }
    }

    /// Listing and reading a chunk each count as half of its size.
    async fn pace(&self, chunk: &[u8]) {
        self.job.pace(chunk.len() as u64 / 2).await;
    }

    /// Reads the chunk at `start` from the snapshot. Returns it with the start of the following chunk,
    /// and with the result of `describe`, which may block.
    async fn scan<T: Send + 'static>(
        &self,
        request: &ChunksRequest,
        start: Bytes,
        describe: fn(&Piece) -> T,
    ) -> Result<Option<(Piece, Bytes, T)>, String> {
        let group = GroupId(request.group);
        let read = self.with(&request.snapshot, |held| {
            held.used_at = Instant::now();
            match held.groups.contains(&group) {
                true => held.read.clone(),
                false => Err("its snapshot does not include the group"),
            }
        })??;
        let _permit = self.reads.acquire().await;
        let result = self.apply_on.run(move || {
            Ok(read(group, &start)?.map(|(piece, following)| {
                let description = describe(&piece);
                (piece, following, description)
            }))
        });
        result
            .await
            .map_err(|error: StoreError| match error.is_damage() {
                true => format!("{}: {error}", squorum_backup::DAMAGED_REPLICA),
                false => error.to_string(),
            })
    }
}

/// Chooses the snapshot that a new one replaces, given their idle times from oldest to newest.
///
/// If none has been abandoned, this is the newest. Otherwise, no backup would ever finish if backups
/// were started more often than they can be completed.
fn displaced(idle_times: &[Duration]) -> usize {
    let idlest = idle_times.iter().enumerate().max_by_key(|(_, it)| **it);
    let abandoned = idlest.filter(|(_, it)| **it >= ABANDONED_AFTER);
    abandoned.map_or(idle_times.len().saturating_sub(1), |(index, _)| index)
}

/// Splits a result into the fields of an RPC response, in which an empty failure means success.
pub(super) fn or_failure<T: Default>(result: Result<T, String>) -> (T, String) {
    match result {
        Ok(value) => (value, String::new()),
        Err(failure) => (T::default(), failure),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_snapshot_displaces_an_abandoned_one_or_else_the_newest() {
        let displaced = |seconds: [u64; 4]| displaced(&seconds.map(Duration::from_secs));
        assert_eq!(displaced([5, 40, 90, 1]), 2);
        assert_eq!(displaced([30, 0, 0, 0]), 0);
        assert_eq!(displaced([29, 5, 9, 0]), 3);
    }
}
