use squorum_proto::queue::{DeadLetters, QueueSettings, ShardRow};
use squorum_types::Timestamp;

use crate::outbox::Outbox;
use crate::{Discards, Limits, StoredMessage};

/// What time it is for an entry. The shard's clock counts durations, and all rows have its times; messages
/// tell users, and other shards, the wall clock's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Now {
    /// By the shard's clock.
    pub(crate) at: Timestamp,
    /// How far the wall clock is ahead of it. 0 at feature level 1.
    pub(crate) wall_ahead_ms: i64,
}

impl Now {
    pub(crate) fn of(shard: &ShardRow) -> Now {
        Now {
            at: Timestamp(shard.clock_ms),
            wall_ahead_ms: shard.wall_ahead_ms,
        }
    }

    /// What the wall clock shows, by what it is ahead now, at a time of the shard's clock.
    pub(crate) fn shown(self, at: Timestamp) -> Timestamp {
        Timestamp(at.0.saturating_add_signed(self.wall_ahead_ms))
    }

    /// The shard's time at which the wall clock shows this one.
    pub(crate) fn counted(self, wall: Timestamp) -> Timestamp {
        Timestamp(
            wall.0
                .saturating_add_signed(self.wall_ahead_ms.saturating_neg()),
        )
    }
}

/// What one command works with.
#[derive(Debug)]
pub(crate) struct Step<'a, T> {
    pub(crate) txn: &'a mut T,
    /// The shard's clock.
    pub(crate) now: Timestamp,
    /// How far the wall clock is ahead of it.
    pub(crate) wall_ahead_ms: i64,
    /// Messages may wait for a moment of the wall clock.
    pub(crate) has_scheduled_messages: bool,
    pub(crate) feature_level: u32,
    pub(crate) settings: &'a QueueSettings,
    /// Where messages go that were received too often, if anywhere.
    pub(crate) dead_letters: Option<&'a DeadLetters>,
    pub(crate) limits: &'a Limits,
    /// The shard's next delivery number.
    pub(crate) next_delivery_number: &'a mut u64,
    pub(crate) outbox: &'a mut Outbox,
    /// Bytes of bodies that left partitions in this entry.
    pub(crate) moved_bytes: &'a mut usize,
    pub(crate) discards: &'a mut Discards,
    /// The partition's head is behind: messages beyond their retention may be among those to choose
    /// from, and go when they are come upon.
    pub(crate) may_be_expired: bool,
    /// Whether bodies are wanted, and those read. No write depends on it.
    pub(crate) wants_bodies: bool,
    pub(crate) messages: Vec<StoredMessage>,
}

impl<T> Step<'_, T> {
    pub(crate) fn time(&self) -> Now {
        Now {
            at: self.now,
            wall_ahead_ms: self.wall_ahead_ms,
        }
    }

    /// What users and other shards are told of a time of the shard's clock. 0: there is none.
    pub(crate) fn shown_ms(&self, at_ms: u64) -> u64 {
        match at_ms {
            0 => 0,
            _ => self.time().shown(Timestamp(at_ms)).0,
        }
    }

    /// The shard's time for one that another shard told. 0: there is none.
    pub(crate) fn counted_ms(&self, shown_ms: u64) -> u64 {
        match shown_ms {
            0 => 0,
            _ => self.time().counted(Timestamp(shown_ms)).0,
        }
    }

    /// Whether bodies may still leave partitions in this entry: each is written once more.
    pub(crate) fn has_room_to_move(&self) -> bool {
        *self.moved_bytes < self.limits.moved_bytes_max
    }

    /// Whether the retention of a message sent then is over.
    pub(crate) fn is_expired(&self, sent_at: Timestamp) -> bool {
        sent_at.plus_ms(self.settings.retention_ms) <= self.now
    }
}
