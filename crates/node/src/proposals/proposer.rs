//! Combines the batches from all gateways into log entries. This runs on the leader of a shard.
//!
//! If the shard is idle, an operation is proposed immediately. Batches that arrive while an entry
//! is in flight are collected into the next entry, so entries grow as the load increases.
//!
//! The cost of an entry barely depends on its size, because most of it comes from the disk syncs
//! and thread wakeups on each of the three nodes. For that reason, entries only overlap if they are
//! large, or if the [`Pacer`] finds that they mostly wait for the wire.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use prost::Message;
use squorum_cluster::LogClock;
use squorum_consensus::{Group, ProposeError};
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{Command, OpenSession, RaiseFeatureLevel};
use squorum_queue::CommandOutcome;
use squorum_types::{Entropy, PartitionId, Timestamp};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout};

use super::batch::{Batch, CommandResponse, SubmitError, SubmittedBatch};
use super::delays::Delays;
use super::entry_builder::{AdmittedBatch, EntryBuilder, is_large};
use super::move_allowance::MoveAllowance;
use super::pacer::{Pace, Pacer};
use super::pause::{InFlight, ProposalGate};
use crate::metrics::NodeMetrics;
use crate::replicas::{Arrivals, LoadMeter, Outcomes, ReadinessIndex};
use crate::requests::outcome::CommandResult;

/// Maximum number of queued batches. Senders wait when the queue is full.
const BATCHES_MAX: usize = 256;

/// If the shard has been idle for this long, its next entry may move the log clock forward by any
/// amount. The same is true of a new leader's first entry.
///
/// A shard's log clock only advances when an entry is applied, and an ordinary entry can advance it
/// by at most twice this value. Without the exception, the clock would fall behind while the shard
/// was idle. For example, a message sent after an idle hour would appear to be an hour old, and
/// timers would fire late.
const IDLE_MS: u64 = 30_000;

/// Maximum time that the leader delays the response to a publish while it waits for the message to
/// reach other shards.
///
/// The gateway's subsequent publishes are held up during this wait. This means that if one target
/// shard has no leader, publishes to other shards are delayed too.
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(100);

/// A handle for submitting batches to a shard's proposer on the leader.
#[derive(Clone, Debug)]
pub struct ProposerHandle {
    submissions: mpsc::Sender<Submission>,
    arrivals: Arrivals,
    pub gate: ProposalGate,
    pub(crate) moves: MoveAllowance,
    level: ShardLevel,
}

/// The feature level of a replica, and the level below which the shard accepts no commands.
#[derive(Clone, Debug)]
pub(crate) struct ShardLevel {
    pub(crate) current: watch::Receiver<u32>,
    pub(crate) required: u32,
}

#[derive(Debug)]
struct Submission {
    batch: Batch,
    reply: oneshot::Sender<SubmittedBatch>,
}

impl ProposerHandle {
    /// Proposes the commands in `batch`. Fails if this node is not the leader. Dropping the future
    /// does not cancel the commands.
    pub(crate) async fn submit(&self, batch: Batch) -> SubmittedBatch {
        if self.level() < self.level.required {
            return Err(SubmitError::NotLeader { leader: None });
        }
        self.submit_at_any_level(batch).await
    }

    pub fn level(&self) -> u32 {
        *self.level.current.borrow()
    }

    /// Raises the shard's feature level. The command gets a session of its own, because the gateway's
    /// session may be waiting for this level.
    pub async fn raise_level(&self, level: u32, entropy: &dyn Entropy) -> SubmittedBatch {
        let operations = [
            Operation::OpenSession(OpenSession {}),
            Operation::RaiseFeatureLevel(RaiseFeatureLevel { level }),
        ];
        let commands = (1..).zip(operations).map(|(number, operation)| Command {
            number,
            restore_number: 0,
            operation: Some(operation),
        });
        let mut session = [0; 8];
        entropy.fill(&mut session);
        let batch = Batch {
            session: u64::from_le_bytes(session),
            commands: commands.map(|it| it.encode_to_vec().into()).collect(),
            ..Batch::default()
        };
        self.submit_at_any_level(batch).await
    }

