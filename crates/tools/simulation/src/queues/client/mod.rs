//! The simulated clients. They create the queues and then send, receive, delete and count messages
//! through randomly chosen nodes.

mod consumer;
mod counter;
mod idle_poll;
mod mover;
mod operator;
mod producer;
mod publisher;
mod pusher;

use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_types::service::ServiceError;
use squorum_types::{QueueName, Random};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::consumer::Consumer;
use self::counter::Counter;
use self::mover::Mover;
use self::operator::Operator;
use self::producer::Producer;
pub(super) use self::producer::standard_entry;
use self::publisher::Publisher;
pub(super) use self::publisher::publication;
use self::pusher::Pusher;
use super::Shared;
use super::call::{Call, ReplySender};
use super::push::Route;
use crate::endpoint::CallResult;
use crate::environment::elapsed_ms;
use crate::history::{Interval, QueueNumber};
use crate::trace::event;
use crate::world::node_names;

/// How long a client waits for a response. This is longer than a node's proposal timeout, so a node
/// should always respond in time, if only with an error. If it doesn't, the run fails.
const TIMEOUT: Duration = Duration::from_secs(12);
const RETRY_PAUSE_MS: u64 = 100;
/// Average number of successful calls after which a client switches to another node, in a cluster
/// of more than three nodes. Such a cluster has too many nodes for each to have its own clients.
const CALLS_PER_NODE: u64 = 8;

/// The outcome of a call from the client's point of view.
#[derive(Clone, Debug)]
enum CallOutcome<T> {
    Done(T),
    /// The call may have taken effect already, or may still take effect later.
    Unknown,
    /// The call had no effect.
    Rejected,
}

/// Runs all clients until the queues have been drained.
pub(super) async fn run(shared: Shared, seed: u64) -> turmoil::Result {
    let mut random = Random::new(seed);
    let mut base = |number| Client {
        shared: shared.clone(),
        random: Random::new(random.next_u64()),
        node: shared.gateways.nth(number as usize),
        called: 0,
    };
    let mut creator = base(0);
    // Create the queues in reverse order. Dead-letter queues are last in the plan but must exist
    // before their source queues.
    for queue in shared.plan.queues.iter().rev() {
        creator.create(queue).await;
    }
    shared.recorder.record(|history| {
        let sources = shared
            .plan
            .queues
            .iter()
            .enumerate()
            .filter_map(|(number, queue)| {
                let policy = queue.attributes.redrive_policy.as_ref()?;
                Some((number, policy.receives_max as usize))
            });
        history.redrive_sources = sources.collect();
    });
    let mut pushers = Vec::new();
    if let Some(plan) = &shared.plan.push {
        for route in Route::ALL {
            pushers.push(Pusher::connect(base(route as u64), plan, route).await);
        }
    }
    shared.is_ready.store(true, Ordering::Relaxed);
    let (mut producers, mut others) = (JoinSet::new(), JoinSet::new());
    for number in 0..shared.plan.producers {
        producers.spawn(Producer::new(base(number), number).run());
    }
    for number in 0..shared.plan.consumers {
        others.spawn(Consumer::new(base(number), number).run());
    }
    others.spawn(Counter::new(base(1)).run());
    others.spawn(Mover::new(base(2)).run());
    others.spawn(Operator::new(base(0)).run());
    producers.spawn(Publisher::new(base(1)).run());
    if !pushers.is_empty() {
        others.spawn(pusher::run(pushers));
    }
    while let Some(ended) = producers.join_next().await {
        ended?;
    }
    shared.is_sent.store(true, Ordering::Relaxed);
    while let Some(ended) = others.join_next().await {
        ended?;
    }
    idle_poll::check(base(0), base(1)).await;
    Ok(())
}

/// The state that all types of client have in common.
struct Client {
    shared: Shared,
    random: Random,
    /// The node that this client sends its requests to. After a failure, the client picks a node at
    /// random.
    node: usize,
    /// The node that received the last request.
    called: usize,
}

impl Client {
    fn queue_name(&self, queue: QueueNumber) -> QueueName {
        self.shared.plan.queues[queue].name.clone()
    }

    fn is_fifo(&self, queue: QueueNumber) -> bool {
        self.shared.plan.queues[queue].attributes.is_fifo()
    }

    fn any_queue(&mut self) -> QueueNumber {
        self.random.below(self.shared.plan.queues.len() as u64) as usize
    }

    /// Picks a random queue that is not a dead-letter queue.
    fn any_source(&mut self) -> QueueNumber {
        let sources = self.sources();
        sources[self.random.below(sources.len() as u64) as usize]
    }

