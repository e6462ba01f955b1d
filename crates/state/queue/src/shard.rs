//! The in-memory state of a shard.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, Entry, Outcome, RejectionReason, SessionBatch, ShardRow};
use squorum_store::{Overlay, StoreError, Txn, View, chain_digest};
use squorum_types::{FEATURE_LEVEL, Feature, PartitionId, ShardId, Timestamp, log_clock_after};

use crate::commands::{self, Ran, rejected};
use crate::garbage::Garbage;
use crate::keys::ShardKeys;
use crate::outbox::Outbox;
use crate::partition::{Partition, PartitionStatus};
use crate::partitions::Partitions;
use crate::queues::{LiveQueue, Queues};
use crate::rows::{self, corrupt};
use crate::session::{Known, Session};
use crate::sessions::Sessions;
use crate::step::{Now, Step};
use crate::stored_message::{StoredMessage, read_in};
use crate::{Discards, Limits};

const FORMAT: u32 = 1;

/// The result of applying a log entry to a shard.
#[derive(Debug, Default)]
pub struct ShardApplyResult {
    /// The outcome of each command, in the order in which the commands appear in the entry.
    pub outcomes: Vec<CommandOutcome>,
    /// The status of each partition that the entry accessed, or `None` for a partition that was
    /// dropped.
    pub statuses: Vec<(PartitionId, Option<PartitionStatus>)>,
    /// Whether any rows are awaiting garbage collection. The leader proposes ticks until this is
    /// `false`.
    pub background_work: bool,
    /// Number of transfers in the outbox. The leader's outbox relay delivers them to their target
    /// shards.
    pub transfers_waiting: u64,
    pub discards: Discards,
}

#[derive(Debug)]
pub struct CommandOutcome {
    pub session: u64,
    pub number: u64,
    pub outcome: Outcome,
    /// The messages to include in the response, if bodies were requested.
    ///
    /// For a receive, these are the delivered messages that still exist. For a move task, this is
    /// the message that has no route. A retried move command does not return that message again.
    pub messages: Vec<StoredMessage>,
    /// Whether the messages were omitted because earlier commands in the batch reached the response
    /// size limit. The gateway can fetch them by retrying the command.
    pub left_out: bool,
    /// Whether the command moved messages to other shards. Always `false` for a retried command.
    pub moved: bool,
}

/// The state machine of one shard. All state is persisted in the store, and this struct only caches
/// it.
#[derive(Debug)]
pub struct Shard {
    pub(crate) id: ShardId,
    pub(crate) keys: ShardKeys,
    pub(crate) limits: Limits,
    row: ShardRow,
    sessions: Sessions,
    pub(crate) queues: Queues,
    pub(crate) partitions: Partitions,
    pub(crate) garbage: Garbage,
    pub(crate) outbox: Outbox,
    /// Total size of the message bodies that the current entry has moved out of partitions or
    /// copied for publications.
    pub(crate) moved_bytes: usize,
    /// Counts of the messages discarded by the current entry.
    pub(crate) discards: Discards,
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
        Ok(Shard {
            id,
            keys,
            limits,
            row,
            sessions: Sessions::load(view, keys)?,
            queues: Queues::default(),
            partitions: Partitions::new(keys),
            garbage: Garbage::open(view, keys)?,
            outbox: Outbox::open(view, keys)?,
            moved_bytes: 0,
            discards: Discards::default(),
        })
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

    /// Returns `true` if a purge or drop has left rows to garbage collect.
    pub fn has_background_work(&self) -> bool {
        !self.garbage.is_empty()
    }

    /// Returns the number of transfers in the outbox.
    pub fn transfers_waiting(&self) -> u64 {
        self.outbox.len()
    }

    /// Returns, for each shard that has ever been a transfer target, the number below which all
    /// transfers are complete.
    pub fn transfers_settled(&self) -> impl Iterator<Item = (ShardId, u64)> {
        self.outbox.first_numbers()
    }

    /// Applies a log entry.
    ///
    /// If `wants_bodies` is `true`, the outcomes include the delivered messages. The flag has no
    /// other effect. If this method returns an error, the shard must not be used again.
    pub fn apply<V: View>(
        &mut self,
        txn: &mut Overlay<'_, V>,
        entry: &Entry,
        wants_bodies: bool,
    ) -> Result<ShardApplyResult, StoreError> {
        txn.take_entry_digest();
        self.partitions.begin_entry();
        self.moved_bytes = 0;
        self.advance_clock(entry);
        let mut outcomes = Vec::new();
        for batch in &entry.batches {
            self.apply_batch(txn, batch, wants_bodies, &mut outcomes)?;
        }
        self.sessions.save(txn, self.clock(), &self.limits);
        let now = Now::of(&self.row);
        let statuses = self
            .partitions
            .save(txn, &mut self.queues, now, &self.limits)?;
        self.outbox.save(txn);
        self.row.digest = chain_digest(self.row.digest, txn.take_entry_digest());
        rows::put(txn, self.keys.shard(), &self.row);
        self.partitions.evict(&self.limits);
        Ok(ShardApplyResult {
            outcomes,
            statuses,
            background_work: self.has_background_work(),
            transfers_waiting: self.transfers_waiting(),
            discards: std::mem::take(&mut self.discards),
        })
    }

