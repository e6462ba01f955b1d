use squorum_proto::queue::{Drop, Outcome, QueueRow};
use squorum_store::{StoreError, Txn};
use squorum_types::QueueId;

use super::done;
use crate::shard::Shard;

/// Permanently drops a queue. The shard keeps a tombstone so that a delayed command cannot recreate
/// the queue.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    drop: &Drop,
) -> Result<Outcome, StoreError> {
    let queue = QueueId(drop.queue);
    let known = shard.queues.get(txn, shard.keys, queue)?;
    if known.is_some_and(|row| row.dropped) {
        return Ok(done());
    }
    let row = QueueRow {
        dropped: true,
        ..QueueRow::default()
    };
    shard.queues.put(txn, shard.keys, queue, row);
    shard.discards.queue_deleted += shard
        .partitions
        .drop_queue(txn, queue, &mut shard.garbage)?;
    Ok(done())
}
