//! Prepares the last copy of a shard to continue after the shard has lost its majority.
//!
//! The lost replicas may have continued beyond this copy. Clients, gateways and other shards can
//! therefore hold numbers that this copy has not issued yet, and none of them may be issued again:
//!
//! 1. Sequence numbers and delivery numbers jump, as they do after a restore, so that a receipt
//!    handle from the lost history has no effect.
//! 2. All sessions end, so that each gateway starts a new one.
//! 3. Transfer numbers jump, or other shards would discard new transfers as repetitions. A pending
//!    transfer that had already arrived is then delivered twice.
//!
//! An inbox needs no change here, because it skips the numbers that its source no longer has.

use squorum_proto::queue::{RestoreProgress, RestoreRow, RestoreStage};
use squorum_store::{Overlay, StoreError, View};
use squorum_types::{ShardId, Timestamp};

use crate::restore::floors_after;
use crate::restore_state::RestoreState;
use crate::shard::Shard;

/// The state of the cluster at the time of a recovery.
#[derive(Clone, Copy, Debug)]
pub struct Recovery {
    pub wall: Timestamp,
    pub feature_level: u32,
    pub shard_count: u16,
    /// The number of the last restore that finished or was cancelled, or 0 if there was none.
    pub last_restore: u32,
    /// Whether that restore was cancelled, and therefore changed no rows.
    pub is_restore_cancelled: bool,
}

impl Shard {
    /// Returns `true` if the shard has applied entries but has missed the end of a restore, so that
    /// its rows no longer match the metadata.
    pub fn has_missed_restore(&self, recovery: Recovery) -> bool {
        let cancelled = u32::from(recovery.is_restore_cancelled);
        let required = recovery.last_restore.saturating_sub(cancelled);
        let number = self.row.progress().number;
        let is_behind = number < required || (number == required && self.row.is_being_restored());
        is_behind && self.row.clock_ms > 0
    }

    /// Applies the recovery directly, without a log entry. The replica must not be running, and all
    /// other replicas must be rebuilt from it.
    pub fn recover<V: View>(
        &mut self,
        txn: &mut Overlay<'_, V>,
        recovery: Recovery,
    ) -> Result<(), StoreError> {
        self.partitions.begin_entry();
        self.raise_feature_level(recovery.feature_level)?;
        if self.row.clock_ms == 0 {
            self.row.clock_ms = recovery.wall.0;
        }
        let own_wall_ms = self
            .row
            .clock_ms
            .saturating_add_signed(self.row.wall_ahead_ms);
        let floors = floors_after(self.row.clone(), recovery.wall.0.max(own_wall_ms));
        let mut progress = self.row.progress();
        let is_still_closed =
            progress.number == recovery.last_restore && progress.stage() == RestoreStage::Closed;
        if progress.number < recovery.last_restore || is_still_closed {
            progress = RestoreProgress {
                number: recovery.last_restore,
                stage: RestoreStage::Cancelled.into(),
                chunks: 0,
            };
        }
        self.row.next_delivery_number = floors.seq_floor;
        // The shard's own inbox is from the same moment as its outbox.
        for target in (0..recovery.shard_count).map(ShardId) {
            if target != self.id && !self.is_incomplete() {
                self.outbox.renumber(target, floors.seq_floor);
            }
        }
        self.row.restore = Some(RestoreRow {
            progress: Some(progress),
            seq_floor: floors.seq_floor,
            foreign_deliveries: floors.foreign_deliveries,
            is_recovered: true,
            ..self.row.restore.take().unwrap_or_default()
        });
        self.sessions.clear(txn);
        self.finish_entry(txn, Vec::new()).map(drop)
    }
}
