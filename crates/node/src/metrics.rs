//! Counters that are updated on a node's hot paths.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_consensus::{Leadership, RaftGroup};
use squorum_queue::Discards;
use squorum_types::GroupId;
use squorum_types::measure::{Counter, DurationHistogram, Gauge};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::elections::RecentElections;

/// The counters and histograms that all components of a node share.
#[derive(Debug, Default)]
pub struct NodeMetrics {
    pub(crate) entries_proposed: Counter,
    pub(crate) commands_proposed: Counter,
    pub(crate) commands_applied: Counter,
    pub(crate) batches_resubmitted_not_leader: Counter,
    pub(crate) batches_resubmitted_unknown: Counter,
    pub(crate) batches_abandoned: Counter,
    pub(crate) releases: Counter,
    pub(crate) sessions_reopened: Counter,
    pub(crate) sends_rejected: Counter,
    pub(crate) sends_rejected_by_disk: Counter,
    pub(crate) receives_rejected: Counter,
    pub(crate) polls_waiting: Gauge,
    pub checkpoints: DurationHistogram,
    /// Counters for discarded messages. They are only incremented on the leader that proposed the
    /// entry, so that a message is not counted again by every replica.
    pub discards: Mutex<Discards>,
    pub elections: Arc<RecentElections>,
    // This lock is only taken when a group starts and when metrics are collected.
    leader_changes: Mutex<BTreeMap<GroupId, Arc<Counter>>>,
}

impl NodeMetrics {
    /// Spawns a task that counts the leader changes of `group` until the group shuts down.
    pub(crate) fn watch_leader(&self, group: &RaftGroup) {
        let counter = Arc::clone(self.leader_changes.lock().entry(group.id()).or_default());
        let (id, elections) = (group.id(), Arc::clone(&self.elections));
        let on_term = move || elections.record(id, Instant::now());
        tokio::spawn(count_leader_changes(
            group.watch_leadership(),
            counter,
            on_term,
        ));
    }

    pub fn leader_changes(&self, group: GroupId) -> u64 {
        let counters = self.leader_changes.lock();
        counters.get(&group).map_or(0, |counter| counter.get())
    }

    pub fn commands(&self) -> CommandCounts {
        CommandCounts {
            entries_proposed: self.entries_proposed.get(),
            commands_proposed: self.commands_proposed.get(),
            commands_applied: self.commands_applied.get(),
            batches_resubmitted_not_leader: self.batches_resubmitted_not_leader.get(),
            batches_resubmitted_unknown: self.batches_resubmitted_unknown.get(),
            batches_abandoned: self.batches_abandoned.get(),
            releases: self.releases.get(),
            sessions_reopened: self.sessions_reopened.get(),
        }
    }

    pub fn admission(&self) -> AdmissionObservation {
        AdmissionObservation {
            sends_rejected: self.sends_rejected.get(),
            sends_rejected_by_disk: self.sends_rejected_by_disk.get(),
            receives_rejected: self.receives_rejected.get(),
            polls_waiting: self.polls_waiting.get(),
        }
    }
}

/// Counters for the commands that are submitted to the shards.
#[derive(Clone, Copy, Debug, Default)]
pub struct CommandCounts {
    /// Number of entries that this node has proposed as a leader, on behalf of any gateway.
    pub entries_proposed: u64,
    pub commands_proposed: u64,
    /// Number of commands that this node has applied, as either leader or follower.
    pub commands_applied: u64,
    /// Number of batches that this gateway resubmitted because the target node was not the leader.
    pub batches_resubmitted_not_leader: u64,
    /// Number of batches that this gateway resubmitted because their outcome was unknown, for
    /// example after a timeout.
    pub batches_resubmitted_unknown: u64,
    /// Number of batches that were abandoned because they did not complete before the request
    /// deadline.
    pub batches_abandoned: u64,
    /// Number of receives that were undone because they reached no client.
    pub releases: u64,
    /// Number of sessions that had to be reopened because the shard had discarded their state.
    pub sessions_reopened: u64,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct AdmissionObservation {
    pub sends_rejected: u64,
    /// Number of sends that were rejected because a member was low on disk space.
    pub sends_rejected_by_disk: u64,
    pub receives_rejected: u64,
    /// Number of long polls that are currently waiting for messages.
    pub polls_waiting: u64,
}

/// Increments `changes` whenever a different node becomes the leader, and calls `on_term` whenever a
/// new term begins.
///
/// The first election is counted as a change. The re-election of the previous leader is not.
async fn count_leader_changes(
    mut leadership: watch::Receiver<Leadership>,
    changes: Arc<Counter>,
    on_term: impl Fn(),
) {
    let (mut last, mut last_term) = (None, leadership.borrow().term);
    loop {
        let Leadership { leader, term, .. } = *leadership.borrow_and_update();
        if term > last_term {
            on_term();
            last_term = term;
        }
        if leader.is_some() && leader != last {
            changes.increment();
            last = leader;
        }
        if leadership.changed().await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::NodeId;

    use super::*;

    #[tokio::test]
    async fn reelecting_the_same_leader_is_not_a_change() {
        let (sender, leadership) = watch::channel(Leadership::default());
        let changes = Arc::new(Counter::new());
        let counting = tokio::spawn(count_leader_changes(
            leadership,
            Arc::clone(&changes),
            || (),
        ));
        for leader in [Some(1), None, Some(1), Some(2), None, Some(1)] {
            let leader = leader.map(NodeId);
            sender.send_modify(|leadership| leadership.leader = leader);
            // Let the counting task, which is the only other task, observe this value before the
            // next one is sent.
            tokio::task::yield_now().await;
        }
        drop(sender);
        assert!(counting.await.is_ok());
        assert_eq!(changes.get(), 3);
    }
}
