//! Disk admission control: rejects sends before any member runs out of disk space.
//!
//! Every member stores every message, so the fullest disk limits the whole cluster. The gateway
//! checks each send against that disk before proposing it.

mod allowance;
mod queue_sizes;
mod standby;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_cluster::ClusterView;
use squorum_log::{Log, Space};
use squorum_proto::cluster::SpaceReport;
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueId, ShardId};
use tokio::time::Instant;

use self::allowance::{Allowance, MemberDisk};
use self::queue_sizes::queue_sizes;
use self::standby::{Standby, usable_after_catch_up};
use crate::disk_budget::{Budget, SpaceLevel};
use crate::shards::Shards;

/// Time for which the result of a disk space check is cached.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Minimum interval between measurements of queue sizes. Measuring reads the state store's indexes,
/// so it is done less often than the disk space check.
const MEASURE_INTERVAL: Duration = Duration::from_secs(1);
/// Sends are not rationed while every disk has at least this much usable space, unless a queue has
/// grown so large that it needs more headroom than the fullest disk has.
const RATIONING_THRESHOLD_BYTES: u64 = 4 << 30;

/// Admits or rejects sends based on the free disk space of the members.
pub(crate) struct DiskAdmission<S> {
    store: S,
    log: Log,
    shards: Shards,
    view: ClusterView,
    pub(crate) standby: Standby,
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
    queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    /// The current restrictions on sends, or `None` if there is enough space to admit all of them.
    allowance: Option<Arc<Allowance>>,
}

