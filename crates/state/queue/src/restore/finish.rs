//! Reopens a shard whose rows have been loaded.

use squorum_proto::queue::{
    FinishShard, NumberRange, RestoreProgress, RestoreRow, RestoreStage, ShardRow,
};
use squorum_store::{StoreError, Txn};

use crate::restore_state::RestoreState;
use crate::rows;
use crate::shard::Shard;
use crate::step::EntryTime;

/// After a restore, sequence numbers and delivery numbers start at the wall-clock time in
/// milliseconds multiplied by this value.
///
/// The original cluster kept assigning numbers after the backup, and clients may still hold receipt
/// handles that contain them. No shard assigns this many numbers per millisecond, so they are all
/// below the new floor. A fixed increment would repeat numbers if a backup were restored twice.
const NUMBERS_PER_MS: u64 = 1 << 16;

/// Number of successive restores whose foreign receipt handles are recognized.
const FOREIGN_RANGES_MAX: usize = 8;

pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    finish: &FinishShard,
) -> Result<(), StoreError> {
    let source = shard.row.restore.take().unwrap_or_default();
    let progress = RestoreProgress {
        stage: RestoreStage::Restored.into(),
        ..source.progress.unwrap_or_default()
    };
    let source: ShardRow = rows::decode(source.source)?;
    let now = EntryTime::from_row(&shard.row);
    let wall_ms = now.to_wall_clock(now.at).0;

    // Resume the backup's log clock, so that messages do not age between backup and restore.
    shard.row.clock_ms = finish.clock_ms.max(source.clock_ms);
    shard.row.wall_ahead_ms = wall_ms.wrapping_sub(shard.row.clock_ms).cast_signed();

    let floors = floors_after(source, wall_ms);
    shard.row.next_delivery_number = floors.seq_floor;
    shard.row.restore = Some(RestoreRow {
        progress: Some(progress),
        clock_restore: progress.number,
        ..floors
    });
    shard.sessions.touch_all(shard.clock());
    shard.reload_rows(txn)?;
    shard.start_tracking_use(txn)
}

/// Returns the floor for new numbers in a shard that continues from `source` at `wall_ms`, and the
/// delivery numbers that only another continuation of `source` can have issued.
pub(crate) fn floors_after(source: ShardRow, wall_ms: u64) -> RestoreRow {
    let next_delivery_number = source.next_delivery_number.max(1);
    let floor = wall_ms.saturating_mul(NUMBERS_PER_MS);
    let floor = floor.max(next_delivery_number).max(source.seq_floor());
    let earlier = source.restore.unwrap_or_default();
    let mut foreign_deliveries = earlier.foreign_deliveries;
    foreign_deliveries.push(NumberRange {
        first: next_delivery_number,
        last: floor - 1,
    });
    foreign_deliveries.drain(..foreign_deliveries.len().saturating_sub(FOREIGN_RANGES_MAX));
    RestoreRow {
        seq_floor: floor,
        foreign_deliveries,
        is_recovered: earlier.is_recovered,
        ..RestoreRow::default()
    }
}
