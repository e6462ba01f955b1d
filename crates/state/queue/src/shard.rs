//! The in-memory state of a shard.

use std::collections::BTreeMap;

use squorum_proto::queue::{Outcome, ShardRow};
use squorum_store::{Key, StoreError, Txn, View};
use squorum_types::{FEATURE_LEVEL, Feature, PartitionId, QueueId, ShardId, Timestamp};

use crate::garbage::Garbage;
use crate::keys::ShardKeys;
use crate::outbox::Outbox;
use crate::partition::Partition;
use crate::partitions::Partitions;
use crate::queues::{LiveQueue, Queues};
use crate::restore_state::RestoreState;
use crate::rows::{self, corrupt};
use crate::session::Session;
use crate::sessions::Sessions;
use crate::step::Step;
use crate::stored_message::StoredMessage;
use crate::{Discards, Limits};

const FORMAT: u32 = 1;

/// The outcome of a command, together with the messages to include in the response.
#[derive(Debug)]
pub(crate) struct CommandResult {
    pub(crate) outcome: Outcome,
    pub(crate) messages: Vec<StoredMessage>,
}

impl From<Outcome> for CommandResult {
    fn from(outcome: Outcome) -> CommandResult {
        CommandResult {
            outcome,
            messages: Vec::new(),
        }
    }
}

/// The state machine of one shard. All state is persisted in the store, and this struct only caches
/// it.
#[derive(Debug)]
pub struct Shard {
    pub(crate) id: ShardId,
    pub(crate) keys: ShardKeys,
    pub(crate) limits: Limits,
    pub(crate) row: ShardRow,
    pub(crate) sessions: Sessions,
    pub(crate) queues: Queues,
    pub(crate) partitions: Partitions,
    pub(crate) garbage: Garbage,
    pub(crate) outbox: Outbox,
    /// Total size of the message bodies that the current entry has written so far, in bytes. Only
    /// moved messages and copies of published messages are counted.
    pub(crate) moved_bytes: usize,
    /// Number of bytes of messages that the disks allow the current entry to add to the outbox yet.
    pub(crate) move_space_bytes: usize,
    /// Counts of the messages discarded by the current entry.
    pub(crate) discards: Discards,
    /// The queues that the expired messages in `discards` belonged to.
    pub(crate) expired: Vec<(QueueId, u64)>,
    pub(crate) stubs: Vec<Key>,
    /// Whether the current entry has removed or replaced all partitions as part of a restore.
    pub(crate) is_replaced: bool,
}

impl Shard {
    /// Loads the shard's state from `view`. Returns an empty shard if no state is stored.
    pub fn open<V: View>(view: &V, id: ShardId, limits: Limits) -> Result<Shard, StoreError> {
        let keys = ShardKeys::new(id);
        let new = ShardRow {
            format: FORMAT,
            next_delivery_number: 1,
            ..ShardRow::default()
        };
        let row: ShardRow = rows::get(view, &keys.shard())?.unwrap_or(new);
        if row.format != FORMAT {
            return Err(corrupt(&format!(
                "unsupported shard format version {}",
                row.format
            )));
        }
        check_level(row.feature_level)?;
        let mut shard = Shard {
            id,
            keys,
            limits,
            row,
            sessions: Sessions::load(view, keys)?,
            queues: Queues::default(),
            partitions: Partitions::new(keys),
            garbage: Garbage::default(),
            outbox: Outbox::empty(keys),
            moved_bytes: 0,
            move_space_bytes: usize::MAX,
            discards: Discards::default(),
            expired: Vec::new(),
            stubs: Vec::new(),
            is_replaced: false,
        };
        if !shard.is_incomplete() {
            shard.reload_rows(view)?;
        }
        Ok(shard)
    }

    /// Discards everything that is cached about queues, partitions and transfers.
    pub(crate) fn forget_rows(&mut self) {
        self.queues = Queues::default();
        self.partitions = Partitions::new(self.keys);
        self.garbage = Garbage::default();
        self.outbox = Outbox::empty(self.keys);
        self.is_replaced = true;
    }

    /// Replaces the cached queues, partitions and transfers with those in `view`.
    pub(crate) fn reload_rows<V: View>(&mut self, view: &V) -> Result<(), StoreError> {
        self.forget_rows();
        self.garbage = Garbage::open(view, self.keys)?;
        self.outbox = Outbox::open(view, self.keys)?;
        Ok(())
    }

