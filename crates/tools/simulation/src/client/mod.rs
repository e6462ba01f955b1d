//! The client of every layer that calls nodes from outside their processes.
//!
//! A [`Client`] chooses a node, classifies the response, and records sends, receives and deletes in
//! the [`History`]. A layer adds only its workload. Layers whose clients run inside the nodes use
//! [`front_end`] alone.

pub(crate) mod body;
mod computed_shards;
pub(crate) mod front_end;
mod gateways;
mod receiving;
pub(crate) mod request;
mod sending;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::MutexGuard;
use squorum_management::ManagedNode;
use squorum_types::service::ServiceError;
use squorum_types::{QueueName, Random};
use tokio::time::sleep;

pub(crate) use self::gateways::Gateways;
pub(crate) use self::receiving::Receive;
use self::request::{Call, Request, ServiceRequest};
pub(crate) use self::sending::Outgoing;
use crate::Trace;
use crate::endpoint::{CallResult, Endpoint};
use crate::environment::elapsed_ms;
use crate::history::{History, Interval, QueueNumber, QueuePlan, Recorder, Tag};
use crate::oracle::{Rule, Violation};
use crate::trace::event;

/// This is longer than a node's proposal timeout, so a node should always respond in time, if only
/// with an error.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(12);
const RETRY_PAUSE_MS_MAX: u64 = 100;
/// Average number of successful calls after which a client switches to another node, in a cluster
/// of more than three nodes. Such a cluster has too many nodes for each to have its own clients.
const CALLS_PER_NODE: u64 = 8;

/// The nodes that clients can call, and the place where they record the results.
#[derive(Clone, Debug)]
pub(crate) struct ClusterHandle {
    pub(crate) endpoints: Arc<[Endpoint<Call>]>,
    pub(crate) gateways: Gateways,
    pub(crate) recorder: Recorder,
    pub(crate) trace: Trace,
    /// The time in the history at which this cluster starts. It is zero for the first cluster.
    pub(crate) start_ms: u64,
    /// The run fails if a node takes longer than this to respond.
    pub(crate) timeout: Duration,
    pub(crate) body: fn(Tag) -> Bytes,
}

impl ClusterHandle {
    pub(crate) fn new(machines: usize, gateways: usize, recorder: Recorder, trace: Trace) -> Self {
        ClusterHandle {
            endpoints: (0..machines).map(|_| Endpoint::default()).collect(),
            gateways: Gateways::first(gateways),
            recorder,
            trace,
            start_ms: 0,
            timeout: TIMEOUT,
            body: body::for_tag,
        }
    }

    /// Serves the clients of a node until the simulation kills its process.
    pub(crate) async fn serve(&self, node: Arc<ManagedNode>, machine: usize) -> turmoil::Result {
        let mut calls = self.endpoints[machine].open();
        while let Some(call) = calls.recv().await {
            tokio::task::spawn_local(call(Arc::clone(&node)));
        }
        Ok(())
    }
}

/// The outcome of a request from the client's point of view.
#[derive(Clone, Debug)]
pub(crate) enum Outcome<T> {
    Done(T),
    /// The request may have taken effect already, or may still take effect later.
    Unknown,
    /// The request had no effect.
    Rejected,
}

pub(crate) struct Client<Layer> {
    /// The state that the clients of a layer share with its driver.
    pub(crate) shared: Layer,
    pub(crate) cluster: ClusterHandle,
    pub(crate) random: Random,
    /// The node that gets the next request. After a failure, the client picks a node at random.
    pub(crate) node: usize,
    /// The node that received the last request.
    called: usize,
}

impl<Layer: Clone> Client<Layer> {
    pub(crate) fn new(shared: Layer, cluster: ClusterHandle, seed: u64) -> Self {
        let mut random = Random::new(seed);
        Client {
            node: cluster.gateways.any(&mut random),
            called: 0,
            shared,
            cluster,
            random,
        }
    }

    /// Creates another client of the same cluster.
    pub(crate) fn fork(&mut self) -> Self {
        Client::new(
            self.shared.clone(),
            self.cluster.clone(),
            self.random.next_u64(),
        )
    }
}

