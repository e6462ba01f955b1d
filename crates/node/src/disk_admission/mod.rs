//! Disk admission control: rejects sends before any member runs out of disk space.
//!
//! The gateway checks each send against the disks that will store it before proposing it. A disk
//! limits only the shards that it stores.

mod allowance;
mod copies;
mod members;
mod moves;
mod placed;
mod queue_sizes;
mod standby;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_log::Log;
use squorum_proto::cluster::ShardSize;
use squorum_store::{StateStore, Store};
use squorum_types::service::ServiceError;
use squorum_types::{QueueId, ShardId};
use tokio::time::Instant;

use self::allowance::Allowance;
pub(crate) use self::copies::DiskReservation;
use self::copies::Unreported;
use self::placed::PlacedDisks;
use self::queue_sizes::shard_sizes;
use self::standby::Standby;
use crate::disk_budget::{Budget, SpaceLevel};
use crate::shards::Shards;

/// Time for which the result of a disk space check is cached.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Minimum interval between measurements of queue sizes. Measuring reads the state store's indexes,
/// so it is done less often than the disk space check.
const MEASURE_INTERVAL: Duration = Duration::from_secs(1);
/// Time for which the status reports that a request was rejected.
const REJECTION_REPORTED_FOR: Duration = Duration::from_secs(5);
/// A queue ID that is never assigned, so that it is treated as an empty queue.
pub const EMPTY_QUEUE: QueueId = QueueId(u64::MAX);

/// Admits or rejects sends based on the free disk space of the members.
pub struct DiskAdmission {
    store: StateStore,
    log: Log,
    shards: Shards,
    view: ClusterView,
    membership: MembershipWatch,
    pub standby: Standby,
    unreported: Unreported,
    // This lock is only held briefly, and never during I/O.
    last: Mutex<LastCheck>,
}

/// The cached results of the most recent disk space check.
#[derive(Debug, Default)]
struct LastCheck {
    checked_at: Option<Instant>,
    /// The usable space on this node's disk, and the time when it was computed. The value is cached
    /// because computing it requires disk access.
    own: Option<(Instant, u64)>,
    measured_at: Option<Instant>,
    /// The sizes of the local replicas that this node reports to the other members.
    shard_sizes: Vec<ShardSize>,
    estimated_at: Option<Instant>,
    /// The sizes of the local replicas, which stand in for those that a member does not report.
    estimated_sizes: Arc<[ShardSize]>,
    allowances: Arc<Allowances>,
    /// The time and the reason of the latest rejection of a client's request.
    rejection: Option<(Instant, String)>,
}

/// The allowances of each shard's disks.
#[derive(Debug, Default)]
struct Allowances(BTreeMap<ShardId, Vec<Arc<Allowance>>>);

impl Allowances {
    fn of(&self, shard: ShardId) -> &[Arc<Allowance>] {
        self.0.get(&shard).map_or(&[], Vec::as_slice)
    }
}

