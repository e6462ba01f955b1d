//! The gateway's side of a shard: numbers operations and brings them through.
//!
//! Whatever arrived while the batches before were under way goes into the next one. A batch whose
//! outcome is not known is submitted again under the same numbers, to whoever leads by then, until
//! the hold time is over: so each operation runs once, whatever happens to leaders.

mod answers;
mod bell;
mod lines;
mod numbering;

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use squorum_cluster::stopped;
use squorum_proto::gateway::FreshReceive;
use squorum_proto::queue::command::Operation;
use squorum_types::Entropy;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use self::answers::SubmittedBatch;
use self::bell::Bell;
use self::lines::{Line, Lines, lines};
use self::numbering::{NumberedBatch, session_id};
use super::batch::Batch;
use super::gathering::Gathering;
use super::numbers::Numbers;
use super::request::{PendingRelease, Reply, Request, Terms};
use super::route::Route;
use crate::error::unavailable;

/// Bulk batches under way at once. Two keep the way to the leader and its disk busy together. Of the
/// ordinary ones there is one: while it is under way the next one grows, and what a batch costs hardly
/// depends on its size.
const BULK_IN_FLIGHT_MAX: usize = 2;
const ORDINARY_IN_FLIGHT_MAX: usize = 1;

/// Where operations for one shard go. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct SessionHandle {
    requests: Lines<mpsc::Sender<Request>>,
    bell: Arc<Bell>,
}

impl SessionHandle {
    /// Has an operation applied and answers its outcome. Dropping the future does not take the
    /// operation back, but undoes a receive.
    pub(crate) async fn propose(&self, operation: Operation) -> Reply {
        self.propose_with(operation, Terms::default()).await
    }

    pub(crate) async fn propose_with(&self, operation: Operation, terms: Terms) -> Reply {
        let (reply, answer) = oneshot::channel();
        let line = self.requests.for_operation(&operation);
        let request = Request {
            operation,
            reply,
            terms,
        };
        let stopped = || unavailable("node is stopping");
        line.send(request).await.map_err(|_| stopped())?;
        self.bell.joined(line.max_capacity() - line.capacity());
        answer.await.map_err(|_| stopped())?
    }
}

/// This node's session with one shard. Runs until its handles or the shutdown are gone.
pub(crate) struct GatewaySession {
    route: Route,
    entropy: Arc<dyn Entropy>,
    requests: Lines<mpsc::Receiver<Request>>,
    gathering: Gathering,
    bell: Arc<Bell>,
    /// Batches under way.
    pending: Lines<usize>,
    releases: mpsc::UnboundedReceiver<PendingRelease>,
    release_sender: mpsc::UnboundedSender<PendingRelease>,
    numbers: Arc<Mutex<Numbers>>,
    /// Whether the shard knows the session. Before, one batch is under way at a time: a second one
    /// could overtake the first, which opens it.
    is_open: bool,
}

impl GatewaySession {
    pub(crate) fn new(route: Route, entropy: Arc<dyn Entropy>) -> (GatewaySession, SessionHandle) {
        let (line_ends, requests) = lines();
        let (release_sender, releases) = mpsc::unbounded_channel();
        let numbers = Arc::new(Mutex::new(Numbers::new(session_id(&*entropy))));
        let session = GatewaySession {
            route,
            entropy,
            requests,
            gathering: Gathering::of_session(),
            bell: Arc::default(),
            pending: Lines::default(),
            releases,
            release_sender,
            numbers,
            is_open: false,
        };
        let (requests, bell) = (line_ends, Arc::clone(&session.bell));
        (session, SessionHandle { requests, bell })
    }

    pub(crate) async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        let mut pending = FuturesUnordered::new();
        loop {
            let is_free = self.is_open || pending.is_empty();
            let gathers = self.gathers();
            let ordinary = is_free && !gathers && self.pending.ordinary < ORDINARY_IN_FLIGHT_MAX;
            let bulk = is_free && self.pending.bulk < BULK_IN_FLIGHT_MAX;
            let numbered = tokio::select! {
                biased;
                Some(submitted) = pending.next() => {
                    let submitted: SubmittedBatch = submitted;
                    self.returned(&submitted);
                    for again in self.finish(submitted) {
                        *self.pending.of(again.line) += 1;
                        pending.push(self.submit(again));
                    }
                    continue;
                }
                Some(release) = self.releases.recv(), if ordinary => {
                    let mut commands = self.opening();
                    commands.extend(self.number_release(release));
                    self.gather(Line::Ordinary, commands)
                }
                Some(request) = self.requests.ordinary.recv(), if ordinary => {
                    self.gather_with(Line::Ordinary, request)
                }
                Some(request) = self.requests.bulk.recv(), if bulk => {
                    self.gather_with(Line::Bulk, request)
                }
                () = self.bell.rung(), if gathers => continue,
                () = self.gathering.over(), if gathers => continue,
                () = stopped(&mut shutdown) => return,
            };
            *self.pending.of(numbered.line) += 1;
            pending.push(self.submit(numbered));
        }
    }

    /// Whether the ordinary line waits for more requests.
    fn gathers(&mut self) -> bool {
        let line = &self.requests.ordinary;
        self.bell.set(self.gathering.awaited(line.len()));
        // A request may have joined before the bell was set.
        self.gathering.awaited(line.len()).is_some()
    }

    fn returned(&mut self, submitted: &SubmittedBatch) {
        let NumberedBatch { line, commands, .. } = &submitted.numbered;
        *self.pending.of(*line) -= 1;
        if *line == Line::Ordinary {
            let waiting = self.requests.ordinary.len();
            self.gathering
                .answered(commands.len(), waiting, submitted.submitted_at);
        }
    }

    /// Submits the commands; the future ends with what became of them. Its flag says whether they
    /// were certainly not applied by an earlier try.
    fn submit(
        &self,
        numbered: NumberedBatch,
    ) -> impl Future<Output = SubmittedBatch> + Send + use<> {
        let (session, acknowledgement) = {
            let mut numbers = numbered.numbers.lock();
            (numbers.session, numbers.acknowledgement())
        };
        let commands = (0..).zip(&numbered.commands);
        let fresh = commands.filter_map(|(position, command)| {
            let partition = Some(command.terms.fresh?.into());
            Some(FreshReceive {
                position,
                partition,
            })
        });
        let batch = Batch {
            shard: self.route.shard.0.into(),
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
        let (route, submitted_at) = (self.route.clone(), Instant::now());
        async move {
            let result = route.submit(batch, numbered.deadline).await;
            SubmittedBatch {
                numbered,
                acknowledgement,
                submitted_at,
                result,
            }
        }
    }
}
