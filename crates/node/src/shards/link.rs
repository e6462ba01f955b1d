//! Tells the gateway who leads a shard and which of its partitions have messages.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use squorum_consensus::Leadership;
use squorum_queue::PartitionStatus;
use squorum_types::{Feature, GroupId, NodeId, PartitionId, ShardId, Timestamp};
use tokio::sync::watch;
use tokio::time::Instant;

use super::leader_search::{LeaderHint, refresh};
use super::mirror::Mirror;
use super::unanswered::Unanswered;
use super::{Replica, ShardContext};
use crate::replicas::{ReadinessIndex, ReceivePermit};

/// While a request waits for a leader or for its response, we check at this interval whether the
/// leader may have been replaced.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The view that this node has of a shard. It comes from the local replica while that is
/// [current](Self::current_replica), and from other nodes otherwise. Either way it is only a hint,
/// because the leader checks every request.
pub struct Link {
    pub id: ShardId,
    pub context: ShardContext,
    // This lock is only held to copy or replace the value.
    local: RwLock<Local>,
    pub(super) hint: LeaderHint,
    pub(super) mirror: Mirror,
    pub(super) unanswered: Unanswered,
}

#[derive(Clone, Default)]
struct Local {
    replica: Option<Arc<Replica>>,
    is_current: bool,
}

impl Link {
    pub fn new(id: ShardId, context: ShardContext) -> Link {
        Link {
            id,
            context,
            local: RwLock::default(),
            hint: LeaderHint::default(),
            mirror: Mirror::default(),
            unanswered: Unanswered::default(),
        }
    }

    pub fn group_id(&self) -> GroupId {
        GroupId::for_shard(self.id)
    }

    pub fn node(&self) -> NodeId {
        self.context.view.node()
    }

    /// Returns the local replica, which may still be empty or may have left the group.
    pub fn replica(&self) -> Option<Arc<Replica>> {
        self.local.read().replica.clone()
    }

    /// Returns the local replica if the leader is keeping it up to date.
    pub fn current_replica(&self) -> Option<Arc<Replica>> {
        self.with_current(Arc::clone)
    }

    fn with_current<T>(&self, read: impl FnOnce(&Arc<Replica>) -> T) -> Option<T> {
        let local = self.local.read();
        local
            .replica
            .as_ref()
            .filter(|_| local.is_current)
            .map(read)
    }

    /// Replaces the local replica, and records whether the gateway may rely on it.
    pub fn set_replica(&self, replica: Option<Arc<Replica>>, is_current: bool) {
        let is_current = is_current && replica.is_some();
        let local = Local {
            replica,
            is_current,
        };
        let before = std::mem::replace(&mut *self.local.write(), local);
        if before.is_current != is_current {
            if let Some(replica) = before.replica {
                self.hint.record(replica.group.leadership());
            }
            self.mirror.clear();
            self.context.routing.send_replace(());
        }
    }

    /// Returns the last known leader and term. Without a current replica, the leader is unknown
    /// until [`search_leader`](Self::search_leader) is called.
    pub fn leadership(&self) -> Leadership {
        let local = self.with_current(|replica| replica.group.leadership());
        local.unwrap_or_else(|| self.hint.get())
    }

    /// Watches [`leadership`](Self::leadership). The receiver becomes useless when the replica
    /// starts or stops being current, which [`ShardContext::routing`] signals.
    pub(crate) fn watch_leadership(&self) -> watch::Receiver<Leadership> {
        let local = self.with_current(|replica| replica.group.watch_leadership());
        local.unwrap_or_else(|| self.hint.watch())
    }

    /// Returns the leader for display or for a request that is not retried. Without a current
    /// replica, this asks the replicas, and returns the last known leader if none responds in time.
    pub async fn find_leader(&self) -> Option<NodeId> {
        if self.current_replica().is_none() {
            refresh(self).await;
        }
        self.leadership().leader
    }

    /// Asks the shard's replicas for their leader in the background, unless the local replica is
    /// current. Call this when the known leader rejects a request or is slow to respond.
    pub fn search_leader(&self) {
        if !self.local.read().is_current {
            self.hint.request_search();
        }
    }

