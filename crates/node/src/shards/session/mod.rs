//! A gateway's session with a shard. The session assigns sequence numbers to operations and submits
//! them in batches.
//!
//! Requests that arrive while a batch is in flight are collected into the next batch. If the
//! outcome of a batch is unknown, the session resubmits it to the current leader with the same
//! sequence numbers until it times out. The shard detects duplicates, so an operation is never
//! executed twice, even across leader changes.

mod handle;
mod held;
mod notifier;
mod numbering;
mod request_queues;
mod responses;

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use squorum_cluster::stopped;
use squorum_proto::gateway::FreshReceive;
use squorum_types::Entropy;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

pub use self::handle::SessionHandle;
pub(crate) use self::handle::Sharing;
use self::held::HeldRequests;
use self::notifier::QueueNotifier;
use self::numbering::{NumberedBatch, session_id};
use self::request_queues::{PerClass, RequestClass, request_queues};
use self::responses::SubmittedBatch;
use crate::proposals::batch::Batch;
use crate::proposals::linger::Linger;
use crate::requests::numbers::SequenceNumbers;
use crate::requests::request::{PendingRelease, Request};
use crate::restore_fence::RestoreFence;
use crate::shards::route::Route;

/// Maximum number of batches of large messages that may be in flight. Two are enough to keep both
/// the network and the leader's disk busy.
///
/// Ordinary batches are sent one at a time. A large ordinary batch costs barely more than a small
/// one, so it is more efficient to collect requests until the previous batch has completed.
const BULK_IN_FLIGHT_MAX: usize = 2;
const ORDINARY_IN_FLIGHT_MAX: usize = 1;

/// The task that runs this node's session with one shard. It runs until shutdown or until all of
/// its handles are dropped.
pub(crate) struct GatewaySession {
    route: Route,
    entropy: Arc<dyn Entropy>,
    fence: RestoreFence,
    requests: PerClass<mpsc::Receiver<Request>>,
    linger: Linger,
    notifier: Arc<QueueNotifier>,
    /// Number of batches in flight for each request class.
    pending: PerClass<usize>,
    releases: mpsc::UnboundedReceiver<PendingRelease>,
    release_sender: mpsc::UnboundedSender<PendingRelease>,
    numbers: Arc<Mutex<SequenceNumbers>>,
    /// Whether the shard has opened the session. Until it has, only one batch may be in flight,
    /// because a second batch could overtake the one that opens the session.
    is_open: bool,
}

impl GatewaySession {
    pub(crate) fn new(
        route: Route,
        entropy: Arc<dyn Entropy>,
        fence: RestoreFence,
    ) -> (GatewaySession, SessionHandle) {
        let (senders, requests) = request_queues();
        let (release_sender, releases) = mpsc::unbounded_channel();
        let numbers = Arc::new(Mutex::new(SequenceNumbers::new(session_id(&*entropy))));
        let session = GatewaySession {
            route,
            entropy,
            fence: fence.clone(),
            requests,
            linger: Linger::for_session(),
            notifier: Arc::default(),
            pending: PerClass::default(),
            releases,
            release_sender,
            numbers,
            is_open: false,
        };
        let (requests, notifier) = (senders, Arc::clone(&session.notifier));
        (
            session,
            SessionHandle {
                requests,
                notifier,
                held: Arc::new(Mutex::new(HeldRequests::new(Instant::now()))),
                fence,
            },
        )
    }

    pub(crate) async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        let mut pending = FuturesUnordered::new();
        loop {
            let is_free = self.is_open || pending.is_empty();
            let is_lingering = self.is_lingering();
            let ordinary =
                is_free && !is_lingering && self.pending.ordinary < ORDINARY_IN_FLIGHT_MAX;
            let bulk = is_free && self.pending.bulk < BULK_IN_FLIGHT_MAX;
            let numbered = tokio::select! {
                biased;
                Some(submitted) = pending.next() => {
                    let submitted: SubmittedBatch = submitted;
                    self.record_completion(&submitted);
                    for again in self.finish(submitted) {
                        *self.pending.get_mut(again.class) += 1;
                        pending.push(self.submit(again));
                    }
                    continue;
                }
                Some(release) = self.releases.recv(), if ordinary => {
                    let mut commands = self.opening_commands();
                    commands.extend(self.number_release(release));
                    self.build_batch(RequestClass::Ordinary, commands)
                }
                Some(request) = self.requests.ordinary.recv(), if ordinary => {
                    self.build_batch_from(RequestClass::Ordinary, request)
                }
                Some(request) = self.requests.bulk.recv(), if bulk => {
                    self.build_batch_from(RequestClass::Bulk, request)
                }
                () = self.notifier.notified(), if is_lingering => continue,
                () = self.linger.expired(), if is_lingering => continue,
                () = stopped(&mut shutdown) => return,
            };
            *self.pending.get_mut(numbered.class) += 1;
            pending.push(self.submit(numbered));
        }
    }

    /// Returns `true` if the session should wait for more ordinary requests before it submits a
    /// batch.
    fn is_lingering(&mut self) -> bool {
        let queue = &self.requests.ordinary;
        self.notifier.set(self.linger.target(queue.len()));
        // Check again, because a request may have arrived before the notifier was armed.
        self.linger.target(queue.len()).is_some()
    }

    fn record_completion(&mut self, submitted: &SubmittedBatch) {
        let NumberedBatch {
            class, commands, ..
        } = &submitted.numbered;
        *self.pending.get_mut(*class) -= 1;
        if *class == RequestClass::Ordinary {
            let waiting = self.requests.ordinary.len();
            let requests = commands.iter().filter(|it| !it.is_companion).count();
            self.linger
                .record_round(requests, waiting, submitted.submitted_at);
        }
    }

    /// Submits a batch and returns a future for its result. The result also indicates whether we
    /// can be sure that no earlier attempt was applied.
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
