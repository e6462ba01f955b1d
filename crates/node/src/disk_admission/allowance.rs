//! Rations sends while disk space is low.
//!
//! Two rules apply:
//!
//! 1. Between two disk space checks, the gateways together admit only a fraction of the usable
//!    space on the fullest disk. This leaves enough space for the messages that are still being
//!    written when the disk is found to be full.
//! 2. The larger a queue is, the more headroom it requires. Sends to the largest queues are
//!    therefore rejected first, while a queue without a backlog accepts messages until no usable
//!    space is left.

use std::collections::BTreeMap;
use std::sync::Arc;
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

/// Sends are not rationed on a disk that has at least this much usable space, unless a queue has
/// grown so large that it needs more headroom than the disk has.
pub(super) const RATIONING_THRESHOLD_BYTES: u64 = 4 << 30;

/// The free and usable space on a member's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MemberDisk {
    pub(crate) node: NodeId,
    pub(crate) usable_bytes: u64,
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

    pub(super) fn is_rationed(&self) -> bool {
        self.usable_bytes < RATIONING_THRESHOLD_BYTES || self.may_lack_headroom()
    }
}

#[derive(Debug)]
pub(crate) struct Allowance {
    fullest: MemberDisk,
    /// The estimated sizes of the largest queues, in bytes.
    queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    /// Number of bytes that this gateway may still admit before the next disk space check.
    remaining_bytes: AtomicU64,
    initial_bytes: u64,
}

impl Allowance {
    /// Creates this gateway's allowance. The usable space is shared evenly among `gateways`
    /// gateways, because all of them may be accepting messages at the same time.
    pub(crate) fn new(
        fullest: MemberDisk,
        gateways: usize,
        queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    ) -> Allowance {
        let remaining_bytes = fullest.usable_bytes / CHECKS_UNTIL_VISIBLE / gateways.max(1) as u64;
        Allowance {
            fullest,
            queue_bytes,
            remaining_bytes: AtomicU64::new(remaining_bytes),
            initial_bytes: remaining_bytes,
        }
    }

    fn held_bytes(&self, queue: QueueId) -> u64 {
        self.queue_bytes.get(&queue).copied().unwrap_or(0)
    }

    /// Returns `true` if `queue` has enough headroom and the allowance is not nearly used up.
    pub(super) fn has_space_for(&self, queue: QueueId) -> bool {
        let wanted_bytes = (self.initial_bytes / 2).clamp(1, MESSAGE_BYTES_MAX as u64);
        self.remaining_bytes.load(Ordering::Relaxed) >= wanted_bytes
            && !self.fullest.lacks_headroom_for(self.held_bytes(queue))
    }

    pub(crate) fn admit(&self, queue: QueueId, bytes: u64) -> Result<(), ServiceError> {
        let held_bytes = self.held_bytes(queue);
        if self.fullest.lacks_headroom_for(held_bytes) {
            return Err(self.rejection(Some(held_bytes)));
        }
        let taken =
            self.remaining_bytes
                .fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| {
                    left.checked_sub(bytes)
                });
        taken.map(|_| ()).map_err(|_| self.rejection(None))
    }

    fn rejection(&self, held_bytes: Option<u64>) -> ServiceError {
        let MemberDisk { node, space, .. } = self.fullest;
        let (free, total) = (space.free_bytes >> 20, space.total_bytes >> 20);
        let queue = held_bytes.map(|bytes| format!(", and this queue holds {} MiB", bytes >> 20));
        ServiceError::DiskFull {
            reason: format!(
                "the disk of node {node} is nearly full: {free} MiB of {total} MiB are free{}",
                queue.unwrap_or_default()
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn allowance(usable_bytes: u64) -> Allowance {
        let fullest = MemberDisk {
            node: NodeId(7),
            usable_bytes,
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
        Allowance::new(fullest, 3, Arc::new(queues.into()))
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
    fn a_full_disk_rejects_all_sends() {
        assert!(allowance(0).admit(QueueId(4), 1).is_err());
    }
}