    async fn submit_at_any_level(&self, batch: Batch) -> SubmittedBatch {
        let (reply, response) = oneshot::channel();
        let submission = Submission { batch, reply };
        let sent = self.submissions.send(submission).await;
        sent.map_err(|_| SubmitError::Stopped)?;
        // If the proposer stops without responding, the outcome is unknown, because it may already
        // have proposed the batch.
        let mut responses = response.await.unwrap_or(Err(SubmitError::OutcomeUnknown))?;
        let _ = timeout(ARRIVAL_TIMEOUT, self.await_fan_out_batches(&mut responses)).await;
        Ok(responses)
    }

    /// Waits for each published message to reach its target shards, then removes the completed
    /// transfers from the response. The leader does this on behalf of the gateway, because the
    /// leader is the first node to learn that a message has arrived.
    async fn await_fan_out_batches(&self, responses: &mut [CommandResponse]) {
        for response in responses {
            if let CommandResponse::Applied(applied) = response
                && let Kind::Published(published) = &mut applied.kind
            {
                self.arrivals.wait_for(&published.transfers).await;
                published.transfers.clear();
            }
        }
    }
}

/// The task that proposes entries for one shard. It runs until it is cancelled or all of its handles
/// are dropped.
pub(crate) struct Proposer {
    group: Group<Outcomes>,
    readiness: ReadinessIndex,
    load: LoadMeter,
    log_clock: LogClock,
    delays: Delays,
    pacer: Pacer,
    metrics: Arc<NodeMetrics>,
    gate: ProposalGate,
    moves: MoveAllowance,
    submissions: mpsc::Receiver<Submission>,
    /// Large batches that did not fit in the entry being built.
    bulk: VecDeque<Submission>,
    /// The term and timestamp of this proposer's most recently applied entry.
    last: TermTime,
}

/// The Raft term and timestamp of an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct TermTime {
    term: u64,
    clock_restore: u32,
    at: Timestamp,
}

impl TermTime {
    /// Returns `true` if the log clock may jump straight to `next`, ignoring the usual limit on how
    /// far one entry can advance it.
    fn may_jump_to(self, next: TermTime) -> bool {
        (self.term, self.clock_restore) != (next.term, next.clock_restore)
            || next.at.ms_since(self.at) >= IDLE_MS
    }
}

/// An entry that has been proposed but not yet applied.
struct PendingEntry {
    admitted: Vec<AdmittedBatch>,
    at: TermTime,
    proposed_at: Instant,
    _in_flight: InFlight,
}

impl Proposer {
    pub(crate) fn new(
        group: Group<Outcomes>,
        readiness: ReadinessIndex,
        (arrivals, level): (Arrivals, ShardLevel),
        load: LoadMeter,
        log_clock: LogClock,
        delays: Delays,
        metrics: Arc<NodeMetrics>,
    ) -> (Proposer, ProposerHandle) {
        let (sender, submissions) = mpsc::channel(BATCHES_MAX);
        let (gate, moves) = (ProposalGate::default(), MoveAllowance::unlimited());
        let proposer = Proposer {
            gate: gate.clone(),
            moves: moves.clone(),
            group,
            readiness,
            load,
            log_clock,
            delays,
            pacer: Pacer::for_proposer(Instant::now()),
            metrics,
            submissions,
            bulk: VecDeque::new(),
            last: TermTime::default(),
        };
        let submissions = sender;
        (
            proposer,
            ProposerHandle {
                submissions,
                arrivals,
                gate,
                moves,
                level,
            },
        )
    }

