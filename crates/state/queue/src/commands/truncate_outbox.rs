use squorum_proto::queue::{OutboxRow, Outcome, QueueRow, RejectionReason, TruncateOutbox};
use squorum_store::{StoreError, Txn};
use squorum_types::{PartitionId, QueueId, ShardId};

use super::{TRANSFERS_MAX, done, rejected};
use crate::outbox::use_wall_times;
use crate::shard::Shard;
use crate::step::EntryTime;

/// Removes transfers from the outbox after the target shard has acknowledged them. If the target
/// rejected a message, the message is put back into the partition that it came from.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    truncate: &TruncateOutbox,
) -> Result<Outcome, StoreError> {
    let Ok(target) = u16::try_from(truncate.target_shard).map(ShardId) else {
        return Ok(rejected(RejectionReason::Malformed));
    };
    let taken = shard
        .outbox
        .take(txn, target, truncate.below, TRANSFERS_MAX)?;
    for (number, mut row) in taken {
        use_wall_times(&mut row, EntryTime::from_row(&shard.row));
        let arrived = !truncate.gone.contains(&number);
        settle(shard, txn, &row, arrived)?;
    }
    Ok(done())
}

/// Updates the partition that a message came from, once we know whether the transfer succeeded.
/// There is nothing to update if the source queue has been deleted.
fn settle<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    row: &OutboxRow,
    arrived: bool,
) -> Result<(), StoreError> {
    let Some(message) = &row.message else {
        return Ok(());
    };
    if arrived && message.r#move.is_none() {
        return Ok(());
    }
    let Some(Ok(source)) = message.source.as_ref().map(PartitionId::try_from) else {
        return Ok(());
    };
    if !arrived && let Some(target) = &row.target {
        disable_dead_lettering(shard, txn, source.queue, target.queue)?;
    }
    let Some(queue) = shard.queues.live(txn, shard.keys, source.queue)? else {
        shard.discards.queue_deleted += u64::from(!arrived);
        return Ok(());
    };
    shard.in_partition(txn, source, &queue, false, |partition, step| {
        partition.advance(step)?;
        if !arrived {
            partition.restore_transfer(step, message)?;
        }
        if let Some(redrive) = &message.r#move {
            partition.settle_move(redrive.task, arrived);
        }
        Ok(done())
    })?;
    Ok(())
}

/// Disables dead-lettering for a queue whose dead-letter queue has been deleted. Reconfiguring the
/// queue enables it again.
fn disable_dead_lettering<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    source: QueueId,
    target: u64,
) -> Result<(), StoreError> {
    let Some(queue) = shard.queues.live(txn, shard.keys, source)? else {
        return Ok(());
    };
    let dead_letters = queue.dead_letters();
    let configured_target = dead_letters.and_then(|dead_letters| dead_letters.target.as_ref());
    if configured_target.is_some_and(|configured_target| configured_target.queue == target) {
        let row = QueueRow {
            dead_letters_gone: true,
            ..queue.row().clone()
        };
        shard.queues.put(txn, shard.keys, source, row);
    }
    Ok(())
}
