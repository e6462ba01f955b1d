//! Keeps a restore within the space on the nodes' disks.

use std::time::Duration;

use squorum_node::disk_admission::EMPTY_QUEUE;
use squorum_store::{DiskNeeds, Store};
use squorum_types::ShardId;
use tokio::time::{Instant, sleep};

use super::admission::RestorePlan;
use super::{BackupError, Backups};

/// Stored rows are larger than their chunks by up to their size divided by this value.
const OVERHEAD_SHARE: u64 = 32;
/// Maximum size of the current segment of the log and of the spare ones.
const LOG_BYTES_MAX: u64 = 320 << 20;
/// A chunk is admitted in parts of this size, because a nearly full disk admits less than a whole
/// chunk at a time.
const PART_BYTES: usize = 128 << 10;
/// Maximum time for which a chunk waits for space. It is shorter than the timeout of the request.
const WAIT_MAX: Duration = Duration::from_secs(15);
const WAIT_INTERVAL: Duration = Duration::from_millis(50);

impl Backups {
    /// Checks that every node has space for its share of the backup, assuming even shares and equal
    /// settings. A restore that ran out of space would leave the cluster closed to clients.
    pub(super) fn check_space(&self, plan: &RestorePlan) -> Result<(), BackupError> {
        let node = &self.node;
        let membership = node.membership.get();
        let members = membership.active().count().max(1);
        let replicas = membership.placement.factor().get().min(members);
        let share_bytes = plan.bytes.saturating_mul(replicas as u64) / members as u64;
        // The metadata is stored twice, because it is staged before it replaces the definitions.
        let stored_bytes = share_bytes
            .saturating_add(share_bytes / OVERHEAD_SHARE)
            .saturating_add(plan.metadata_bytes);
        let store = &node.store;
        let needed_bytes = needed_bytes(
            stored_bytes,
            store.disk_needs(),
            store.disk_needs_growth_bytes(),
        );
        let disks = node.disks.usable_bytes().into_iter();
        match disks.min_by_key(|(_, usable_bytes)| *usable_bytes) {
            Some((node, usable_bytes)) if usable_bytes < needed_bytes => {
                let for_each = if replicas < members {
                    " for each node"
                } else {
                    ""
                };
                Err(BackupError::Rejected(format!(
                    "the backup holds {} MiB{for_each} and needs {} MiB of disk space, but node \
                     {node} has space for only {} MiB",
                    share_bytes.div_ceil(1 << 20),
                    needed_bytes.div_ceil(1 << 20),
                    usable_bytes >> 20
                )))
            }
            _ => Ok(()),
        }
    }

    /// Waits until the disks of a shard have admitted a chunk.
    pub(super) async fn admit_chunk(
        &self,
        shard: ShardId,
        chunk: &[u8],
    ) -> Result<(), BackupError> {
        let deadline = Instant::now() + WAIT_MAX;
        for part in chunk.chunks(PART_BYTES) {
            while let Err(error) = self.node.disks.admit(shard, EMPTY_QUEUE, part.len() as u64) {
                if Instant::now() >= deadline {
                    return Err(error.into());
                }
                sleep(WAIT_INTERVAL).await;
            }
        }
        Ok(())
    }
}

/// Returns the usable space that a node loses when it stores `stored_bytes` in an empty store, whose
/// `needs` can still grow by `growth_bytes`.
fn needed_bytes(stored_bytes: u64, needs: DiskNeeds, growth_bytes: u64) -> u64 {
    let growth_bytes = growth_bytes.min(stored_bytes);
    // The log keeps a few segments, which it sizes according to the free space. On a full disk, that
    // is little more than the store's reserve.
    let reserve_bytes = needs.flush_bytes + needs.compaction_bytes + growth_bytes;
    let log_bytes = (reserve_bytes / 2).min(LOG_BYTES_MAX).min(stored_bytes);
    stored_bytes.saturating_add(growth_bytes + log_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserves_grow_with_the_backup_up_to_their_limits() {
        let needs = DiskNeeds {
            flush_bytes: 128 << 20,
            compaction_bytes: 128 << 20,
            ..DiskNeeds::default()
        };
        let needed_mib = |mib: u64| needed_bytes(mib << 20, needs, 1_472 << 20) >> 20;
        assert_eq!([0, 1, 300, 10_000].map(needed_mib), [0, 3, 878, 11_792]);
    }
}
