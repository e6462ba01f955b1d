use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_log::LogError;
use squorum_types::measure::RecentMinimum;
use tokio::sync::watch;
use tokio::time::Instant;

/// Tracks how much of a group's log has been synced on this node.
///
/// openraft applies an entry as soon as a quorum has stored it, and that quorum need not include
/// this node. However, the state machine must not get ahead of the local synced log. If it did, a
/// memtable flush followed by a crash would leave a state that contains entries missing from the
/// log.
///
/// Invariants:
/// 1. `pending` contains the appends that have been submitted but not completed, oldest first.
///    Appends are synced in that order.
/// 2. `done` counts the synced appends, so append number `n` is synced if `done > n`.
/// 3. After a failure, no append is reported as synced.
#[derive(Debug)]
pub(crate) struct SyncProgress {
    appends: Mutex<Appends>,
    done: watch::Sender<Done>,
    shortest: RecentMinimum,
}

#[derive(Debug, Default)]
struct Appends {
    submitted: u64,
    pending: VecDeque<Append>,
    /// The number of operations that all groups had submitted before this group's latest append.
    operations: u64,
    is_shared: bool,
}

#[derive(Debug)]
struct Append {
    number: u64,
    first: u64,
    submitted_at: Instant,
}

#[derive(Debug, Clone, Default)]
struct Done {
    count: u64,
    failure: Option<LogError>,
}

impl SyncProgress {
    /// Creates a tracker for a log whose existing entries are all synced.
    pub(crate) fn new() -> SyncProgress {
        SyncProgress {
            appends: Mutex::new(Appends::default()),
            done: watch::Sender::new(Done::default()),
            shortest: RecentMinimum::default(),
        }
    }

    /// Registers an append and returns a number that identifies it. `first` is the index of its
    /// first entry. This must be called before the append is submitted to the log.
    pub(crate) fn submit(&self, first: u64) -> u64 {
        let mut appends = self.appends.lock();
        let number = appends.submitted;
        appends.submitted += 1;
        appends.pending.push_back(Append {
            number,
            first,
            submitted_at: Instant::now(),
        });
        number
    }

    /// Records that an append has been synced or has failed.
    pub(crate) fn complete(&self, number: u64, result: &Result<(), LogError>) {
        let mut appends = self.appends.lock();
        match result {
            Ok(()) => {
                let append = appends.pending.pop_front();
                let append = append.expect("an append must be submitted before it completes");
                assert_eq!(append.number, number, "appends must be synced in order");
                drop(appends);
                self.done.send_modify(|done| done.count = number + 1);
                let now = Instant::now();
                self.shortest
                    .record(now - append.submitted_at, now.into_std());
            }
            Err(error) => {
                // The failed append is not necessarily the oldest, because the log may have
                // rejected it on submission.
                appends.pending.retain(|append| append.number != number);
                drop(appends);
                self.done.send_modify(|done| {
                    done.failure.get_or_insert_with(|| error.clone());
                });
            }
        }
    }

    /// Records how many operations all groups have submitted before the next append.
    pub(crate) fn record_operations(&self, operations: u64) {
        let mut appends = self.appends.lock();
        appends.is_shared = operations > appends.operations + 1;
        appends.operations = operations;
    }

    pub(crate) fn is_shared(&self) -> bool {
        self.appends.lock().is_shared
    }

    pub(crate) fn shortest_sync(&self) -> Duration {
        self.shortest.get(Instant::now().into_std())
    }

    /// Waits until all appended entries up to and including `index` have been synced.
    pub(crate) async fn synced(&self, index: u64) -> io::Result<()> {
        let needed = {
            let appends = self.appends.lock();
            let covers = |append: &&Append| append.first <= index;
            appends
                .pending
                .iter()
                .rev()
                .find(covers)
                .map(|append| append.number + 1)
        };
        let Some(needed) = needed else { return Ok(()) };
        let mut done = self.done.subscribe();
        let reached = |done: &Done| done.failure.is_some() || done.count >= needed;
        let done = done.wait_for(reached).await.map_err(io::Error::other)?;
        match &done.failure {
            Some(error) => Err(io::Error::other(error.clone())),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use futures::FutureExt;

    use super::*;

    fn is_synced(progress: &SyncProgress, index: u64) -> bool {
        progress
            .synced(index)
            .now_or_never()
            .is_some_and(|result| result.is_ok())
    }

    #[test]
    fn waits_only_for_the_appends_that_cover_the_index() {
        let progress = SyncProgress::new();
        let first = progress.submit(10);
        let second = progress.submit(13);
        assert!(is_synced(&progress, 9) && !is_synced(&progress, 10));
        progress.complete(first, &Ok(()));
        assert!(is_synced(&progress, 12) && !is_synced(&progress, 13));
        progress.complete(second, &Ok(()));
        assert!(is_synced(&progress, 13));
    }

    #[test]
    fn an_overwritten_entry_waits_for_its_latest_append() {
        let progress = SyncProgress::new();
        let first = progress.submit(0);
        let again = progress.submit(3);
        progress.complete(first, &Ok(()));
        assert!(is_synced(&progress, 2) && !is_synced(&progress, 3));
        progress.complete(again, &Ok(()));
        assert!(is_synced(&progress, 3));
    }

    #[test]
    fn nothing_is_synced_after_a_failure() {
        let progress = SyncProgress::new();
        let pending = progress.submit(0);
        let rejected = progress.submit(1);
        progress.complete(rejected, &Err(LogError::Closed));
        progress.complete(pending, &Ok(()));
        progress.submit(2);
        assert!(progress.synced(2).now_or_never().unwrap().is_err());
    }
}