    pub(crate) async fn run(mut self) {
        self.log_clock.wait_until_known().await;
        let mut pending = FuturesUnordered::new();
        let mut builder = EntryBuilder::default();
        let (gate, mut is_paused) = (self.gate.clone(), false);
        let mut pace = Pace::Now;
        loop {
            // Time in which commands wait although nothing is in flight counts as load.
            let lingers_since = (pending.is_empty() && !builder.is_empty()).then(Instant::now);
            tokio::select! {
                biased;
                Some((entry, result)) = pending.next() => {
                    self.record_round(&entry, &result, builder.commands());
                    self.finish(entry, result);
                }
                submission = self.submissions.recv(), if self.can_add_batch(&builder) => {
                    let Some(submission) = submission else { return };
                    self.enqueue(submission, &mut builder);
                }
                () = pace.elapsed(), if !builder.is_empty() && !is_paused => {}
                () = gate.pause_ended(), if is_paused => is_paused = false,
            }
            if let Some(since) = lingers_since {
                self.load.add_busy(since.elapsed());
            }
            while self.can_add_batch(&builder)
                && let Ok(submission) = self.submissions.try_recv()
            {
                self.enqueue(submission, &mut builder);
            }
            loop {
                let now = Instant::now();
                pace = self.pacer.pace(pending.len(), builder.commands(), now);
                if !builder.should_propose(pending.len(), pace) {
                    break;
                }
                let Some(in_flight) = gate.try_enter() else {
                    is_paused = true;
                    break;
                };
                self.pacer.record_submission(now);
                pending.push(self.propose(std::mem::take(&mut builder), in_flight));
                while builder.can_add_batch()
                    && let Some(submission) = self.bulk.pop_front()
                {
                    self.admit(submission, &mut builder);
                }
            }
        }
    }

    fn record_round(
        &mut self,
        entry: &PendingEntry,
        result: &Result<Outcomes, ProposeError>,
        waiting: usize,
    ) {
        let now = Instant::now();
        let took = now - entry.proposed_at;
        if result.is_ok() {
            let wire = self.delays.wire_to_quorum(self.group.id());
            // An early entry adds no sync if other groups keep the disk busy anyway.
            let sync = (self.group.shares_syncs()).then(|| self.group.shortest_sync());
            self.pacer
                .record_round(took, wire + sync.unwrap_or_default());
            self.load.add_busy(took.saturating_sub(wire));
        }
        let completed: usize = entry.admitted.iter().map(|it| it.responses.len()).sum();
        self.pacer.record_response(completed + waiting, took, now);
    }

    fn can_add_batch(&self, builder: &EntryBuilder) -> bool {
        builder.can_add_commands() && self.bulk.len() < BATCHES_MAX
    }

    /// Adds a batch to the entry being built. A large batch that does not fit is queued, and
    /// smaller batches can overtake it.
    fn enqueue(&mut self, submission: Submission, builder: &mut EntryBuilder) {
        if builder.can_add_batch() || !is_large(&submission.batch) {
            self.admit(submission, builder);
        } else {
            self.bulk.push_back(submission);
        }
    }

    /// Proposes the entry immediately, without waiting for the returned future to be polled.
    fn propose(
        &self,
        builder: EntryBuilder,
        in_flight: InFlight,
    ) -> impl Future<Output = (PendingEntry, Result<Outcomes, ProposeError>)> + Send + use<> {
        let stamp = self.log_clock.stamp();
        let at = TermTime {
            term: self.group.leadership().term,
            clock_restore: stamp.clock_restore,
            at: stamp.now,
        };
        let first_stamp = self.last.may_jump_to(at);
        let (entry, admitted) = builder.encode(stamp, first_stamp, self.moves.entry_bytes_max());
        let proposed = PendingEntry {
            admitted,
            at,
            proposed_at: Instant::now(),
            _in_flight: in_flight,
        };
        self.metrics.entries_proposed.increment();
        let outcomes = self.group.propose(entry);
        async move { (proposed, outcomes.await) }
    }

