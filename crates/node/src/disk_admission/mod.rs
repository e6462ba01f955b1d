//! Whether the members' disks have room for what is sent.
//!
//! Every member's disk gets what the leaders append, so the fullest one counts for all, and a gateway
//! refuses sends before it proposes them.

mod queue_sizes;
mod scarcity;
mod standby;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_cluster::ClusterView;
use squorum_log::{Log, Space};
use squorum_proto::cluster::SpaceReport;
use squorum_store::Store;
use squorum_types::QueueId;
use squorum_types::service::ServiceError;
use tokio::time::Instant;

use self::queue_sizes::queue_sizes;
use self::scarcity::{MemberRoom, Scarcity};
use self::standby::{Standby, future_room};
use crate::disk_budget::Budget;
use crate::proposals::ShardHandle;

/// How long the result of a look at the disks is used.
const LOOK_INTERVAL: Duration = Duration::from_millis(250);
/// Queues are measured more rarely: that reads the store's indexes.
const MEASURE_INTERVAL: Duration = Duration::from_secs(1);
/// With more room than that nothing is counted, unless the queues are larger still.
const SCARCE_BYTES: u64 = 4 << 30;

/// The members' disks, as a gateway sees them.
pub(crate) struct DiskAdmission<S> {
    store: S,
    log: Log,
    shards: Arc<[ShardHandle]>,
    view: ClusterView,
    pub(crate) standby: Standby,
    // Held for a few instructions.
    last: Mutex<Last>,
}

/// What the last look found.
#[derive(Debug, Default)]
struct Last {
    looked: Option<Instant>,
    /// What messages may still take of this node's disk, and when that was worked out: it reads the disk.
    own: Option<(Instant, u64)>,
    measured: Option<Instant>,
    queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    /// `None` while there is room for whatever may come.
    scarcity: Option<Arc<Scarcity>>,
}

fn is_due(last: &mut Option<Instant>, interval: Duration) -> bool {
    let is_due = last.is_none_or(|at| at.elapsed() >= interval);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

impl<S: Store> DiskAdmission<S> {
    pub(crate) fn new(
        store: S,
        log: Log,
        shards: Arc<[ShardHandle]>,
        view: ClusterView,
    ) -> DiskAdmission<S> {
        DiskAdmission {
            store,
            log,
            shards,
            view,
            standby: Standby::default(),
            last: Mutex::default(),
        }
    }

    /// Whether the members' disks take so many bytes more for this queue.
    pub(crate) fn admit(&self, queue: QueueId, bytes: u64) -> Result<(), ServiceError> {
        // Whoever finds that it is time looks; the others go on with what was found before.
        let looks = is_due(&mut self.last.lock().looked, LOOK_INTERVAL);
        if looks {
            let scarcity = self.look_at_disks().map(Arc::new);
            self.last.lock().scarcity = scarcity;
        }
        let scarcity = self.last.lock().scarcity.clone();
        scarcity.map_or(Ok(()), |scarcity| scarcity.admit(queue, bytes))
    }

    /// Returns the reason if even one byte for an empty queue would be rejected.
    pub(crate) fn rejection_of_all_sends(&self) -> Option<String> {
        // No queue has this id.
        match self.admit(QueueId(u64::MAX), 1) {
            Err(ServiceError::DiskFull { reason }) => Some(reason),
            _ => None,
        }
    }

    /// What messages may still take of this node's disk, as other members are told several times a second.
    pub(crate) fn own_bytes(&self) -> Option<u64> {
        let last = self.last.lock().own;
        if let Some((_, usable_bytes)) = last.filter(|(at, _)| at.elapsed() < LOOK_INTERVAL) {
            return Some(usable_bytes);
        }
        let usable_bytes = Budget::new(self.log.space()?, self.store.disk_needs()).usable_bytes;
        self.last.lock().own = Some((Instant::now(), usable_bytes));
        Some(usable_bytes)
    }

    /// Returns true if deleted messages in this node's state may keep a member in standby from having
    /// room, so that they should be compacted away although this disk has space.
    pub(crate) fn should_shrink(&self) -> bool {
        let alive = self.view.watch_alive().borrow().clone();
        let others = alive
            .iter()
            .filter_map(|node| self.view.report(*node)?.space);
        let reports: Vec<_> = others.chain(self.standby.report()).collect();
        reports.iter().any(|member| {
            future_room(member, &reports).is_some_and(|room| room < member.state_bytes_max / 2)
        })
    }

    fn look_at_disks(&self) -> Option<Scarcity> {
        let members = self.members();
        let reports: Vec<_> = members.iter().filter_map(|(_, report)| *report).collect();
        let rooms = members.iter().map(|(room, report)| {
            let future = report.and_then(|report| future_room(&report, &reports));
            MemberRoom {
                usable_bytes: future.unwrap_or(room.usable_bytes),
                ..*room
            }
        });
        let fullest = rooms.min_by_key(|member| member.usable_bytes)?;
        let gateways = self.view.watch_alive().borrow().len();
        let space = self.log.space().unwrap_or(fullest.space);
        let used_bytes = space.total_bytes.saturating_sub(space.free_bytes);
        // No queue holds more than the disk does.
        let measures = fullest.is_too_little_for(used_bytes);
        if !measures && fullest.usable_bytes >= SCARCE_BYTES {
            return None;
        }
        if measures && is_due(&mut self.last.lock().measured, MEASURE_INTERVAL) {
            let queue_bytes = Arc::new(queue_sizes(&self.store, &self.shards));
            self.last.lock().queue_bytes = queue_bytes;
        }
        let queue_bytes = Arc::clone(&self.last.lock().queue_bytes);
        Some(Scarcity::new(fullest, gateways, queue_bytes))
    }

    /// Returns the disks of this node and of the live members, as far as their sizes are known. A member
    /// that is down holds up no sends: it catches up when it is back.
    fn members(&self) -> Vec<(MemberRoom, Option<SpaceReport>)> {
        let own = self.log.space().map(|space| {
            let room = MemberRoom {
                node: self.view.node(),
                usable_bytes: Budget::new(space, self.store.disk_needs()).usable_bytes,
                space,
            };
            (room, self.standby.report())
        });
        let alive = self.view.watch_alive().borrow().clone();
        let others = alive.iter().filter(|node| **node != self.view.node());
        let others = others.filter_map(|node| {
            let report = self.view.report(*node)?;
            // Older versions pass on the size 0 that some file systems report.
            let disk = report.disk.filter(|disk| disk.total_bytes > 0)?;
            // The first release does not say it.
            let usable_bytes = report.usable_bytes;
            let room = MemberRoom {
                node: *node,
                usable_bytes: usable_bytes
                    .unwrap_or_else(|| Budget::room_of_other(disk.free_bytes, disk.total_bytes)),
                space: Space {
                    free_bytes: disk.free_bytes,
                    total_bytes: disk.total_bytes,
                },
            };
            Some((room, report.space))
        });
        others.chain(own).collect()
    }
}
