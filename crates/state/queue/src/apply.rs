//! Applies log entries to a shard, executing each command exactly once.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, Entry, Outcome, RejectionReason, SessionBatch};
use squorum_store::{Overlay, StoreError, Txn, View, chain_digest};
use squorum_types::{Feature, PartitionId, Timestamp, log_clock_after};

use crate::commands::{self, rejected};
use crate::discards::Discards;
use crate::partition::PartitionStatus;
use crate::rows;
use crate::session::Known;
use crate::shard::{Ran, Shard};
use crate::step::Now;
use crate::stored_message::{StoredMessage, read_in};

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
}

fn opens_session(batch: &SessionBatch) -> bool {
    let first = batch.commands.first();
    let operation = first.and_then(|command| command.operation.as_ref());
    matches!(operation, Some(Operation::OpenSession(_))) && batch.session != 0
}

fn gives_messages(outcome: &Outcome) -> bool {
    matches!(&outcome.kind, Some(Kind::Received(received)) if !received.messages.is_empty())
}
