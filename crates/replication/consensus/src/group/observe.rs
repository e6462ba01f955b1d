//! Read-only accessors for a group's replication state.

use std::time::Duration;

use openraft::Instant;
use openraft::async_runtime::watch::WatchReceiver;
use squorum_log::LogId;
use squorum_types::NodeId;

use super::RaftGroup;
use crate::raft_types::term_index;

/// The replication progress of a member, as tracked by the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaProgress {
    pub node: NodeId,
    /// The index of the last entry that the member is known to have on disk.
    pub matched_index: Option<u64>,
    /// How long ago the leader sent the last message that this member acknowledged. This is `None`
    /// for the leader itself.
    pub last_ack_age: Option<Duration>,
}

impl RaftGroup {
    /// Returns the replication progress of each member, or an empty list if this node is not the
    /// leader.
    pub fn replication(&self) -> Vec<ReplicaProgress> {
        let metrics = self.inner.metrics.borrow_watched();
        let heartbeats = metrics.heartbeat.as_ref();
        let replication = metrics.replication.iter().flatten();
        let progress = replication.map(|(node, matched)| ReplicaProgress {
            node: NodeId(*node),
            matched_index: matched.as_ref().map(|id| id.index()),
            last_ack_age: heartbeats
                .filter(|_| *node != self.inner.node.0)
                .and_then(|heartbeats| heartbeats.get(node).copied().flatten())
                .map(|sent_at| sent_at.elapsed()),
        });
        progress.collect()
    }

    /// Returns the ID of the last entry that is both committed and stored on `member`'s disk. The
    /// member can never lose this entry. Returns `None` if this node is not the leader.
    pub fn acknowledged_by(&self, member: NodeId) -> Option<LogId> {
        let matched = {
            let metrics = self.inner.metrics.borrow_watched();
            let replication = metrics.replication.as_ref()?;
            let (term, index) = term_index(replication.get(&member.0)?.as_ref()?);
            LogId::new(term, index)
        };
        Some(matched.min(self.applied()?))
    }

    /// Returns the shortest time in which this node has synced an entry of the group in the last
    /// minute, or zero if it has synced none.
    pub fn shortest_sync(&self) -> Duration {
        self.inner.log.progress.shortest_sync()
    }

    /// Returns `true` if another group wrote to the log between this group's last two appends.
    pub fn shares_syncs(&self) -> bool {
        self.inner.log.progress.is_shared()
    }

    /// Returns the ID of the last entry in this node's log or in its applied state.
    pub fn last_log_id(&self) -> Option<LogId> {
        let state = self.inner.entries.state(self.inner.group);
        state.last.max(self.applied())
    }

    /// Returns the index of the last entry in this node's log.
    pub fn last_log_index(&self) -> Option<u64> {
        let state = self.inner.entries.state(self.inner.group);
        state.last.or(state.purged).map(|id| id.index)
    }
}