fn is_due(last: &mut Option<Instant>, interval: Duration) -> bool {
    let is_due = last.is_none_or(|at| at.elapsed() >= interval);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

impl<S: Store> DiskAdmission<S> {
    pub(crate) fn new(store: S, log: Log, shards: Shards, view: ClusterView) -> DiskAdmission<S> {
        DiskAdmission {
            store,
            log,
            shards,
            view,
            standby: Standby::default(),
            last: Mutex::default(),
        }
    }

    /// Admits `bytes` of new messages for `queue`, or returns [`ServiceError::DiskFull`].
    pub(crate) fn admit(
        &self,
        _shard: ShardId,
        queue: QueueId,
        bytes: u64,
    ) -> Result<(), ServiceError> {
        // Only the first caller after the interval expires checks the disks. Concurrent callers use
        // the previous result.
        let should_check = is_due(&mut self.last.lock().checked_at, CHECK_INTERVAL);
        if should_check {
            let allowance = self.check_disks().map(Arc::new);
            self.last.lock().allowance = allowance;
        }
        let allowance = self.last.lock().allowance.clone();
        allowance.map_or(Ok(()), |allowance| allowance.admit(queue, bytes))
    }

    pub(crate) fn has_room(&self, _shard: ShardId) -> bool {
        true
    }

    pub(crate) fn has_room_for(&self, _shard: ShardId, _queue: QueueId) -> bool {
        true
    }

    /// If the disks are so full that every send is being rejected, returns the reason. Returns
    /// `None` if at least an empty queue would still accept a message.
    pub(crate) fn rejection_of_all_sends(&self) -> Option<String> {
        // Probe with a queue ID that is never assigned, so that it is treated as an empty queue.
        match self.admit(ShardId(0), QueueId(u64::MAX), 1) {
            Err(ServiceError::DiskFull { reason }) => Some(reason),
            _ => None,
        }
    }

    /// Returns the space available for new messages on this node's disk. The value is reported to
    /// the other members several times per second.
    pub(crate) fn local_usable_bytes(&self) -> Option<u64> {
        let last = self.last.lock().own;
        if let Some((_, usable_bytes)) = last.filter(|(at, _)| at.elapsed() < CHECK_INTERVAL) {
            return Some(usable_bytes);
        }
        let usable_bytes = Budget::new(self.log.space()?, self.store.disk_needs()).usable_bytes;
        self.last.lock().own = Some((Instant::now(), usable_bytes));
        Some(usable_bytes)
    }

    /// Returns the live member with the least usable space, and that space in bytes.
    pub(crate) fn fullest(&self) -> Option<(NodeId, u64)> {
        let disks = self.members().into_iter().map(|(disk, _)| disk);
        let fullest = disks.min_by_key(|disk| disk.usable_bytes)?;
        Some((fullest.node, fullest.usable_bytes))
    }

    /// Returns `true` if this node has to free all the disk space that it can.
    pub(crate) fn is_tight(&self) -> bool {
        let budget = |space| Budget::new(space, self.store.disk_needs());
        let level = self.log.space().map(|space| budget(space).level);
        level > Some(SpaceLevel::Plenty)
    }

    /// Returns `true` if this node should compact its state store to help a member that is in
    /// standby.
    ///
    /// To catch up, that member has to store a copy of our state. Deleted messages remain part of
    /// the state until they are removed by a compaction. The state can therefore be too large for
    /// that member's disk even when our own disk has plenty of space.
    pub(crate) fn should_shrink(&self) -> bool {
        let alive = self.view.watch_alive().borrow().clone();
        let others = alive
            .iter()
            .filter_map(|node| self.view.report(*node)?.space);
        let reports: Vec<_> = others.chain(self.standby.report()).collect();
        reports.iter().any(|member| {
            usable_after_catch_up(member, &reports)
                .is_some_and(|member_disk| member_disk < member.state_bytes_max / 2)
        })
    }

    fn check_disks(&self) -> Option<Allowance> {
        let members = self.members();
        let reports: Vec<_> = members.iter().filter_map(|(_, report)| *report).collect();
        let disks = members.iter().map(|(member_disk, report)| {
            let future = report.and_then(|report| usable_after_catch_up(&report, &reports));
            MemberDisk {
                usable_bytes: future.unwrap_or(member_disk.usable_bytes),
                ..*member_disk
            }
        });
        let fullest = disks.min_by_key(|member| member.usable_bytes)?;
        let gateways = self.view.watch_alive().borrow().len();
        let space = self.log.space().unwrap_or(fullest.space);
        let used_bytes = space.total_bytes.saturating_sub(space.free_bytes);
        // We only need to measure the queues if one of them could be too large to accept more
        // messages. A queue cannot be larger than the total space in use on the disk, so we can
        // skip the measurement if there is enough headroom for a queue of that size.
        let should_measure = fullest.lacks_headroom_for(used_bytes);
        if !should_measure && fullest.usable_bytes >= RATIONING_THRESHOLD_BYTES {
            return None;
        }
        if should_measure && is_due(&mut self.last.lock().measured_at, MEASURE_INTERVAL) {
            let queue_bytes = Arc::new(queue_sizes(&self.store, &self.shards));
            self.last.lock().queue_bytes = queue_bytes;
        }
        let queue_bytes = Arc::clone(&self.last.lock().queue_bytes);
        Some(Allowance::new(fullest, gateways, queue_bytes))
    }

    /// Returns the disks of this node and of the live members, omitting any disk whose size is
    /// unknown.
    ///
    /// A member that is down does not block sends. It catches up after it restarts.
    fn members(&self) -> Vec<(MemberDisk, Option<SpaceReport>)> {
        let own = self.log.space().map(|space| {
            let member_disk = MemberDisk {
                node: self.view.node(),
                usable_bytes: Budget::new(space, self.store.disk_needs()).usable_bytes,
                space,
            };
            (member_disk, self.standby.report())
        });
        let alive = self.view.watch_alive().borrow().clone();
        let others = alive.iter().filter(|node| **node != self.view.node());
        let others = others.filter_map(|node| {
            let report = self.view.report(*node)?;
            // Ignore a disk size of 0. Some file systems report this, and nodes that run an older
            // version pass it on unchanged.
            let disk = report.disk.filter(|disk| disk.total_bytes > 0)?;
            // Nodes that run the first release of Squorum do not report their usable space. For
            // those nodes, we estimate it from their free and total space.
            let usable_bytes = report.usable_bytes;
            let member_disk = MemberDisk {
                node: *node,
                usable_bytes: usable_bytes.unwrap_or_else(|| {
                    Budget::estimate_peer_usable_bytes(disk.free_bytes, disk.total_bytes)
                }),
                space: Space {
                    free_bytes: disk.free_bytes,
                    total_bytes: disk.total_bytes,
                },
            };
            Some((member_disk, report.space))
        });
        others.chain(own).collect()
    }
}
