use squorum_proto::queue::{Outcome, Purge, QueueRow, RejectionReason};
use squorum_store::{StoreError, Txn};
use squorum_types::QueueId;

use super::{done, rejected};
use crate::shard::Shard;

/// Removes all messages that a queue has on this shard.
///
/// Each of the queue's partitions switches to a new, empty generation. The old messages therefore
/// disappear immediately, and their rows are deleted later in the background.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    purge: &Purge,
) -> Result<Outcome, StoreError> {
    let queue = QueueId(purge.queue);
    let row = shard.queues.get(txn, shard.keys, queue)?;
    let row = row.map_or_else(QueueRow::default, |row| (*row).clone());
    if row.dropped {
        return Ok(rejected(RejectionReason::QueueDropped));
    }
    if row.purge_id >= purge.purge_id {
        return Ok(done());
    }
    let row = QueueRow {
        purge_id: purge.purge_id,
        ..row
    };
    shard.queues.put(txn, shard.keys, queue, row);
    shard.discards.purge +=
        shard
            .partitions
            .empty_queue(txn, queue, &mut shard.garbage, &shard.limits)?;
    Ok(done())
}
