//! Combines the batches from all gateways into log entries. This runs on the leader of a shard.
//!
//! Batches that arrive while one entry is in flight are collected into the next entry. Entries
//! therefore grow with the load, and an operation on an idle shard is proposed immediately. The
//! cost of an entry is dominated by disk syncs and thread wakeups on three nodes and barely depends
//! on its size. For that reason, a second entry is proposed concurrently only if it is large.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use squorum_cluster::{LogClock, stopped};
use squorum_consensus::{Group, ProposeError};
use squorum_proto::queue::outcome::Kind;
use squorum_queue::CommandOutcome;
use squorum_types::{PartitionId, Timestamp};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout};

use super::batch::{Batch, SubmitError, Submitted, SubmittedBatch};
use super::draft::{Admitted, Draft, is_large};
use super::gathering::Gathering;
use super::outcome::CommandResult;
use crate::metrics::NodeMetrics;
use crate::replicas::{Arrivals, Outcomes, ReadinessIndex};

/// Maximum number of queued batches. Senders wait when the queue is full.
const BATCHES_MAX: usize = 256;

/// Idle time after which the next entry is allowed to advance the log clock without a bound, as a
/// new leader's first entry is.
///
/// A shard's clock advances only with its entries, and an ordinary entry advances it by at most
/// twice this value. If the clock could not catch up, a message sent after an idle hour would
/// appear to be an hour old, and timers would fire late.
const SILENCE_MS: u64 = 30_000;

/// Maximum time that the response to a publish waits for its fan-out batches to be delivered. The
/// wait also delays the gateway's subsequent publishes, including those whose target shards have a
/// leader.
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(100);

/// A handle for submitting batches to a shard's proposer on the leader.
#[derive(Clone, Debug)]
pub(crate) struct ProposerHandle {
    submissions: mpsc::Sender<Submission>,
    arrivals: Arrivals,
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
        let (reply, answer) = oneshot::channel();
        let submission = Submission { batch, reply };
        let handed_over = self.submissions.send(submission).await;
        handed_over.map_err(|_| SubmitError::Stopped)?;
        // If the proposer stopped without responding, it may already have proposed the batch.
        let mut answers = answer.await.unwrap_or(Err(SubmitError::OutcomeUnknown))?;
        let _ = timeout(ARRIVAL_TIMEOUT, self.await_fan_out_batches(&mut answers)).await;
        Ok(answers)
    }

    /// Waits for the transfers of each publish to reach their targets, and removes them from the
    /// response. The leader does this because it learns of their arrival before any other node.
    async fn await_fan_out_batches(&self, answers: &mut [Submitted]) {
        for answer in answers {
            if let Submitted::Applied(applied) = answer
                && let Kind::Published(published) = &mut applied.kind
            {
                self.arrivals.of(&published.transfers).await;
                published.transfers.clear();
            }
        }
    }
}

/// The task that proposes entries for one shard. It runs until shutdown or until all of its handles
/// are dropped.
pub(crate) struct Proposer {
    group: Group<Outcomes>,
    readiness: ReadinessIndex,
    log_clock: LogClock,
    metrics: Arc<NodeMetrics>,
    submissions: mpsc::Receiver<Submission>,
    /// Large batches that did not fit in the entry being built.
    bulk: VecDeque<Submission>,
    /// The term and timestamp of the last applied entry from this proposer.
    last: TermTime,
}

/// The Raft term and timestamp of an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct TermTime {
    term: u64,
    at: Timestamp,
}

impl TermTime {
    /// Returns `true` if the log clock may advance from `self` to `next` without the usual bound.
    fn may_jump_to(self, next: TermTime) -> bool {
        self.term != next.term || next.at.ms_since(self.at) >= SILENCE_MS
    }
}

/// An entry that has been proposed but not yet applied.
struct PendingEntry {
    admitted: Vec<Admitted>,
    at: TermTime,
    proposed_at: Instant,
}

