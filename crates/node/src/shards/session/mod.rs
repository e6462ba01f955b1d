//! A gateway's session with a shard. The session assigns sequence numbers to operations and submits
//! them in batches.
//!
//! Requests are collected until the [`Pacer`] lets the next batch leave. If the outcome of a batch is
//! unknown, the session resubmits it to the current leader with the same sequence numbers until it
//! times out. The shard detects duplicates, so an operation is never executed twice, even across
//! leader changes. A receive that times out is undone, however long that takes.

mod handle;
mod held;
mod notifier;
mod numbering;
mod pipeline;
mod request_queues;
mod responses;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::gateway::FreshReceive;
use squorum_types::Entropy;
use tokio::sync::mpsc;
use tokio::time::Instant;

pub(crate) use self::handle::SharedEntry;
pub use self::handle::{Pacing, Proposal, SessionHandle};
use self::held::HeldRequests;
use self::notifier::QueueNotifier;
use self::numbering::{ExpiredBatch, NumberedBatch, session_id};
use self::pipeline::{Completed, Pipeline, Submit};
use self::request_queues::{PerClass, RequestClass, request_queues};
use crate::proposals::batch::{Batch, CommandResponse};
use crate::proposals::entry::{ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
use crate::proposals::pacer::{Pace, Pacer};
use crate::requests::numbers::{Acknowledgement, SequenceNumbers};
use crate::requests::request::Request;
use crate::requests::settlement::{Confirmation, Settlements};
use crate::restore_fence::RestoreFence;
use crate::shards::route::{BatchResult, Route, Submission};

/// Maximum number of batches of large messages that may be in flight. Two are enough to keep both
/// the network and the leader's disk busy.
const BULK_IN_FLIGHT_MAX: usize = 2;
/// Limits for all batches in flight. The commands must fit into the session's window on the shard,
/// along with the outcomes that have not been acknowledged yet.
const COMMANDS_IN_FLIGHT_MAX: usize = 4096;
const BYTES_IN_FLIGHT_MAX: usize = 8 << 20;

/// A batch that has been submitted to the leader.
struct SubmittedBatch {
    route: Route,
    numbered: NumberedBatch,
    acknowledgement: Acknowledgement,
    /// The confirmation that `acknowledgement` carries.
    confirmation: Option<Confirmation>,
    submission: Submission,
}

impl Submit for SubmittedBatch {
    async fn attempt(&mut self) -> Option<BatchResult> {
        self.route.attempt(&mut self.submission).await
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SessionState {
    /// The shard may not know the session, so the next batch must open it.
    New,
    /// The batch that opens the session is in flight.
    Opening,
    Open,
}

/// The task that runs this node's session with one shard.
pub(crate) struct GatewaySession {
    route: Route,
    entropy: Arc<dyn Entropy>,
    fence: RestoreFence,
    requests: PerClass<mpsc::Receiver<Request>>,
    pacer: Pacer,
    pacing: Arc<Mutex<Pacing>>,
    /// Whether the rounds include the time in which the leader waits for other shards.
    pub(super) waits_for_transfers: bool,
    notifier: Arc<QueueNotifier>,
    commands_in_flight: usize,
    bytes_in_flight: usize,
    /// The batches that wait for a new session.
    expired: VecDeque<ExpiredBatch>,
    settlements: Arc<Settlements>,
    numbers: Arc<Mutex<SequenceNumbers>>,
    state: SessionState,
    /// Whether ordinary batches of an earlier session may be in flight. They will be resubmitted, so a
    /// new batch would overtake them.
    has_stale_batches: bool,
}

type Pipelines = PerClass<Pipeline<SubmittedBatch>>;

impl GatewaySession {
    pub(crate) fn new(
        route: Route,
        entropy: Arc<dyn Entropy>,
        fence: RestoreFence,
    ) -> (GatewaySession, SessionHandle) {
        let (senders, requests) = request_queues();
        let numbers = Arc::new(Mutex::new(SequenceNumbers::new(session_id(&*entropy))));
        let handle = SessionHandle {
            requests: senders,
            notifier: Arc::default(),
            held: Arc::new(Mutex::new(HeldRequests::new(Instant::now()))),
            pacing: Arc::default(),
            settlements: Arc::default(),
            fence: fence.clone(),
        };
        let session = GatewaySession {
            route,
            entropy,
            fence,
            requests,
            pacer: Pacer::for_session(Instant::now()),
            pacing: Arc::clone(&handle.pacing),
            waits_for_transfers: false,
            notifier: Arc::clone(&handle.notifier),
            commands_in_flight: 0,
            bytes_in_flight: 0,
            expired: VecDeque::new(),
            settlements: Arc::clone(&handle.settlements),
            numbers,
            state: SessionState::New,
            has_stale_batches: false,
        };
        (session, handle)
    }

    pub(crate) async fn run(mut self) {
        let mut pipelines = Pipelines::default();
        loop {
            while self.may_submit()
                && let Some(expired) = self.expired.pop_front()
            {
                let numbered = self.renumber(expired);
                self.submit(numbered, &mut pipelines);
            }
            self.has_stale_batches &= pipelines.ordinary.len() > 0;
            let is_free = self.may_submit() && self.has_capacity();
            let pace = self.pace(pipelines.ordinary.len());
            let ordinary = is_free
                && pace == Pace::Now
                && !pipelines.ordinary.is_retrying()
                && !self.has_stale_batches;
            let bulk = is_free
                && pipelines.bulk.len() < BULK_IN_FLIGHT_MAX
                && !pipelines.bulk.is_retrying();
            let numbered = tokio::select! {
                biased;
                completed = pipelines.ordinary.next() => completed.and_then(|it| {
                    self.record_round(&it);
                    self.finish(it)
                }),
                completed = pipelines.bulk.next() => completed.and_then(|it| self.finish(it)),
                () = self.settlements.due(), if ordinary => {
                    self.build_batch(RequestClass::Ordinary, None)
                }
                Some(request) = self.requests.ordinary.recv(), if ordinary => {
                    self.build_batch(RequestClass::Ordinary, Some(request))
                }
                Some(request) = self.requests.bulk.recv(), if bulk => {
                    self.build_batch(RequestClass::Bulk, Some(request))
                }
                () = self.notifier.notified(), if pace != Pace::Now => None,
                () = pace.elapsed() => None,
            };
            if let Some(numbered) = numbered {
                self.submit(numbered, &mut pipelines);
            }
        }
    }

    /// Returns `false` while the batch that opens the session is in flight. A second batch could
    /// overtake it, and would then be rejected.
    fn may_submit(&self) -> bool {
        self.state != SessionState::Opening
    }

    fn has_capacity(&self) -> bool {
        self.commands_in_flight + ENTRY_COMMANDS_MAX <= COMMANDS_IN_FLIGHT_MAX
            && self.bytes_in_flight + ENTRY_BYTES_MAX <= BYTES_IN_FLIGHT_MAX
    }

    /// Asks the pacer about the next ordinary batch, and arms the notifier if it has to wait.
    fn pace(&mut self, in_flight: usize) -> Pace {
        let (queue, now) = (&self.requests.ordinary, Instant::now());
        let pace = self.pacer.pace(in_flight, queue.len(), now);
        let target = match pace {
            Pace::Now => None,
            Pace::Wait { commands, .. } => commands,
        };
        self.notifier.set(target);
        // A request may have arrived before the notifier was armed.
        self.notifier.notify_if_reached(queue.len());
        pace
    }

    fn record_round(&mut self, completed: &Completed<SubmittedBatch>) {
        let (batch, took) = (&completed.batch, completed.took);
        if let Ok(responses) = &completed.result
            && batch.submission.is_first_attempt
            && responses.iter().any(CommandResponse::is_applied)
        {
            self.measure(took);
        }
        let commands = batch.numbered.commands.iter();
        let requests = commands.filter(|it| !it.is_companion).count();
        let waiting = self.requests.ordinary.len();
        self.pacer
            .record_response(requests + waiting, took, Instant::now());
    }

    fn measure(&mut self, took: Duration) {
        let link = &self.route.link;
        let delays = &link.context.delays;
        // The leader's distance from its quorum is assumed to be the same as this node's.
        let wire = link.wire_to_leader() + delays.wire_to_quorum(link.group_id());
        let sync = link.replica().map(|it| it.group.shortest_sync());
        // A batch waits for the sync of its own entry, and for that of the entry ahead of it.
        self.pacer
            .record_round(took, wire + 2 * sync.unwrap_or_default());
        if !self.waits_for_transfers {
            delays.record_work(took.saturating_sub(wire));
        }
        *self.pacing.lock() = Pacing {
            round: self.pacer.round(),
            gap: self.pacer.gap(),
            wire,
        };
    }

    fn submit(&mut self, numbered: NumberedBatch, pipelines: &mut Pipelines) {
        let is_current = Arc::ptr_eq(&numbered.numbers, &self.numbers);
        let confirmation = is_current
            .then(|| self.settlements.take_confirmation())
            .flatten();
        let (session, acknowledgement) = {
            let mut numbers = numbered.numbers.lock();
            (numbers.session, numbers.acknowledgement())
        };
        let commands = (0..).zip(&numbered.commands);
        let fresh = commands.filter_map(|(position, command)| {
            let partition = Some(command.options.skip_if_empty?.into());
            Some(FreshReceive {
                position,
                partition,
            })
        });
        let batch = Batch {
            shard: self.route.shard().0.into(),
            session,
            acknowledged_below: acknowledgement.below,
            acknowledged: acknowledgement.ranges.clone(),
            after_transfers: false,
            fresh_receives: fresh.collect(),
            commands: numbered
                .commands
                .iter()
                .map(|command| command.command.clone())
                .collect(),
        };
        self.commands_in_flight += numbered.commands.len();
        self.bytes_in_flight += numbered.bytes();
        if numbered.class == RequestClass::Ordinary {
            self.pacer.record_submission(Instant::now());
        }
        pipelines.get_mut(numbered.class).push(SubmittedBatch {
            route: self.route.clone(),
            submission: Submission::new(batch, numbered.deadline),
            numbered,
            acknowledgement,
            confirmation,
        });
    }
}
