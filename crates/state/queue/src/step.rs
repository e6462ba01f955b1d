use squorum_proto::decode_controls;
use squorum_proto::queue::{DeadLetters, QueueSettings, RestoreRow, ShardRow};
use squorum_store::Key;
use squorum_types::Timestamp;
use squorum_types::controls::Controls;

use crate::outbox::Outbox;
use crate::sessions::Sessions;
use crate::{Discards, Limits, StoredMessage};

/// The time at which an entry is applied.
///
/// Durations are measured with the log clock, and stored rows use log clock timestamps. Timestamps
/// sent to clients or to other shards are converted to wall-clock time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct EntryTime {
    /// The current time on the log clock.
    pub(crate) at: Timestamp,
    /// The offset of the wall clock from the log clock. Always 0 at feature level 1.
    pub(crate) wall_ahead_ms: i64,
}

impl EntryTime {
    pub(crate) fn from_row(shard: &ShardRow) -> EntryTime {
        EntryTime {
            at: Timestamp(shard.clock_ms),
            wall_ahead_ms: shard.wall_ahead_ms,
        }
    }

    /// Converts a log clock timestamp to wall-clock time, using the current offset.
    pub(crate) fn to_wall_clock(self, at: Timestamp) -> Timestamp {
        Timestamp(at.0.saturating_add_signed(self.wall_ahead_ms))
    }

    /// Converts a wall-clock time to a log clock timestamp, using the current offset.
    pub(crate) fn to_log_clock(self, wall: Timestamp) -> Timestamp {
        Timestamp(
            wall.0
                .saturating_add_signed(self.wall_ahead_ms.saturating_neg()),
        )
    }

    pub(crate) fn is_paused(self, controls: &Controls) -> bool {
        controls.is_paused_at(self.to_wall_clock(self.at))
    }
}

/// Returns the controls in settings that a `Configure` command has validated.
pub(crate) fn controls_of(settings: &QueueSettings) -> Controls {
    decode_controls(settings.controls.as_ref()).unwrap_or_default()
}

/// The context in which a command runs on a partition.
#[derive(Debug)]
pub(crate) struct Step<'a, T> {
    pub(crate) txn: &'a mut T,
    /// The current time on the log clock.
    pub(crate) now: Timestamp,
    /// The offset of the wall clock from the log clock.
    pub(crate) wall_ahead_ms: i64,
    /// Whether the feature level allows messages to be scheduled by wall-clock time.
    pub(crate) has_scheduled_messages: bool,
    pub(crate) feature_level: u32,
    pub(crate) settings: &'a QueueSettings,
    /// The queue's dead-letter settings, if dead-lettering is enabled.
    pub(crate) dead_letters: Option<&'a DeadLetters>,
    pub(crate) limits: &'a Limits,
    pub(crate) sessions: &'a Sessions,
    /// The shard's restore state, or `None` if it has never been restored from a backup.
    pub(crate) restore: Option<&'a RestoreRow>,
    /// The next delivery number to allocate on this shard.
    pub(crate) next_delivery_number: &'a mut u64,
    pub(crate) outbox: &'a mut Outbox,
    /// Number of bytes of message bodies that the current entry has moved or published so far.
    pub(crate) moved_bytes: &'a mut usize,
    /// Number of bytes of messages that the disks allow the current entry to add to the outbox yet.
    pub(crate) move_space_bytes: &'a mut usize,
    pub(crate) discards: &'a mut Discards,
    /// See [`ShardApplyResult::stubs`](crate::ShardApplyResult::stubs).
    pub(crate) stubs: &'a mut Vec<Key>,
    /// Whether the partition may still contain messages past their retention period. If so, we
    /// check each message before delivering it, and remove it if it has expired.
    pub(crate) may_be_expired: bool,
    /// Whether to collect the delivered messages in `messages`. This flag must not affect any
    /// write.
    pub(crate) wants_bodies: bool,
    pub(crate) messages: Vec<StoredMessage>,
}

impl<T> Step<'_, T> {
    pub(crate) fn controls(&self) -> Controls {
        controls_of(self.settings)
    }

    pub(crate) fn time(&self) -> EntryTime {
        EntryTime {
            at: self.now,
            wall_ahead_ms: self.wall_ahead_ms,
        }
    }

    /// Converts a log clock timestamp to the wall-clock time reported to clients and other shards.
    /// The value 0 means "unset" and is returned unchanged.
    pub(crate) fn to_wall_ms(&self, at_ms: u64) -> u64 {
        match at_ms {
            0 => 0,
            _ => self.time().to_wall_clock(Timestamp(at_ms)).0,
        }
    }

    /// Converts a wall-clock time received from another shard to a log clock timestamp. The value 0
    /// means "unset" and is returned unchanged.
    pub(crate) fn to_log_ms(&self, wall_ms: u64) -> u64 {
        match wall_ms {
            0 => 0,
            _ => self.time().to_log_clock(Timestamp(wall_ms)).0,
        }
    }

    /// Returns `true` if the current entry is allowed to move more messages to other queues. There
    /// is a limit because moving a message means writing its body again.
    pub(crate) fn has_move_budget(&self) -> bool {
        *self.moved_bytes < self.limits.moved_bytes_max && self.has_move_space()
    }

    /// Returns `true` if the disks have space for another message in the outbox.
    pub(crate) fn has_move_space(&self) -> bool {
        *self.move_space_bytes > 0
    }

    /// Returns the lowest sequence number that a new message can have.
    pub(crate) fn seq_floor(&self) -> u64 {
        self.restore.map_or(0, |restore| restore.seq_floor)
    }

    /// Returns `true` if a delivery number was issued by the cluster that this one was restored
    /// from, after the backup had been taken.
    pub(crate) fn is_foreign(&self, delivery_number: u64) -> bool {
        let mut ranges = self.restore.iter().flat_map(|it| &it.foreign_deliveries);
        ranges.any(|range| (range.first..=range.last).contains(&delivery_number))
    }

    /// Returns `true` if the retention period of a message sent at `sent_at` has expired.
    pub(crate) fn is_expired(&self, sent_at: Timestamp) -> bool {
        sent_at.plus_ms(self.settings.retention_ms) <= self.now
    }
}