impl Proposer {
    pub(crate) fn new(
        group: Group<Outcomes>,
        readiness: ReadinessIndex,
        arrivals: Arrivals,
        log_clock: LogClock,
        metrics: Arc<NodeMetrics>,
    ) -> (Proposer, ProposerHandle) {
        let (sender, submissions) = mpsc::channel(BATCHES_MAX);
        let proposer = Proposer {
            group,
            readiness,
            log_clock,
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
            },
        )
    }

    pub(crate) async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            () = self.log_clock.known() => {}
            () = stopped(&mut shutdown) => return,
        }
        let mut pending = FuturesUnordered::new();
        let mut draft = Draft::default();
        let mut gathering = Gathering::of_proposer();
        loop {
            let waits = pending.is_empty() && !draft.is_empty();
            tokio::select! {
                biased;
                Some((entry, result)) = pending.next() => {
                    let entry: PendingEntry = entry;
                    let commands = entry.admitted.iter().map(|batch| batch.answers.len());
                    gathering.answered(commands.sum(), draft.commands(), entry.proposed_at);
                    self.finish(entry, result);
                }
                submission = self.submissions.recv(), if self.has_room(&draft) => {
                    let Some(submission) = submission else { return };
                    self.take(submission, &mut draft);
                }
                () = gathering.over(), if waits => {}
                () = stopped(&mut shutdown) => return,
            }
            while self.has_room(&draft)
                && let Ok(submission) = self.submissions.try_recv()
            {
                self.take(submission, &mut draft);
            }
            let may_wait = pending.is_empty() && draft.has_room();
            if may_wait && gathering.awaited(draft.commands()).is_some() {
                continue;
            }
            while draft.may_go_beside(pending.len()) {
                pending.push(self.propose(std::mem::take(&mut draft)));
                while draft.has_room()
                    && let Some(submission) = self.bulk.pop_front()
                {
                    self.admit(submission, &mut draft);
                }
            }
        }
    }

    fn has_room(&self, draft: &Draft) -> bool {
        draft.has_room_for_commands() && self.bulk.len() < BATCHES_MAX
    }

    /// Adds a batch to the entry being built. A large batch that does not fit is queued, and
    /// smaller batches can overtake it.
    fn take(&mut self, submission: Submission, draft: &mut Draft) {
        if draft.has_room() || !is_large(&submission.batch) {
            self.admit(submission, draft);
        } else {
            self.bulk.push_back(submission);
        }
    }

    /// Proposes the entry immediately, without waiting for the returned future to be polled.
    fn propose(
        &self,
        draft: Draft,
    ) -> impl Future<Output = (PendingEntry, Result<Outcomes, ProposeError>)> + Send + use<> {
        let stamp = self.log_clock.stamp();
        let at = TermTime {
            term: self.group.leadership().term,
            at: stamp.now,
        };
        let (entry, admitted) = draft.encode(stamp, self.last.may_jump_to(at));
        let proposed = PendingEntry {
            admitted,
            at,
            proposed_at: Instant::now(),
        };
        self.metrics.entries_proposed.increment();
        let outcomes = self.group.propose(entry);
        async move { (proposed, outcomes.await) }
    }

    /// Adds a batch to the entry being built, or responds immediately if there is nothing to
    /// propose.
    fn admit(&self, submission: Submission, draft: &mut Draft) {
        let Submission { mut batch, reply } = submission;
        let fresh_receives = std::mem::take(&mut batch.fresh_receives);
        // The readiness index can prove that a partition is empty only on a leader that is up to
        // date in its current term.
        if !fresh_receives.is_empty() && !self.group.can_serve_locally() {
            let leader = self.group.leadership().leader;
            let leader = leader.filter(|leader| *leader != self.group.node());
            let _ = reply.send(Err(SubmitError::NotLeader { leader }));
            return;
        }
        let mut answers: Vec<Option<Submitted>> = Vec::new();
        answers.resize_with(batch.commands.len(), || None);
        let mut claims = Vec::new();
        let now = self.log_clock.now();
        for fresh in fresh_receives {
            let partition = fresh.partition.as_ref().map(PartitionId::try_from);
            // Leave it to the shard to reject a receive without a valid partition.
            let Some(Ok(partition)) = partition else {
                continue;
            };
            match self.readiness.claim(partition, now) {
                Some(claim) => claims.push(claim),
                None => {
                    let log_index = self.group.last_log_index().unwrap_or(0);
                    if let Some(answer) = answers.get_mut(fresh.position as usize) {
                        *answer = Some(Submitted::NothingThere { log_index });
                    }
                }
            }
        }
        let mut answered = answers.iter().map(Option::is_some);
        batch.commands.retain(|_| !answered.next().unwrap_or(false));
        if batch.commands.is_empty() {
            let _ = reply.send(Ok(answers.into_iter().flatten().collect()));
            return;
        }
        let count = batch.commands.len() as u64;
        self.metrics.commands_proposed.add(count);
        let admitted = Admitted {
            answers,
            reply,
            _claims: claims,
        };
        draft.push(batch, admitted);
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
        let mut outcomes = outcomes.into_iter();
        for admitted in entry.admitted {
            let Admitted { answers, reply, .. } = admitted;
            let answers = answers
                .into_iter()
                .map(|answer| answer.or_else(|| outcomes.next().map(applied)))
                .collect::<Option<Vec<_>>>();
            let answers = answers.expect("every command in an entry should have an outcome");
            // If the receiver has been dropped, the gateway will either resubmit the commands or
            // abandon them.
            let _ = reply.send(Ok(answers));
        }
    }
}

fn applied(outcome: CommandOutcome) -> Submitted {
    let CommandOutcome {
        outcome,
        messages,
        left_out,
        moved,
        ..
    } = outcome;
    if left_out {
        return Submitted::LeftOut;
    }
    Submitted::Applied(CommandResult {
        kind: outcome
            .kind
            .expect("the shard should set the kind of every outcome"),
        messages,
        moved,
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
