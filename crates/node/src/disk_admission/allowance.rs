//! Rations the usable space of one disk.
//!
//! Four rules apply:
//!
//! 1. Between two disk space checks, the gateways together admit only a fraction of the usable
//!    space on the fullest disk. This leaves enough space for the messages that are still being
//!    written when the disk is found to be full.
//! 2. The larger a queue is, the more headroom it requires. Sends to the largest queues are
//!    therefore rejected first, while a queue without a backlog accepts messages until no usable
//!    space is left.
//! 3. The space that is promised to copies of published messages is not available for new ones.
//! 4. Messages that move between queues on the same disks may also use a part of the reserve.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use squorum_log::Space;
use squorum_types::limits::MESSAGE_BYTES_MAX;
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueId};

use crate::disk_budget::required_headroom;

/// Maximum number of disk space checks that can pass before an admitted message is fully reflected
/// in the disk usage. The delay occurs because each message is written twice, first to the log and
/// later to the state store.
const CHECKS_UNTIL_VISIBLE: u64 = 4;

/// A moved message is written to the outbox, to the log and to its new queue. Freeing its old copy
/// may mean relocating other messages too.
const WRITES_PER_MOVE: u64 = 4;

/// The free and usable space on a member's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MemberDisk {
    pub(crate) node: NodeId,
    pub(crate) usable_bytes: u64,
    /// The space that moves may use in addition to `usable_bytes`.
    pub(crate) move_reserve_bytes: u64,
    pub(crate) space: Space,
}

impl MemberDisk {
    /// Returns `true` if this disk is too full to accept more messages for a queue that already
    /// holds `held_bytes`.
    pub(super) fn lacks_headroom_for(&self, held_bytes: u64) -> bool {
        self.usable_bytes < required_headroom(held_bytes, self.space)
    }

    /// Returns `true` if a queue on this disk could be too large to accept more messages. A queue
    /// cannot be larger than the total space in use.
    pub(super) fn may_lack_headroom(&self) -> bool {
        self.lacks_headroom_for(self.space.total_bytes.saturating_sub(self.space.free_bytes))
    }
}

/// The space on one disk that this node may use before the next disk space check.
#[derive(Debug)]
pub(crate) struct Allowance {
    /// The disk, whose usable space excludes `promised_bytes`.
    disk: MemberDisk,
    /// The space that copies of published messages will take when they arrive.
    promised_bytes: u64,
    /// The estimated sizes of the largest queues, in bytes.
    queue_bytes: BTreeMap<QueueId, u64>,
    /// This gateway's share of the usable space.
    share_bytes: u64,
    /// The part of the share that this gateway has not admitted yet.
    remaining_bytes: AtomicU64,
    /// The usable space including `promised_bytes`, which is what transfers may fill.
    transfer_bytes_max: u64,
    /// Number of bytes that this node's outbox relays have delivered.
    transferred_bytes: AtomicU64,
    gateways: u64,
}

impl Allowance {
    /// Creates this gateway's allowance. The usable space is shared evenly among `gateways`
    /// gateways, because all of them may be accepting messages at the same time.
    pub(crate) fn new(
        disk: MemberDisk,
        promised_bytes: u64,
        gateways: usize,
        queue_bytes: BTreeMap<QueueId, u64>,
    ) -> Allowance {
        let gateways = gateways.max(1) as u64;
        let usable_bytes = disk.usable_bytes.saturating_sub(promised_bytes);
        let share_bytes = usable_bytes / CHECKS_UNTIL_VISIBLE / gateways;
        Allowance {
            disk: MemberDisk {
                usable_bytes,
                ..disk
            },
            promised_bytes,
            queue_bytes,
            share_bytes,
            remaining_bytes: AtomicU64::new(share_bytes),
            transfer_bytes_max: disk.usable_bytes,
            transferred_bytes: AtomicU64::new(0),
            gateways,
        }
    }

    pub(crate) fn node(&self) -> NodeId {
        self.disk.node
    }

    pub(super) fn share_bytes(&self) -> u64 {
        self.share_bytes
    }