    /// Returns `true` if a restore has started to delete the shard's rows and has not finished. The
    /// stored queues and partitions are incomplete during that time.
    pub fn is_incomplete(&self) -> bool {
        self.row.is_incomplete()
    }

    /// Returns the number of the last restore that replaced the log clock, or 0 if there was none.
    pub fn clock_restore(&self) -> u32 {
        self.row.clock_restore()
    }

    /// Returns the shard's log clock, which advances only when an entry is applied.
    pub fn clock(&self) -> Timestamp {
        Timestamp(self.row.clock_ms)
    }

    /// Returns the offset of the cluster's wall clock from the log clock, as of the last entry.
    pub fn wall_ahead_ms(&self) -> i64 {
        self.row.wall_ahead_ms
    }

    /// Returns a digest of all writes so far. Replicas that have applied the same entries have the
    /// same digest.
    pub fn digest(&self) -> u64 {
        self.row.digest
    }

    /// Returns the highest feature level that is enabled on this shard. See `FeatureLevel` in
    /// `squorum-meta`.
    ///
    /// The level is raised by a command, and the new level applies to every command that follows.
    pub fn feature_level(&self) -> u32 {
        self.row.feature_level.max(1)
    }

    /// Raises the feature level, ignoring any attempt to lower it. Fails if this binary does not
    /// support `level`.
    pub(crate) fn raise_feature_level(&mut self, level: u32) -> Result<(), StoreError> {
        check_level(level)?;
        if level > self.feature_level() {
            self.row.feature_level = level;
        }
        Ok(())
    }

    /// Returns `true` if a purged or dropped queue still has rows that need to be garbage
    /// collected.
    pub fn has_background_work(&self) -> bool {
        !self.garbage.is_empty()
    }

    /// Returns the number of transfers in the outbox.
    pub fn pending_transfers(&self) -> u64 {
        self.outbox.len()
    }

    /// Returns the space in bytes that the published messages in the outbox will take on each of
    /// their target shards.
    pub fn pending_copies(&self) -> &BTreeMap<ShardId, u64> {
        self.outbox.pending_copies()
    }

    /// Returns the first unacknowledged transfer number for each shard that this shard has ever
    /// sent transfers to. All transfers with lower numbers are complete.
    pub fn transfers_settled(&self) -> impl Iterator<Item = (ShardId, u64)> {
        self.outbox.first_numbers()
    }

    pub(crate) fn session(&mut self, id: u64) -> Result<&mut Session, StoreError> {
        self.sessions
            .get_mut(id)
            .ok_or_else(|| corrupt("missing session"))
    }

    /// Runs `operation` on a partition, creating the partition if it does not exist.
    pub(crate) fn in_partition<T: Txn>(
        &mut self,
        txn: &mut T,
        id: PartitionId,
        queue: &LiveQueue,
        wants_bodies: bool,
        operation: impl FnOnce(&mut Partition, &mut Step<'_, T>) -> Result<Outcome, StoreError>,
    ) -> Result<CommandResult, StoreError> {
        let (now, feature_level) = (self.clock(), self.feature_level());
        let partition = self.partitions.touch(txn, id, &self.limits)?;
        let expired_before = self.discards.retention;
        let mut step = Step {
            txn,
            now,
            wall_ahead_ms: self.row.wall_ahead_ms,
            has_scheduled_messages: Feature::ScheduledMessages.is_enabled_at(feature_level),
            feature_level,
            settings: queue.settings(),
            dead_letters: queue.dead_letters(),
            limits: &self.limits,
            sessions: &self.sessions,
            restore: self.row.restore.as_ref(),
            next_delivery_number: &mut self.row.next_delivery_number,
            outbox: &mut self.outbox,
            moved_bytes: &mut self.moved_bytes,
            move_space_bytes: &mut self.move_space_bytes,
            discards: &mut self.discards,
            stubs: &mut self.stubs,
            may_be_expired: false,
            wants_bodies,
            messages: Vec::new(),
        };
        let outcome = operation(partition, &mut step)?;
        let expired = step.discards.retention - expired_before;
        if expired > 0 {
            self.expired.push((id.queue, expired));
        }
        Ok(CommandResult {
            outcome,
            messages: step.messages,
        })
    }
}

fn check_level(level: u32) -> Result<(), StoreError> {
    if level > FEATURE_LEVEL {
        return Err(corrupt(&format!(
            "shard needs feature level {level}, but this version of Squorum only supports \
             levels up to {FEATURE_LEVEL}"
        )));
    }
    Ok(())
}
