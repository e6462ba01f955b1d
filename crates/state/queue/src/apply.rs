//! Applies log entries to a shard, executing each command exactly once.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, Entry, Outcome, RejectionReason, SessionBatch};
use squorum_store::{Key, Overlay, StoreError, Txn, View, chain_digest};
use squorum_types::{Feature, PartitionId, QueueId, Timestamp, log_clock_after};

use crate::commands::{self, rejected};
use crate::discards::Discards;
use crate::partition::PartitionStatus;
use crate::restore_state::RestoreState;
use crate::rows;
use crate::session::CommandStatus;
use crate::shard::{CommandResult, Shard};
use crate::step::EntryTime;
use crate::stored_message::{StoredMessage, read_in};

/// The result of applying a log entry to a shard.
#[derive(Debug, Default)]
pub struct ShardApplyResult {
    /// The outcome of each command, in the order in which the commands appear in the entry.
    pub outcomes: Vec<CommandOutcome>,
    /// The status of each partition that the entry accessed, or `None` for a partition that was
    /// dropped.
    pub statuses: Vec<(PartitionId, Option<PartitionStatus>)>,
    /// Whether any rows are still waiting to be garbage collected. As long as this is `true`, the
    /// leader keeps proposing `Tick` commands, which delete those rows.
    pub background_work: bool,
    /// Number of transfers in the outbox. The leader's outbox relay delivers them to their target
    /// shards.
    pub pending_transfers: u64,
    pub discards: Discards,
    /// The queues in which messages reached their retention period, with the number of messages.
    pub expired: Vec<(QueueId, u64)>,
    /// The keys of the stubs that the entry stored in a queue or returned to a consumer. They differ
    /// between replicas.
    pub stubs: Vec<Key>,
    /// Whether a restore has removed or replaced all partitions. If so, every status that earlier
    /// entries reported is out of date.
    pub is_replaced: bool,
}

#[derive(Debug)]
pub struct CommandOutcome {
    pub session: u64,
    pub number: u64,
    pub outcome: Outcome,
    /// The messages to include in the response, if the caller asked for message bodies.
    ///
    /// For a receive, these are the delivered messages that still exist. A move command returns a
    /// message only if none of the command's routes matched it, and does not return that message
    /// again when the command is retried.
    pub messages: Vec<StoredMessage>,
    /// Whether `messages` was left empty because earlier commands in the batch had already filled
    /// the response. The gateway can fetch the missing messages by retrying the command.
    pub messages_omitted: bool,
    /// The size of the messages that the command moved or published. Always 0 for a retried command.
    pub moved_bytes: usize,
}

impl Shard {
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
        (self.moved_bytes, self.is_replaced) = (0, false);
        let is_paced = Feature::PacedMoves.is_enabled_at(self.feature_level());
        let move_bytes_max = entry.move_bytes_max.filter(|_| is_paced);
        self.move_space_bytes = move_bytes_max.map_or(usize::MAX, |bytes| bytes as usize);
        self.advance_clock(entry);
        let mut outcomes = Vec::new();
        for batch in &entry.batches {
            self.apply_batch(txn, batch, wants_bodies, &mut outcomes)?;
        }
        self.finish_entry(txn, outcomes)
    }

    /// Writes the changes that have so far only been made in memory.
    pub(crate) fn finish_entry<V: View>(
        &mut self,
        txn: &mut Overlay<'_, V>,
        outcomes: Vec<CommandOutcome>,
    ) -> Result<ShardApplyResult, StoreError> {
        self.sessions.save(txn, self.clock(), &self.limits)?;
        let now = EntryTime::from_row(&self.row);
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
            pending_transfers: self.pending_transfers(),
            discards: std::mem::take(&mut self.discards),
            expired: std::mem::take(&mut self.expired),
            stubs: std::mem::take(&mut self.stubs),
            is_replaced: self.is_replaced,
        })
    }

    fn advance_clock(&mut self, entry: &Entry) {
        // A leader can assign a timestamp before it has applied a restore. That timestamp is ahead
        // of the restored clock by the age of the backup.
        if entry.clock_restore != self.row.clock_restore() {
            return;
        }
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
        let (now, clocks) = (self.clock(), EntryTime::from_row(&self.row));
        if opens_session(batch) {
            let level = self.feature_level();
            self.sessions
                .open(txn, batch.session, now, &self.limits, level);
        }
        self.sessions.record_batch(txn, batch, now);
        let mut response_bytes = 0;
        for command in &batch.commands {
            let has_capacity = response_bytes < self.limits.response_bytes;
            let include_bodies = wants_bodies && has_capacity;
            let moved_bytes = self.moved_bytes;
            let CommandResult { outcome, messages } =
                self.run_once(txn, batch.session, command, include_bodies)?;
            let sizes = messages.iter().map(|message| message.envelope.len());
            response_bytes += sizes.sum::<usize>();
            let messages = messages
                .into_iter()
                .map(|message| message.with_wall_clock(clocks));
            outcomes.push(CommandOutcome {
                session: batch.session,
                number: command.number,
                messages_omitted: wants_bodies && !has_capacity && returns_messages(&outcome),
                moved_bytes: self.moved_bytes - moved_bytes,
                outcome,
                messages: messages.collect(),
            });
        }
        Ok(())
    }

    /// Executes a command, or returns its stored outcome if it has already been executed.
    fn run_once<T: Txn>(
        &mut self,
        txn: &mut T,
        session_id: u64,
        command: &Command,
        wants_bodies: bool,
    ) -> Result<CommandResult, StoreError> {
        let session = self.sessions.get(session_id);
        let Some(session) = session.filter(|_| command.number > 0) else {
            return Ok(rejected(RejectionReason::Session).into());
        };
        match session.command_status(txn, self.keys, command.number)? {
            CommandStatus::Acknowledged => return Ok(rejected(RejectionReason::Session).into()),
            CommandStatus::Outcome(outcome) => {
                return self.replay_outcome(txn, outcome, wants_bodies);
            }
            CommandStatus::New => {}
        }
        let exempt = matches!(
            command.operation,
            Some(Operation::OpenSession(_) | Operation::Tick(_) | Operation::Release(_))
        );
        if session.window_len() >= self.limits.session_window && !exempt {
            return Ok(rejected(RejectionReason::WindowFull).into());
        }
        let result = commands::run(self, txn, session_id, command, wants_bodies)?;
        self.session(session_id)?
            .remember(command.number, result.outcome.clone());
        Ok(result)
    }

    fn replay_outcome<V: View>(
        &self,
        view: &V,
        outcome: Outcome,
        wants_bodies: bool,
    ) -> Result<CommandResult, StoreError> {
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
        Ok(CommandResult { outcome, messages })
    }
}

fn opens_session(batch: &SessionBatch) -> bool {
    let first = batch.commands.first();
    let operation = first.and_then(|command| command.operation.as_ref());
    matches!(operation, Some(Operation::OpenSession(_))) && batch.session != 0
}

fn returns_messages(outcome: &Outcome) -> bool {
    matches!(&outcome.kind, Some(Kind::Received(received)) if !received.messages.is_empty())
}