    fn held_bytes(&self, queue: QueueId) -> u64 {
        self.queue_bytes.get(&queue).copied().unwrap_or(0)
    }

    /// Returns `true` if `queue` has enough headroom and the allowance is not nearly used up.
    pub(super) fn has_space_for(&self, queue: QueueId) -> bool {
        let wanted_bytes = (self.share_bytes / 2).clamp(1, MESSAGE_BYTES_MAX as u64);
        self.remaining_bytes.load(Ordering::Relaxed) >= wanted_bytes
            && !self.disk.lacks_headroom_for(self.held_bytes(queue))
    }

    /// Fails if `queue` is too large for more messages. The error refers to it as `label`.
    pub(super) fn check_headroom(&self, queue: QueueId, label: &str) -> Result<(), ServiceError> {
        let held_bytes = self.held_bytes(queue);
        if self.disk.lacks_headroom_for(held_bytes) {
            return Err(self.rejection(&format!(", and {label} holds {} MiB", held_bytes >> 20)));
        }
        Ok(())
    }

    pub(crate) fn admit(&self, queue: QueueId, bytes: u64) -> Result<(), ServiceError> {
        self.check_headroom(queue, "this queue")?;
        if !update(&self.remaining_bytes, |left| left.checked_sub(bytes)) {
            return Err(self.rejection(""));
        }
        Ok(())
    }

    /// Admits all copies of a publish at once. They cannot be divided, so they may take up to two
    /// shares as long as half of the share is left.
    pub(super) fn admit_copies(&self, bytes: u64) -> Result<(), ServiceError> {
        let take = |left: u64| {
            let may_overdraw = left >= self.share_bytes / 2 && bytes <= 2 * self.share_bytes;
            (bytes <= left || may_overdraw).then(|| left.saturating_sub(bytes))
        };
        if !update(&self.remaining_bytes, take) {
            let (mib, mib_max) = (bytes.div_ceil(1 << 20), (2 * self.share_bytes) >> 20);
            let limit = if bytes > 2 * self.share_bytes {
                format!(", but one request may take only {mib_max} MiB of that space")
            } else {
                String::new()
            };
            return Err(
                self.rejection(&format!(", and the request's copies need {mib} MiB{limit}"))
            );
        }
        Ok(())
    }

    /// Returns `true` if an outbox relay may deliver `bytes` of new data to this disk now.
    pub(super) fn admit_transfer(&self, bytes: u64) -> bool {
        self.admit_within(self.transfer_bytes_max, bytes)
    }

    /// Returns `true` if an outbox relay may deliver `bytes` that come from this same disk now.
    pub(super) fn admit_move(&self, bytes: u64) -> bool {
        self.admit_within(self.move_bytes_max(), bytes)
    }

    fn admit_within(&self, bytes_max: u64, bytes: u64) -> bool {
        let share_bytes = bytes_max / CHECKS_UNTIL_VISIBLE / self.gateways;
        let add = |sum: u64| (sum < share_bytes).then(|| sum.saturating_add(bytes));
        bytes <= bytes_max && update(&self.transferred_bytes, add)
    }

    fn move_bytes_max(&self) -> u64 {
        (self.transfer_bytes_max).saturating_add(self.disk.move_reserve_bytes)
    }

    /// Returns the size of the messages that all shards on this disk together may add to their
    /// outboxes between two checks.
    pub(super) fn move_share_bytes(&self) -> u64 {
        self.move_bytes_max() / CHECKS_UNTIL_VISIBLE / WRITES_PER_MOVE
    }

    fn rejection(&self, detail: &str) -> ServiceError {
        let MemberDisk { node, space, .. } = self.disk;
        let (free, total) = (space.free_bytes >> 20, space.total_bytes >> 20);
        let promised = match self.promised_bytes >> 20 {
            0 => String::new(),
            mib => format!(", {mib} MiB of published messages are yet to be stored"),
        };
        ServiceError::DiskFull {
            reason: format!(
                "the disk of node {node} is nearly full: {free} MiB of {total} MiB are free\
                 {promised}{detail}"
            ),
        }
    }
}

