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
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueId};

use crate::disk_budget::room_to_leave;

/// Number of disk space checks that it can take for an admitted message to be fully reflected in
/// the free space. Each message is written twice, to the log and to the state store.
const LOOKS: u64 = 4;

/// The free and usable space on a member's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MemberRoom {
    pub(crate) node: NodeId,
    pub(crate) usable_bytes: u64,
    pub(crate) space: Space,
}

impl MemberRoom {
    /// Returns `true` if this disk lacks the headroom that a queue of `held_bytes` requires.
    pub(super) fn is_too_little_for(&self, held_bytes: u64) -> bool {
        self.usable_bytes < room_to_leave(held_bytes, self.space)
    }
}

#[derive(Debug)]
pub(crate) struct Scarcity {
    fullest: MemberRoom,
    /// The estimated sizes of the largest queues, in bytes.
    queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    /// Number of bytes that this gateway may still admit before the next disk space check.
    left_bytes: AtomicU64,
}

impl Scarcity {
    /// Creates an allowance. `gateways` is the number of gateways that may be admitting messages
    /// concurrently.
    pub(crate) fn new(
        fullest: MemberRoom,
        gateways: usize,
        queue_bytes: Arc<BTreeMap<QueueId, u64>>,
    ) -> Scarcity {
        let left_bytes = fullest.usable_bytes / LOOKS / gateways.max(1) as u64;
        Scarcity {
            fullest,
            queue_bytes,
            left_bytes: AtomicU64::new(left_bytes),
        }
    }

    pub(crate) fn admit(&self, queue: QueueId, bytes: u64) -> Result<(), ServiceError> {
        let held_bytes = self.queue_bytes.get(&queue).copied().unwrap_or(0);
        if self.fullest.is_too_little_for(held_bytes) {
            return Err(self.rejection(Some(held_bytes)));
        }
        let taken = self
            .left_bytes
            .fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| {
                left.checked_sub(bytes)
            });
        taken.map(|_| ()).map_err(|_| self.rejection(None))
    }

    fn rejection(&self, held_bytes: Option<u64>) -> ServiceError {
        let MemberRoom { node, space, .. } = self.fullest;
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

    fn scarcity(usable_bytes: u64) -> Scarcity {
        let fullest = MemberRoom {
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
        Scarcity::new(fullest, 3, Arc::new(queues.into()))
    }

    #[test]
    fn the_largest_queue_is_refused_first() {
        // The largest queue requires 42 MiB of headroom: 1/32 of its 320 MiB, plus 1/16 of the
        // disk.
        let plenty = scarcity(42 * MIB);
        for queue in [1, 2, 3, 4].map(QueueId) {
            assert_eq!(plenty.admit(queue, 1_000), Ok(()));
        }
        let less = scarcity(41 * MIB);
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
    fn what_comes_to_the_disk_by_itself_leaves_room_for_small_queues() {
        let little = scarcity(32 * MIB);
        assert!(little.admit(QueueId(2), 1_000).is_err());
        assert_eq!(little.admit(QueueId(3), 1_000), Ok(()));
        assert_eq!(scarcity(2 * MIB).admit(QueueId(3), 1_000), Ok(()));
    }

    #[test]
    fn what_all_gateways_let_in_between_two_looks_has_room() {
        let scarcity = scarcity(12 * MIB);
        assert_eq!(scarcity.admit(QueueId(4), MIB), Ok(()));
        assert!(scarcity.admit(QueueId(4), 1).is_err());
    }

    #[test]
    fn nobody_sends_to_a_full_disk() {
        assert!(scarcity(0).admit(QueueId(4), 1).is_err());
    }
}
