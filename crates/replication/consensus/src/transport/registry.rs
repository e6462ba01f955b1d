use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use openraft::Raft;
use parking_lot::Mutex;
use squorum_types::{GroupId, NodeId, TimeLimits};
use tokio::time::Instant;
use tonic::Status;

use super::ballots::Ballots;
use super::contacts::Contacts;
use super::leader_gate::LeaderGate;
use super::learners::Learners;
use super::snapshot_metrics::SnapshotMetrics;
use super::tenure::Tenure;
use super::ticker;
use crate::election_fence::ElectionFence;
use crate::options::ApplyOn;
use crate::raft_types::TypeConfig;
use crate::snapshot::SnapshotStore;
use crate::snapshot_repair::SnapshotRepair;
use crate::state_machine::StateMachine;

/// The groups running on this node, used to dispatch incoming RPCs.
#[derive(Default)]
pub(crate) struct Registry {
    running: Mutex<Running>,
    pub(super) contacts: Contacts,
    /// Like `contacts`, for the heartbeats that took no more than the cluster's longest round trip.
    pub(super) prompt_contacts: Contacts,
    /// See [`RaftTransport::lost_leaderships`](super::RaftTransport::lost_leaderships).
    pub(super) lost_leaderships: AtomicU64,
    /// See [`RaftTransport::delay_campaigns`](super::RaftTransport::delay_campaigns).
    pub(crate) are_campaigns_delayed: Arc<AtomicBool>,
    pub(super) snapshots: SnapshotMetrics,
    /// See [`RaftTransport::pause_shards`](super::RaftTransport::pause_shards).
    pub(super) are_shards_paused: AtomicBool,
    pub(super) gate: OnceLock<Box<dyn LeaderGate>>,
}

#[derive(Default)]
struct Running {
    groups: BTreeMap<GroupId, Arc<RunningGroup>>,
    /// Whether the heartbeat ticker task is running. The task exits when no groups are registered.
    has_ticker: bool,
}

/// The state needed to handle peer RPCs for one group.
pub(crate) struct RunningGroup {
    pub(crate) id: GroupId,
    pub(crate) raft: Raft<TypeConfig, StateMachine>,
    pub(crate) store: Arc<dyn SnapshotStore>,
    pub(crate) repair: Option<Arc<dyn SnapshotRepair>>,
    pub(crate) apply_on: ApplyOn,
    /// The earliest time at which this node may vote. Until then, a leader may still rely on a
    /// lease that this node granted before it restarted.
    pub(crate) may_vote_at: Instant,
    pub(crate) fence: ElectionFence,
    pub(crate) lease: Duration,
    pub(crate) ballots: Arc<Ballots>,
    pub(crate) learners: Arc<Learners>,
    pub(crate) limits: TimeLimits,
    pub(crate) tenure: Arc<Tenure>,
    /// Counts the incoming snapshot transfers that have been started. Each transfer checks this
    /// counter to find out whether a newer one has replaced it.
    pub(crate) incoming: AtomicU64,
}

impl RunningGroup {
    /// Registers a new incoming snapshot, superseding any earlier one, and returns its number.
    pub(crate) fn begin_snapshot(&self) -> u64 {
        self.incoming.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub(crate) fn is_newest_snapshot(&self, number: u64) -> bool {
        self.incoming.load(Ordering::Relaxed) == number
    }
}

/// A guard that removes a group from the registry when dropped.
pub(crate) struct Registration {
    registry: Arc<Registry>,
    group: Arc<RunningGroup>,
}

impl Registry {
    /// Registers a group, replacing any earlier registration with the same ID. The group receives
    /// RPCs and sends heartbeats until the returned guard is dropped.
    ///
    /// All groups must use the same heartbeat interval.
    pub(crate) fn register(
        self: &Arc<Self>,
        group: RunningGroup,
        heartbeat_interval: Duration,
    ) -> Registration {
        let group = Arc::new(group);
        let mut running = self.running.lock();
        running.groups.insert(group.id, Arc::clone(&group));
        if !std::mem::replace(&mut running.has_ticker, true) {
            tokio::spawn(ticker::run(Arc::downgrade(self), heartbeat_interval));
        }
        drop(running);
        Registration {
            registry: Arc::clone(self),
            group,
        }
    }

    pub(super) fn get(&self, group: u32) -> Result<Arc<RunningGroup>, Status> {
        let running = self.running.lock();
        let group_id = GroupId(group);
        let found = running.groups.get(&group_id).map(Arc::clone);
        found.ok_or_else(|| {
            Status::unavailable(format!("group {group} is not running on this node"))
        })
    }

    /// Returns an error if replication to `group` is paused.
    pub(super) fn check_not_paused(&self, group: GroupId) -> Result<(), Status> {
        match group != GroupId::META && self.are_shards_paused.load(Ordering::Relaxed) {
            true => Err(Status::unavailable("the node's disk is full")),
            false => Ok(()),
        }
    }

    /// Returns an error if the [`LeaderGate`] does not allow `group` to follow `leader`.
    pub(super) fn check_leader(&self, group: GroupId, leader: NodeId) -> Result<(), Status> {
        match self.gate.get() {
            Some(gate) if !gate.may_follow(group, leader) => Err(Status::unavailable(
                "the leader has not confirmed that it has this node's committed entries",
            )),
            _ => Ok(()),
        }
    }

    /// Returns all registered groups for the heartbeat ticker. Returns `None` if there are none, in
    /// which case the ticker must exit.
    pub(super) fn ticker_groups(&self) -> Option<Vec<Arc<RunningGroup>>> {
        let mut running = self.running.lock();
        running.has_ticker = !running.groups.is_empty();
        let groups = running.groups.values().map(Arc::clone);
        running.has_ticker.then(|| groups.collect())
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let groups = &mut self.registry.running.lock().groups;
        if let Some(current) = groups.get(&self.group.id)
            && Arc::ptr_eq(current, &self.group)
        {
            groups.remove(&self.group.id);
        }
    }
}