/// Replaces the value of `bytes` with the result of `take`. Returns `false` if there is no result.
fn update(bytes: &AtomicU64, take: impl FnMut(u64) -> Option<u64>) -> bool {
    bytes
        .try_update(Ordering::Relaxed, Ordering::Relaxed, take)
        .is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn allowance(usable_bytes: u64) -> Allowance {
        with_promises(usable_bytes, 0)
    }

    fn with_promises(usable_bytes: u64, promised_bytes: u64) -> Allowance {
        let fullest = MemberDisk {
            node: NodeId(7),
            usable_bytes,
            move_reserve_bytes: 12 * MIB,
            space: Space {
                free_bytes: 90 * MIB,
                total_bytes: 512 * MIB,
            },
        };
        let queues = [
            (QueueId(1), 320 * MIB),
            (QueueId(2), 32 * MIB),
            (QueueId(3), MIB),
        ];
        Allowance::new(fullest, promised_bytes, 3, queues.into())
    }

    #[test]
    fn the_largest_queue_is_rejected_first() {
        // The largest queue holds 320 MiB and requires 42 MiB of headroom. That is 10 MiB for its
        // size (1/32 of the queue) plus 32 MiB for fluctuations (1/16 of the disk).
        let plenty = allowance(42 * MIB);
        for queue in [1, 2, 3, 4].map(QueueId) {
            assert_eq!(plenty.admit(queue, 1_000), Ok(()));
        }
        let less = allowance(41 * MIB);
        let Err(ServiceError::DiskFull { reason }) = less.admit(QueueId(1), 1_000) else {
            panic!("a send to the largest queue should be rejected");
        };
        assert_eq!(
            reason,
            "the disk of node 0000000000000007 is nearly full: 90 MiB of 512 MiB are free, \
             and this queue holds 320 MiB"
        );
        assert_eq!(less.admit(QueueId(2), 1_000), Ok(()));
    }

    #[test]
    fn small_queues_are_admitted_when_space_is_low() {
        let little = allowance(32 * MIB);
        assert!(little.admit(QueueId(2), 1_000).is_err());
        assert_eq!(little.admit(QueueId(3), 1_000), Ok(()));
        assert_eq!(allowance(2 * MIB).admit(QueueId(3), 1_000), Ok(()));
    }

    #[test]
    fn a_gateway_admits_only_its_share_between_checks() {
        let allowance = allowance(12 * MIB);
        assert!(allowance.has_space_for(QueueId(4)) && !allowance.has_space_for(QueueId(1)));
        assert_eq!(allowance.admit(QueueId(4), MIB), Ok(()));
        assert!(!allowance.has_space_for(QueueId(4)));
        assert!(allowance.admit(QueueId(4), 1).is_err());
    }

    #[test]
    fn one_publish_may_take_two_shares() {
        let allowance = allowance(12 * MIB);
        assert!(allowance.admit_copies(2 * MIB + 1).is_err());
        assert_eq!(allowance.admit(QueueId(4), 1_000), Ok(()));
        assert_eq!(allowance.admit_copies(2 * MIB), Ok(()));
        assert!(allowance.admit_copies(1).is_err());
    }

    #[test]
    fn promised_space_is_only_for_transfers() {
        let allowance = with_promises(12 * MIB, 12 * MIB);
        assert!(allowance.admit(QueueId(4), 1).is_err() && allowance.admit_copies(1).is_err());
        assert!(!allowance.admit_transfer(12 * MIB + 1));
        assert!(allowance.admit_transfer(4 * MIB));
        assert!(!allowance.admit_transfer(1));
    }

    #[test]
    fn moves_take_a_share_of_their_reserve_when_nothing_is_usable() {
        let full = allowance(0);
        assert!(!full.admit_transfer(1) && !full.admit_move(12 * MIB + 1));
        assert!(full.admit_move(MIB - 1) && full.admit_move(MIB));
        assert!(!full.admit_move(1));
    }

    #[test]
    fn a_full_disk_rejects_all_sends() {
        assert!(allowance(0).admit(QueueId(4), 1).is_err());
    }
}