    fn sources(&self) -> Vec<QueueNumber> {
        let queues = self.shared.plan.queues.iter().enumerate();
        let sources = queues.filter(|(_, queue)| queue.source.is_none());
        sources.map(|(number, _)| number).collect()
    }

    fn is_healed(&self) -> bool {
        self.shared.is_healed.load(Ordering::Relaxed)
    }

    fn is_over(&self) -> bool {
        self.shared.is_drained.load(Ordering::Relaxed)
    }

    async fn pause(&mut self, ms_max: u64) {
        let pause_ms = self.random.below(ms_max + 1);
        sleep(Duration::from_millis(pause_ms)).await;
    }

    fn record_event(&self, what: std::fmt::Arguments<'_>) {
        event!(self.shared.trace, elapsed_ms(), "{what}");
    }

    /// Records an invalid response, which fails the run.
    fn fault(&self, what: String) {
        self.record_event(format_args!("{what}"));
        self.shared.recorder.record(|history| {
            let node = node_names(self.shared.plan.layout.machines)[self.called];
            let text = format!("at {} ms, {node}: {what}", elapsed_ms());
            history.faults.push(text);
        });
    }

    fn switch_node(&mut self) {
        self.node = self.shared.gateways.any(&mut self.random);
    }

    /// Records why a call failed, unless the operator has taken its node out of service.
    fn record_failure(&self, interval: Interval, error: impl std::fmt::Display) {
        if self.shared.gateways.contains(self.called) {
            let node = node_names(self.shared.plan.layout.machines)[self.called];
            let failure = (interval, format!("{node} returned: {error}"));
            self.shared
                .recorder
                .record(|history| history.failures.push(failure));
        }
    }

    /// Sends a call to the client's current node and returns its outcome and timing. After a
    /// failure, the client pauses briefly and picks a random node for the next call.
    async fn call<T>(
        &mut self,
        time_limit: Duration,
        make: impl FnOnce(ReplySender<T>) -> Call,
    ) -> (CallOutcome<T>, Interval) {
        if !self.shared.gateways.contains(self.node) {
            self.switch_node();
        }
        let (began_ms, node) = (elapsed_ms(), self.node);
        self.called = node;
        let endpoint = self.shared.endpoints[node].clone();
        let respond = endpoint
            .call(
                time_limit,
                |to: oneshot::Sender<Result<T, ServiceError>>| make(to),
            )
            .await;
        let interval = Interval {
            began_ms,
            ended_ms: elapsed_ms(),
        };
        if let CallResult::Response(Err(error @ ServiceError::Unavailable { .. })) = &respond {
            self.record_failure(interval, error);
        }
        let call_outcome = match respond {
            CallResult::Response(Ok(value)) => {
                if self.shared.plan.layout.machines > 3 && self.random.once_in(CALLS_PER_NODE) {
                    self.switch_node();
                }
                return (CallOutcome::Done(value), interval);
            }
            // If a retried receive is rejected, treat its outcome as unknown too. The rejection may
            // have come from just one of the queue's partitions, and the other partitions may have
            // restarted the visibility timeouts of their messages.
            CallResult::Response(Err(
                ServiceError::Unavailable { .. } | ServiceError::AttemptNotRetryable,
            ))
            | CallResult::Crashed => CallOutcome::Unknown,
            CallResult::Response(Err(ServiceError::Throttled | ServiceError::DiskFull { .. }))
            | CallResult::Rejected => CallOutcome::Rejected,
            CallResult::Response(Err(error)) => {
                self.fault(format!("a valid request was rejected: {error}"));
                CallOutcome::Unknown
            }
            CallResult::TimedOut => {
                if time_limit >= TIMEOUT {
                    self.fault(format!("no response within {} s", time_limit.as_secs()));
                }
                CallOutcome::Unknown
            }
        };
        self.switch_node();
        self.pause(RETRY_PAUSE_MS).await;
        (call_outcome, interval)
    }

    async fn create(&mut self, queue: &super::plan::QueuePlan) {
        let has_computed_shards = self.shared.plan.has_computed_shards;
        loop {
            let make = |respond| Call::Create {
                queue: Box::new(queue.clone()),
                has_computed_shards,
                respond,
            };
            if let (CallOutcome::Done(()), _) = self.call(TIMEOUT, make).await {
                let name = queue.name.as_str();
                return self.record_event(format_args!("created queue {name}"));
            }
        }
    }
}