fn is_due(last: &mut Option<Instant>, interval: Duration) -> bool {
    let is_due = last.is_none_or(|at| at.elapsed() >= interval);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

impl DiskAdmission {
    pub fn new(
        store: StateStore,
        log: Log,
        shards: Shards,
        view: ClusterView,
        membership: MembershipWatch,
    ) -> DiskAdmission {
        DiskAdmission {
            store,
            log,
            shards,
            view,
            membership,
            standby: Standby::default(),
            unreported: Unreported::default(),
            last: Mutex::default(),
        }
    }

    /// Admits `bytes` of new messages for the partitions of `queue` in `shard`, or returns
    /// [`ServiceError::DiskFull`].
    pub fn admit(&self, shard: ShardId, queue: QueueId, bytes: u64) -> Result<(), ServiceError> {
        let allowances = self.allowances();
        let mut disks = allowances.of(shard).iter();
        disks.try_for_each(|disk| disk.admit(queue, bytes))
    }

    /// Returns `true` if the shard's disks have space for more messages in a queue without a backlog.
    pub(crate) fn has_space(&self, shard: ShardId) -> bool {
        self.has_space_for(shard, EMPTY_QUEUE)
    }

    /// Returns `true` if the shard's disks have space for more messages in `queue`.
    pub(crate) fn has_space_for(&self, shard: ShardId, queue: QueueId) -> bool {
        let allowances = self.allowances();
        let mut disks = allowances.of(shard).iter();
        disks.all(|disk| disk.has_space_for(queue))
    }

    /// Returns the shards whose disks are so full that even an empty queue cannot accept a message,
    /// each with the reason.
    pub fn full_shards(&self) -> Vec<(ShardId, String)> {
        let shards = (0..).map(ShardId).take(self.shards.count().into());
        let full = shards.filter_map(|shard| match self.admit(shard, EMPTY_QUEUE, 1) {
            Err(ServiceError::DiskFull { reason }) => Some((shard, reason)),
            _ => None,
        });
        full.collect()
    }

    /// Records that a client's request has been rejected, so that the status can report it.
    pub(crate) fn record_rejection(&self, error: &ServiceError) {
        if let ServiceError::DiskFull { reason } = error {
            self.last.lock().rejection = Some((Instant::now(), reason.clone()));
        }
    }

    fn own_recent_rejection(&self) -> Option<String> {
        let (at, reason) = self.last.lock().rejection.clone()?;
        (at.elapsed() < REJECTION_REPORTED_FOR).then_some(reason)
    }

    /// Returns the reason for which some member has rejected a request in the last few seconds.
    pub fn recent_rejection(&self) -> Option<String> {
        let reports = self.members().into_iter().filter_map(|member| member.space);
        reports
            .map(|it| it.recent_rejection)
            .find(|reason| !reason.is_empty())
    }

    /// Returns the space available for new messages on this node's disk. The value is reported to
    /// the other members several times per second.
    pub fn local_usable_bytes(&self) -> Option<u64> {
        let last = self.last.lock().own;
        if let Some((_, usable_bytes)) = last.filter(|(at, _)| at.elapsed() < CHECK_INTERVAL) {
            return Some(usable_bytes);
        }
        let usable_bytes = Budget::new(self.log.space()?, self.store.disk_needs()).usable_bytes;
        self.last.lock().own = Some((Instant::now(), usable_bytes));
        Some(usable_bytes)
    }

    /// Returns the result of the last call to [`measure_shards`](Self::measure_shards).
    pub fn shard_sizes(&self) -> Vec<ShardSize> {
        self.last.lock().shard_sizes.clone()
    }

    /// Returns `true` if this node has to free all the disk space that it can.
    pub fn is_tight(&self) -> bool {
        let budget = |space| Budget::new(space, self.store.disk_needs());
        let level = self.log.space().map(|space| budget(space).level);
        level > Some(SpaceLevel::Plenty)
    }

    fn allowances(&self) -> Arc<Allowances> {
        // Only the first caller after the interval expires checks the disks. Concurrent callers use
        // the previous result.
        let mut last = self.last.lock();
        if !is_due(&mut last.checked_at, CHECK_INTERVAL) {
            return Arc::clone(&last.allowances);
        }
        drop(last);
        let (disks, gateways) = (&self.members(), self.view.watch_alive().borrow().len());
        let placement = &self.membership.get().placement;
        let placed = PlacedDisks { placement, disks };
        let unreported = self.unreported.lock().clone();
        let allowances = placed.allowances(gateways, unreported, || self.estimated_sizes());
        let allowances = Arc::new(Allowances(allowances));
        self.last.lock().allowances = Arc::clone(&allowances);
        allowances
    }

    fn estimated_sizes(&self) -> Arc<[ShardSize]> {
        if is_due(&mut self.last.lock().estimated_at, MEASURE_INTERVAL) {
            let sizes = shard_sizes(&self.store, &self.shards.replicas(), usize::MAX);
            self.last.lock().estimated_sizes = sizes.into();
        }
        Arc::clone(&self.last.lock().estimated_sizes)
    }
}