    /// Adds a batch to the entry being built, or responds immediately if there is nothing to
    /// propose.
    fn admit(&self, submission: Submission, builder: &mut EntryBuilder) {
        let Submission { mut batch, reply } = submission;
        let fresh_receives = std::mem::take(&mut batch.fresh_receives);
        // We can only rely on the readiness index to show that a partition is empty if this node is
        // the leader and has caught up in its current term.
        let is_index_current = !fresh_receives.is_empty() && self.group.can_serve_locally();
        let mut responses: Vec<Option<CommandResponse>> = Vec::new();
        responses.resize_with(batch.commands.len(), || None);
        let mut permits = Vec::new();
        let now = self.log_clock.now();
        for fresh in fresh_receives {
            let partition = fresh.partition.as_ref().map(PartitionId::try_from);
            // If the partition is invalid, propose the receive anyway and let the shard reject it.
            let Some(Ok(partition)) = partition else {
                continue;
            };
            match self.readiness.try_acquire(partition, now) {
                Some(permit) => permits.push(permit),
                None if !is_index_current => {
                    let leader = self.group.leadership().leader;
                    let leader = leader.filter(|leader| *leader != self.group.node());
                    let _ = reply.send(Err(SubmitError::NotLeader { leader }));
                    return;
                }
                None => {
                    let log_index = self.group.last_log_index().unwrap_or(0);
                    if let Some(response) = responses.get_mut(fresh.position as usize) {
                        *response = Some(CommandResponse::NoMessages { log_index });
                    }
                }
            }
        }
        let mut has_response = responses.iter().map(Option::is_some);
        batch
            .commands
            .retain(|_| !has_response.next().unwrap_or(false));
        if batch.commands.is_empty() {
            let _ = reply.send(Ok(responses.into_iter().flatten().collect()));
            return;
        }
        let count = batch.commands.len() as u64;
        self.metrics.commands_proposed.add(count);
        let admitted = AdmittedBatch {
            responses,
            reply,
            _permits: permits,
        };
        builder.push(batch, admitted);
    }

    fn finish(&mut self, entry: PendingEntry, result: Result<Outcomes, ProposeError>) {
        let outcomes = match result {
            Ok(outcomes) => outcomes,
            Err(error) => {
                tracing::debug!(group = %self.group.id(), %error, "entry was not applied on this node");
                let error = submit_error(&error);
                for admitted in entry.admitted {
                    let _ = admitted.reply.send(Err(error));
                }
                return;
            }
        };
        self.last = self.last.max(entry.at);
        // Publishes have been admitted for their copies already.
        let is_move = |it: &&CommandOutcome| !matches!(it.outcome.kind, Some(Kind::Published(_)));
        let moves = outcomes.iter().filter(is_move);
        self.moves.spend(moves.map(|it| it.moved_bytes).sum());
        let mut outcomes = outcomes.into_iter();
        for admitted in entry.admitted {
            let AdmittedBatch {
                responses, reply, ..
            } = admitted;
            let responses = responses
                .into_iter()
                .map(|response| response.or_else(|| outcomes.next().map(applied)))
                .collect::<Option<Vec<_>>>();
            let responses = responses.expect("every command in an entry should have an outcome");
            // Ignore the error if the gateway has stopped waiting for the reply. In that case it
            // will either resubmit the commands or abandon them.
            let _ = reply.send(Ok(responses));
        }
    }
}

fn applied(outcome: CommandOutcome) -> CommandResponse {
    let CommandOutcome {
        outcome,
        messages,
        messages_omitted: left_out,
        moved_bytes,
        ..
    } = outcome;
    if left_out {
        return CommandResponse::Omitted;
    }
    CommandResponse::Applied(CommandResult {
        kind: outcome
            .kind
            .expect("every outcome returned by the shard should have its `kind` field set"),
        messages,
        moved: moved_bytes > 0,
        receive: None,
    })
}

/// Converts a Raft proposal error into the error returned to the gateway.
pub(crate) fn submit_error(error: &ProposeError) -> SubmitError {
    match error {
        ProposeError::NotLeader { leader } => SubmitError::NotLeader { leader: *leader },
        // Nothing was proposed and the overload is temporary, so the gateway can safely retry.
        ProposeError::Overloaded => SubmitError::NotLeader { leader: None },
        ProposeError::OutcomeUnknown { .. } => SubmitError::OutcomeUnknown,
        ProposeError::Stopped | ProposeError::TooLarge { .. } => SubmitError::Stopped,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_jumps_only_after_an_idle_period_or_in_a_new_term() {
        let at = |term, ms| TermTime {
            term,
            clock_restore: 0,
            at: Timestamp(ms),
        };
        assert!(!at(1, 0).may_jump_to(at(1, IDLE_MS - 1)));
        assert!(at(1, 0).may_jump_to(at(1, IDLE_MS)));
        assert!(at(1, 0).may_jump_to(at(2, 1)));
    }
}