impl<Layer> Client<Layer> {
    pub(crate) fn history(&self) -> MutexGuard<'_, History> {
        self.cluster.recorder.lock()
    }

    /// Returns the time as the history counts it.
    pub(crate) fn now_ms(&self) -> u64 {
        self.cluster.start_ms + elapsed_ms()
    }

    pub(crate) fn since(&self, began_ms: u64) -> Interval {
        let ended_ms = self.now_ms();
        Interval { began_ms, ended_ms }
    }

    pub(crate) fn queue_name(&self, queue: QueueNumber) -> QueueName {
        self.history().queues[queue].name.clone()
    }

    pub(crate) fn is_fifo(&self, queue: QueueNumber) -> bool {
        self.history().queues[queue].attributes.is_fifo()
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len() as u64) as usize]
    }

    pub(crate) async fn pause(&mut self, ms_max: u64) {
        sleep(Duration::from_millis(self.random.below(ms_max + 1))).await;
    }

    pub(crate) fn event(&self, what: fmt::Arguments<'_>) {
        event!(
            self.cluster.trace,
            self.now_ms(),
            "node{}: {what}",
            self.called + 1
        );
    }

    /// Records a violation that the client has noticed by itself.
    pub(crate) fn violate(&self, rule: Rule, what: impl fmt::Display) {
        self.event(format_args!("{what}"));
        let text = format!("at {} ms, node{}: {what}", self.now_ms(), self.called + 1);
        self.history().violations.push(Violation::new(rule, text));
    }

    /// Records why a call failed, unless the operator has taken its node out of service.
    fn record_failure(&self, interval: Interval, error: impl fmt::Display) {
        if self.cluster.gateways.contains(self.called) {
            self.event(format_args!("{error}"));
            let text = format!("node{} returned: {error}", self.called + 1);
            self.history().failures.push((interval, text));
        }
    }

    pub(crate) fn switch_node(&mut self) {
        self.node = self.cluster.gateways.any(&mut self.random);
    }

    /// Pauses after a failure, and picks the node for the next request.
    pub(crate) async fn back_off(&mut self) {
        self.switch_node();
        self.pause(RETRY_PAUSE_MS_MAX).await;
    }

    async fn exchange<T: Send + 'static>(
        &mut self,
        limit: Duration,
        request: Request<T>,
    ) -> CallResult<T> {
        if !self.cluster.gateways.contains(self.node) {
            self.switch_node();
        }
        self.called = self.node;
        let result = request
            .send_to(&self.cluster.endpoints[self.node], limit)
            .await;
        if matches!(result, CallResult::TimedOut) && limit >= self.cluster.timeout {
            self.violate(Rule::Client, format!("no response within {limit:?}"));
        }
        result
    }

    /// Returns the response as it is. Returns `None` if the node is down or crashes, in which case
    /// the request may or may not have had an effect.
    pub(crate) async fn call<T: Send + 'static>(&mut self, request: Request<T>) -> Option<T> {
        let result = self.exchange(self.cluster.timeout, request).await;
        if let CallResult::Response(response) = result {
            return Some(response);
        }
        self.back_off().await;
        None
    }

    /// Makes a request that may fail only temporarily, and returns its result if it succeeds.
    pub(crate) async fn request<T: Send + 'static>(
        &mut self,
        request: ServiceRequest<T>,
    ) -> Option<T> {
        match self.attempt(self.cluster.timeout, request).await.0 {
            Outcome::Done(value) => Some(value),
            Outcome::Unknown | Outcome::Rejected => None,
        }
    }

    /// Like [`Client::request`], but also returns the timing and the kind of failure.
    pub(crate) async fn attempt<T: Send + 'static>(
        &mut self,
        limit: Duration,
        request: ServiceRequest<T>,
    ) -> (Outcome<T>, Interval) {
        let began_ms = self.now_ms();
        let result = self.exchange(limit, request).await;
        let interval = self.since(began_ms);
        let outcome = match result {
            CallResult::Response(Ok(value)) => {
                if self.cluster.endpoints.len() > 3 && self.random.once_in(CALLS_PER_NODE) {
                    self.switch_node();
                }
                return (Outcome::Done(value), interval);
            }
            CallResult::Response(Err(
                error @ (ServiceError::Unavailable { .. } | ServiceError::KeyUnavailable { .. }),
            )) => {
                self.record_failure(interval, error);
                Outcome::Unknown
            }
            // One partition may have rejected a retried receive, while the others have restarted
            // the visibility timeouts of their messages.
            CallResult::Response(Err(ServiceError::AttemptNotRetryable))
            | CallResult::Crashed
            | CallResult::TimedOut => Outcome::Unknown,
            CallResult::Response(Err(ServiceError::Throttled | ServiceError::DiskFull { .. }))
            | CallResult::Rejected => Outcome::Rejected,
            CallResult::Response(Err(error)) => {
                self.violate(
                    Rule::Client,
                    format!("a valid request was rejected: {error}"),
                );
                Outcome::Unknown
            }
        };
        self.back_off().await;
        (outcome, interval)
    }

    /// Repeats a request until it succeeds.
    pub(crate) async fn insist<T: Send + 'static>(
        &mut self,
        request: impl Fn() -> ServiceRequest<T>,
    ) -> T {
        loop {
            if let Some(value) = self.request(request()).await {
                return value;
            }
        }
    }

    pub(crate) async fn create(&mut self, queue: &QueuePlan) {
        self.insist(|| request::create(queue.clone())).await;
        self.event(format_args!("created queue {}", queue.name));
    }
}
