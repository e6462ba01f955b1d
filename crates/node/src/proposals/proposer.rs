//! The leader's side: makes entries of the batches of all gateways.
//!
//! Whatever arrived while the entry before was under way goes into the next one: entries grow with
//! the load by themselves, and an idle shard's operation waits for nothing. What an entry costs, three
//! nodes' syncs and what wakes for them, hardly depends on its size. So a second one is under way only
//! if it is large.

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

/// Batches that wait, at most; who comes then waits for room.
const BATCHES_MAX: usize = 256;

/// After such a silence the next entry's stamp may jump, as a new leader's may: a shard's clock moves
/// with its entries alone, and in one entry by twice as much at most. If it were left behind, a
/// message sent after a quiet hour would count as an hour old, and what is due then would be late.
const SILENCE_MS: u64 = 30_000;

/// The answer to publishes waits so long for their parcels. The gateway's next ones wait with it, also those
/// for shards that have a leader.
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(100);

/// Where batches for a shard go on the node that leads it.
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
    /// Proposes the batch's commands if this node leads. Dropping the future does not take them
    /// back.
    pub(crate) async fn submit(&self, batch: Batch) -> SubmittedBatch {
        let (reply, answer) = oneshot::channel();
        let submission = Submission { batch, reply };
        let handed_over = self.submissions.send(submission).await;
        handed_over.map_err(|_| SubmitError::Stopped)?;
        // A proposer that ends may have proposed it.
        let mut answers = answer.await.unwrap_or(Err(SubmitError::OutcomeUnknown))?;
        let _ = timeout(ARRIVAL_TIMEOUT, self.await_fan_out_batches(&mut answers)).await;
        Ok(answers)
    }

    /// Takes transfers out of the answers as they arrive: this node hears of that first.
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

/// One shard's proposer. Runs until its handles or the shutdown are gone.
pub(crate) struct Proposer {
    group: Group<Outcomes>,
    readiness: ReadinessIndex,
    log_clock: LogClock,
    metrics: Arc<NodeMetrics>,
    submissions: mpsc::Receiver<Submission>,
    /// Large batches for which the draft has no room.
    bulk: VecDeque<Submission>,
    /// Time and term of our last entry that was applied.
    last: TermTime,
}

/// When an entry was stamped, and in which term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct TermTime {
    term: u64,
    at: Timestamp,
}

impl TermTime {
    /// Whether the shard's clock may jump from this time to the next one.
    fn may_jump_to(self, next: TermTime) -> bool {
        self.term != next.term || next.at.ms_since(self.at) >= SILENCE_MS
    }
}

/// An entry under way.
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

    /// Puts a batch into the draft. A large one that does not fit waits, and smaller ones pass it.
    fn take(&mut self, submission: Submission, draft: &mut Draft) {
        if draft.has_room() || !is_large(&submission.batch) {
            self.admit(submission, draft);
        } else {
            self.bulk.push_back(submission);
        }
    }

    /// Hands the entry to the group now.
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

    /// Puts a batch into the draft, or answers it at once.
    fn admit(&self, submission: Submission, draft: &mut Draft) {
        let Submission { mut batch, reply } = submission;
        let fresh_receives = std::mem::take(&mut batch.fresh_receives);
        // Only a leader's board, of its own term, says for certain that there is nothing.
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
            // The shard refuses a receive that names no partition.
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
                tracing::debug!(group = %self.group.id(), %error, "entry was not applied here");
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
            let answers = answers.expect("every command of an entry has an outcome");
            // If nobody waits any more, the gateway asks again or gives the commands up.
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
        kind: outcome.kind.expect("a shard gives every outcome a kind"),
        messages,
        moved,
        receive: None,
    })
}

/// What a failed proposal means to whoever asked for it.
pub(crate) fn submit_error(error: &ProposeError) -> SubmitError {
    match error {
        ProposeError::NotLeader { leader } => SubmitError::NotLeader { leader: *leader },
        // Not proposed either; there is room again soon.
        ProposeError::Overloaded => SubmitError::NotLeader { leader: None },
        ProposeError::OutcomeUnknown { .. } => SubmitError::OutcomeUnknown,
        ProposeError::Stopped | ProposeError::TooLarge { .. } => SubmitError::Stopped,
    }
}
