//! Limits the deliveries of the outbox relay to what the disks and the memory can take.

use prost::Message;
use squorum_proto::queue::Transfer;
use squorum_queue::{copy_bytes, targets_of};
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{GroupId, QueueId, ShardId};
use tokio::sync::SemaphorePermit;

use super::{BYTES_MAX, OutboxRelay};
use crate::error::unavailable;

/// Maximum total size of the copies that the relays of one node are delivering. The target shards
/// hold them in memory until they are written.
pub const DELIVERY_BYTES_MAX: usize = 32 << 20;

impl OutboxRelay {
    /// Ends the batch where the disks of `target` would run out of space, and returns the number of
    /// bytes that the rest will store there.
    ///
    /// A full disk still accepts the copies for deleted queues, which are discarded. Messages from a
    /// shard on the same nodes may use a part of its reserve, because their move frees as much space
    /// as it takes. Both take space in the log, so they wait while the store cannot write a checkpoint.
    pub(super) fn admit(
        &self,
        target: ShardId,
        transfers: &mut Vec<Transfer>,
    ) -> Result<u64, ServiceError> {
        if !self
            .node
            .disks
            .admit_transfer(target, stored_bytes(transfers))
        {
            let membership = self.node.shards.membership();
            let voters = |shard| membership.voters(GroupId::for_shard(shard));
            let shares_disks = voters(target).is_subset(&voters(self.own.id));
            let is_deleted = |queue| matches!(self.node.meta.live_queue(QueueId(queue)), Ok(None));
            let can_checkpoint = self.node.store.failure().is_none();
            let fits = |transfer: &&Transfer| match targets_of(transfer)
                .filter(|it| !is_deleted(it.queue))
                .count()
            {
                0 => true,
                1 => {
                    shares_disks
                        && self
                            .node
                            .disks
                            .admit_move(target, transfer.encoded_len() as u64)
                }
                _ => false,
            };
            let admitted = transfers.iter().take_while(|it| can_checkpoint && fits(it));
            transfers.truncate(admitted.count());
        }
        if transfers.is_empty() {
            return Err(unavailable("the target shard is out of disk space"));
        }
        Ok(stored_bytes(transfers))
    }

    /// Waits until this node may deliver `bytes` of copies. Small deliveries never wait.
    pub(super) async fn reserve_memory(
        &self,
        target: ShardId,
        bytes: u64,
    ) -> Result<Option<SemaphorePermit<'_>>, ServiceError> {
        if bytes <= BYTES_MAX as u64 {
            return Ok(None);
        }
        let permits = bytes.min(DELIVERY_BYTES_MAX as u64) as u32;
        let reserved = self.deliveries.acquire_many(permits).await.ok();
        // A delivery that can only time out must not delay those to other shards.
        if !self.node.shards.require(target)?.is_available() {
            return Err(unavailable("the target shard has no leader"));
        }
        Ok(reserved)
    }
}

/// Returns the approximate space that transfers take on their target shard.
fn stored_bytes(transfers: &[Transfer]) -> u64 {
    let messages = transfers.iter().filter_map(|it| it.message.as_ref());
    let batches = transfers.iter().filter_map(|it| it.fan_out_batch.as_ref());
    let copies = batches.map(|batch| copy_bytes(batch) * batch.recipients.len() as u64);
    copies
        .chain(messages.map(|it| it.envelope.len() as u64))
        .sum()
}
