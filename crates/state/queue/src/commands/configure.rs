use squorum_proto::decode_controls;
use squorum_proto::queue::{
    Configure, DeadLetters, Outcome, QueueRow, QueueSettings, RejectionReason,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{PartitionId, QueueId};

use super::{done, rejected};
use crate::partition::{is_valid_target, shard_of};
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
    if !dead_letters.is_none_or(well_formed) || !has_valid_controls(settings) {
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
    // The ledger waits for a report from every partition, including those that were never used.
    if let Some(layout) = &settings.layout {
        for index in
            (0..layout.partition_count as u16).filter(|it| shard_of(layout, *it) == shard.id)
        {
            let id = PartitionId { queue, index };
            shard.partitions.touch(txn, id, &shard.limits)?;
        }
    }
    Ok(done())
}

fn has_valid_controls(settings: &QueueSettings) -> bool {
    let Ok(controls) = decode_controls(settings.controls.as_ref()) else {
        return false;
    };
    let has_epoch = settings.controls.is_some_and(|it| it.epoch > 0);
    has_epoch == controls.limits.is_any()
        && settings.layout.as_ref().map_or(!has_epoch, is_valid_target)
}