    /// Waits until the deadline passes, the shard loses its majority, or `is_done` accepts the
    /// leadership. Unlike a watch, this also works if the local replica starts or stops meanwhile.
    pub(crate) async fn check_until(
        &self,
        deadline: Instant,
        is_done: impl Fn(Leadership) -> bool,
    ) {
        loop {
            tokio::time::sleep_until(deadline.min(Instant::now() + CHECK_INTERVAL)).await;
            if Instant::now() >= deadline || !self.is_available() || is_done(self.leadership()) {
                return;
            }
            self.search_leader();
        }
    }

    /// Returns `false` if the shard has just been added and cannot store queues yet.
    pub fn is_open(&self) -> bool {
        self.context.membership.get().placement.is_open(self.id)
    }

    /// Returns `false` if a majority of the shard's replicas is down, while the rest of the cluster
    /// may still work.
    pub fn is_available(&self) -> bool {
        self.context.view.is_group_available(self.group_id())
    }

    /// Returns `true` if a request would probably reach a leader without waiting for an election.
    pub(crate) fn has_leader(&self) -> bool {
        let local = self.with_current(|replica| replica.group.leadership().leader.is_some());
        let has_leader = local.unwrap_or_else(|| {
            let leader = self.hint.get().leader;
            let is_alive = leader.is_none_or(|leader| self.context.view.is_alive(leader));
            if !is_alive {
                self.hint.request_search();
            }
            is_alive
        });
        has_leader && self.is_available()
    }

    /// Returns the wire time to the leader, which is zero if that is this node or is unknown.
    pub(crate) fn wire_to_leader(&self) -> Duration {
        let leader = self.leadership().leader;
        leader.map_or(Duration::ZERO, |it| self.context.delays.wire(it))
    }

    /// Returns `true` if this node is the leader and holds a valid lease.
    pub fn can_serve_locally(&self) -> bool {
        self.with_current(|replica| replica.group.can_serve_locally()) == Some(true)
    }

    /// Returns `true` if it is safe to propose commands that need `feature`.
    pub fn has_feature(&self, feature: Feature) -> bool {
        let local = self.with_current(|replica| replica.level());
        let level = local.unwrap_or_else(|| self.hint.feature_level());
        let is_enabled = feature.is_enabled_at(level);
        if !is_enabled {
            self.search_leader();
        }
        is_enabled
    }

    /// Returns the index in which polls of `partition` wait.
    pub(crate) fn readiness(&self, partition: PartitionId) -> ReadinessIndex {
        let local = self.with_current(|replica| replica.readiness.clone());
        local.unwrap_or_else(|| self.mirror.index_for(partition).clone())
    }

    /// Returns the last known status of a partition that clients are polling.
    pub fn status(&self, partition: PartitionId) -> PartitionStatus {
        let local = self.with_current(|replica| replica.readiness.status(partition));
        local.unwrap_or_else(|| self.mirror.index_for(partition).status(partition))
    }

    /// Returns `true` if `partition` may have messages even if its mirror shows none.
    pub(crate) fn mirror_may_undercount(&self, partition: PartitionId) -> bool {
        !self.local.read().is_current && self.mirror.may_have_messages(partition)
    }

    /// Returns `true` if long polls on this node are waiting on `partition`.
    pub(crate) fn has_waiters(&self, partition: PartitionId) -> bool {
        let local = self.with_current(|replica| replica.readiness.has_waiters(partition));
        local.unwrap_or_else(|| self.mirror.has_waiters(partition))
    }

    /// See [`ReadinessIndex::try_acquire`].
    pub(crate) fn try_acquire(&self, partition: PartitionId) -> Option<ReceivePermit> {
        let local = self.with_current(|it| it.readiness.try_acquire(partition, it.log_clock.now()));
        // A mirror has no timers, so the time does not matter.
        local.unwrap_or_else(|| {
            self.mirror
                .index_for(partition)
                .try_acquire(partition, Timestamp(0))
        })
    }

    /// Asks the leader for a message if polls are waiting on `partition` without a local replica.
    pub(crate) fn request_offer(&self, partition: PartitionId) {
        if !self.local.read().is_current {
            self.mirror.request_offer(partition);
        }
    }

    /// Corrects the mirror after a receive has returned `count` messages from `partition`.
    pub(crate) fn record_receive(&self, partition: PartitionId, count: usize) {
        if !self.local.read().is_current {
            self.mirror.record_receive(partition, count as u64);
        }
    }
}