    fn advance_clock(&mut self, entry: &Entry) {
        let stamp = Timestamp(entry.now_ms);
        self.row.clock_ms = log_clock_after(self.clock(), stamp, entry.first_stamp).0;
        if Feature::MonotonicLogClock.is_enabled_at(self.feature_level()) {
            self.row.wall_ahead_ms = entry.wall_ahead_ms;
        }
    }

    fn apply_batch<T: Txn>(
        &mut self,
        txn: &mut T,
        batch: &SessionBatch,
        wants_bodies: bool,
        outcomes: &mut Vec<CommandOutcome>,
    ) -> Result<(), StoreError> {
        let (now, clocks) = (self.clock(), Now::of(&self.row));
        if opens_session(batch) {
            self.sessions.open(txn, batch.session, now, &self.limits);
        }
        self.sessions.hear(txn, batch, now);
        let mut answer_bytes = 0;
        for command in &batch.commands {
            let has_room = answer_bytes < self.limits.answer_bytes;
            let wants_bodies_here = wants_bodies && has_room;
            let moved_bytes = self.moved_bytes;
            let Ran { outcome, messages } =
                self.once(txn, batch.session, command, wants_bodies_here)?;
            let sizes = messages.iter().map(|message| message.envelope.len());
            answer_bytes += sizes.sum::<usize>();
            let messages = messages.into_iter().map(|message| message.shown(clocks));
            outcomes.push(CommandOutcome {
                session: batch.session,
                number: command.number,
                left_out: wants_bodies && !has_room && gives_messages(&outcome),
                moved: self.moved_bytes > moved_bytes,
                outcome,
                messages: messages.collect(),
            });
        }
        Ok(())
    }

    /// Executes a command, or returns its stored outcome if it has already been executed.
    fn once<T: Txn>(
        &mut self,
        txn: &mut T,
        session_id: u64,
        command: &Command,
        wants_bodies: bool,
    ) -> Result<Ran, StoreError> {
        let session = self.sessions.get(session_id);
        let Some(session) = session.filter(|_| command.number > 0) else {
            return Ok(rejected(RejectionReason::Session).into());
        };
        match session.known(txn, self.keys, command.number)? {
            Known::Acknowledged => return Ok(rejected(RejectionReason::Session).into()),
            Known::Outcome(outcome) => return self.answer_again(txn, outcome, wants_bodies),
            Known::New => {}
        }
        let exempt = matches!(
            command.operation,
            Some(Operation::OpenSession(_) | Operation::Tick(_) | Operation::Release(_))
        );
        if session.window_len() >= self.limits.session_window && !exempt {
            return Ok(rejected(RejectionReason::WindowFull).into());
        }
        let ran = commands::run(self, txn, session_id, command, wants_bodies)?;
        self.session(session_id)?
            .remember(command.number, ran.outcome.clone());
        Ok(ran)
    }

    fn answer_again<V: View>(
        &self,
        view: &V,
        outcome: Outcome,
        wants_bodies: bool,
    ) -> Result<Ran, StoreError> {
        let mut messages = Vec::new();
        if let Some(Kind::Received(received)) = &outcome.kind
            && let Some(Ok(partition)) = received.partition.as_ref().map(PartitionId::try_from)
            && wants_bodies
            && let Some(generation) = self.partitions.generation(view, partition)?
        {
            let keys = self.keys.generation(partition, generation);
            for delivered in &received.messages {
                messages.extend(read_in(view, keys, delivered.lane, delivered.seq)?);
            }
        }
        Ok(Ran { outcome, messages })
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
    ) -> Result<Ran, StoreError> {
        let (now, feature_level) = (self.clock(), self.feature_level());
        let partition = self.partitions.touch(txn, id, &self.limits)?;
        let mut step = Step {
            txn,
            now,
            wall_ahead_ms: self.row.wall_ahead_ms,
            has_scheduled_messages: Feature::ScheduledMessages.is_enabled_at(feature_level),
            feature_level,
            settings: queue.settings(),
            dead_letters: queue.dead_letters(),
            limits: &self.limits,
            next_delivery_number: &mut self.row.next_delivery_number,
            outbox: &mut self.outbox,
            moved_bytes: &mut self.moved_bytes,
            discards: &mut self.discards,
            may_be_expired: false,
            wants_bodies,
            messages: Vec::new(),
        };
        let outcome = operation(partition, &mut step)?;
        Ok(Ran {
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

fn opens_session(batch: &SessionBatch) -> bool {
    let first = batch.commands.first();
    let operation = first.and_then(|command| command.operation.as_ref());
    matches!(operation, Some(Operation::OpenSession(_))) && batch.session != 0
}

fn gives_messages(outcome: &Outcome) -> bool {
    matches!(&outcome.kind, Some(Kind::Received(received)) if !received.messages.is_empty())
}
