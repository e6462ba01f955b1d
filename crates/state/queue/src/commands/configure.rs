use squorum_proto::queue::{Configure, DeadLetters, Outcome, QueueRow, RejectionReason};
use squorum_store::{StoreError, Txn};
use squorum_types::QueueId;

use super::{done, rejected};
use crate::partition::is_valid_target;
use crate::shard::Shard;

/// Registers a queue on this shard, or updates its settings to a newer version.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    configure: &Configure,
) -> Result<Outcome, StoreError> {
    let Some(settings) = &configure.settings else {
        return Ok(rejected(RejectionReason::Malformed));
    };
    let dead_letters = settings.dead_letters.as_ref();
    let well_formed = |dead_letters: &DeadLetters| {
        let target = dead_letters.target.as_ref();
        dead_letters.receives_max > 0 && target.is_some_and(is_valid_target)
    };
    if !dead_letters.is_none_or(well_formed) {
        return Ok(rejected(RejectionReason::Malformed));
    }
    let queue = QueueId(configure.queue);
    let row = shard.queues.get(txn, shard.keys, queue)?;
    match &row {
        Some(row) if row.dropped => return Ok(rejected(RejectionReason::QueueDropped)),
        // A queue cannot change between standard and FIFO, because the layout of its partitions
        // depends on the type.
        Some(row)
            if row
                .settings
                .as_ref()
                .is_some_and(|known| known.fifo != settings.fifo) =>
        {
            return Ok(rejected(RejectionReason::Malformed));
        }
        Some(row) if row.version >= configure.version => return Ok(done()),
        _ => {}
    }
    let row = QueueRow {
        version: configure.version,
        settings: Some(settings.clone()),
        purge_id: row.map_or(0, |row| row.purge_id),
        ..QueueRow::default()
    };
    shard.queues.put(txn, shard.keys, queue, row);
    shard.partitions.touch_queue(txn, queue, &shard.limits)?;
    Ok(done())
}
