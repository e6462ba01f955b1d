//! Implements `ReceiveMessage`, including long polling across the partitions of a queue.
//!
//! Polling an empty queue does not write to the log. Every replica updates a readiness index as it
//! applies entries, so a long poll waits on the indexes of its own node, regardless of which nodes
//! lead the partitions. If the node has no replica of a shard, the shard's leader fills a mirror that
//! takes the place of the index.
//!
//! [`plan`] decides when a receive asks a partition, waits or returns. [`Receive::run`] carries out
//! those steps, and [`observe`] tells the planner what this node knows.

mod ask;
mod delivery;
mod encrypted;
mod observe;
mod order;
mod plan;
mod trust;
mod turns;
mod wait;
mod wait_budget;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_proto::queue as proto;
use squorum_types::service::{Delivery, QueueInfo, ReceiveRequest, ServiceError};
use squorum_types::{DeduplicationHash, Interrupt, PartitionId};
use tokio::time::Instant;

use self::delivery::Found;
use self::encrypted::{HOLD_SECONDS, is_key_error};
pub(super) use self::order::Distance;
use self::plan::{Goal, Outcome, Planner, Step};
pub(super) use self::trust::ReadinessTrust;
pub(super) use self::turns::Turns;
use self::wait_budget::WaitBudget;
use crate::operations::Gateway;
use crate::replicas::ReceivePermit;

/// One receive in progress.
struct Receive<'a> {
    gateway: &'a Gateway,
    queue: Arc<QueueInfo>,
    messages_max: u32,
    /// The requested visibility timeout, or `None` to use the queue's setting at the time of the
    /// receive.
    visibility_timeout_seconds: Option<u32>,
    /// The hash of the `ReceiveRequestAttemptId`, or empty if the request has none.
    attempt_hash: Bytes,
    interrupt: Interrupt,
    /// The time spent waiting for dead letters to reach their queue.
    arrival_waits: WaitBudget,
    delivery: Option<Delivery>,
    /// The permit with which an index has just woken the poll.
    permit: Option<ReceivePermit>,
    /// The reason that the last unreadable messages could not be decrypted.
    key_error: Option<ServiceError>,
}

impl Gateway {
    pub(crate) async fn receive(
        &self,
        queue: &Arc<QueueInfo>,
        request: ReceiveRequest,
    ) -> Result<Delivery, ServiceError> {
        let _permit = self.limits.receives.try_acquire().map_err(|_| {
            self.node.metrics.receives_rejected.increment();
            ServiceError::Throttled
        })?;
        if self.node.encryptor.missing_master_key().is_some() {
            let reason = "this node does not have the cluster's current master key";
            return Err(ServiceError::KeyUnavailable { reason });
        }
        let mut receive = Receive {
            gateway: self,
            queue: Arc::clone(queue),
            messages_max: u32::try_from(request.messages_max).unwrap_or(u32::MAX),
            visibility_timeout_seconds: request.visibility_timeout_seconds,
            attempt_hash: attempt_hash(queue, &request.attempt_id),
            interrupt: request.interrupt,
            arrival_waits: WaitBudget::default(),
            delivery: None,
            permit: None,
            key_error: None,
        };
        let is_held = receive.visibility_seconds(queue) == 0 && self.may_defer();
        if is_held {
            receive.visibility_timeout_seconds = Some(HOLD_SECONDS);
            // With a visibility timeout of 0, a retry never returns the result of the original
            // receive, so there is no need to record the attempt ID.
            receive.attempt_hash = Bytes::new();
        }
        let default_wait = queue.attributes.receive_message_wait_time_seconds;
        let wait = Duration::from_secs(request.wait_time_seconds.unwrap_or(default_wait).into());
        receive.run(wait).await?;
        let Some(delivery) = receive.delivery else {
            self.check_majority().await?;
            let unreadable = &self.node.encryptor.data_keys.unreadable;
            if receive.key_error.is_some() || unreadable.has_any_in(queue.id) {
                Box::pin(self.check_empty_receive(queue, receive.key_error)).await?;
            }
            return Ok(Delivery::empty());
        };
        if is_held {
            Box::pin(self.end_hold(queue, &delivery.messages)).await;
        }
        Ok(delivery)
    }
}

impl Receive<'_> {
    /// Carries out the planner's steps, and leaves the messages in `self.delivery`.
    ///
    /// The steps that are rare or slow are boxed, which keeps the future of every receive small.
    async fn run(&mut self, wait: Duration) -> Result<(), ServiceError> {
        let mut planner = Planner::new(Goal {
            messages_max: self.messages_max,
            is_fifo: self.queue.attributes.is_fifo(),
            has_attempt_id: !self.attempt_hash.is_empty(),
            wait_until: (!wait.is_zero()).then(|| Instant::now() + wait),
        });
        let mut outcome = Outcome::Nothing;
        loop {
            let step = planner.next(outcome, self);
            // Only the very next step may use a permit. Dropping it wakes another poll.
            let is_for_step = |permit: &ReceivePermit| matches!(step, Step::Ask(ask) if ask.partition == permit.partition);
            let permit = self.permit.take().filter(is_for_step);
            let result = match step {
                Step::Replay => Box::pin(self.replay()).await,
                Step::TakeTurn => Ok(Outcome::Ordered(self.gateway.poll_order(&self.queue))),
                Step::Ask(ask) => self.ask(ask, permit).await,
                Step::Count(partitions) => Ok(Outcome::Counted(
                    Box::pin(self.find_empty(&partitions)).await,
                )),
                Step::Wait { until, count } => self.wait(planner.partitions(), until, &count).await,
                Step::Sleep(until) => Box::pin(self.sleep(until)).await,
                Step::Fill(shares) => Ok(Box::pin(self.fill(shares)).await),
                Step::Return(result) => return result,
            };
            outcome = match result {
                Ok(outcome) => outcome,
                Err(error) if is_key_error(&error) => {
                    self.key_error = Some(error);
                    Outcome::Unreadable
                }
                Err(error) => Outcome::Failed(error),
            };
        }
    }

    /// Keeps the messages that `partition` has returned for the response.
    fn keep(&mut self, partition: PartitionId, found: Found) -> Outcome {
        let more = match found {
            Found::Messages(more) => more,
            Found::Nothing => return Outcome::Nothing,
            Found::OnlyStubs => return Outcome::Unreadable,
        };
        let count = more.messages.len() as u32;
        match &mut self.delivery {
            Some(delivery) => delivery.join(more),
            None => self.delivery = Some(more),
        }
        Outcome::Received { partition, count }
    }

    /// Returns the command for this receive, without a partition or a node.
    fn command(&self, queue: &QueueInfo) -> proto::Receive {
        proto::Receive {
            version: queue.version,
            messages_max: self.messages_max,
            visibility_timeout_ms: u64::from(self.visibility_seconds(queue)) * 1000,
            attempt_hash: self.attempt_hash.clone(),
            ..proto::Receive::default()
        }
    }

    fn visibility_seconds(&self, queue: &QueueInfo) -> u32 {
        self.visibility_timeout_seconds
            .unwrap_or(queue.attributes.visibility_timeout_seconds)
    }
}

fn attempt_hash(queue: &QueueInfo, attempt_id: &str) -> Bytes {
    if attempt_id.is_empty() || !queue.attributes.is_fifo() {
        return Bytes::new();
    }
    Bytes::copy_from_slice(&DeduplicationHash::new(None, attempt_id).0)
}
