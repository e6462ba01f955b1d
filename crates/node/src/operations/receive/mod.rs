//! Implements `ReceiveMessage`, including long polling across the partitions of a queue.
//!
//! Polling an empty queue does not write to the log. Every replica updates a readiness index as it
//! applies entries. A long poll can therefore wait on the indexes of its own node, regardless of
//! which nodes lead the partitions. If the node has no replica of a shard, the shard's leader fills
//! a mirror that takes the place of the index.
//!
//! A follower's index may be out of date, however. If another node leads a partition, the poll
//! queries that node in three cases: when the local index shows available messages, after a short
//! initial wait (see [`trust`]), and before the poll returns an empty response.
//!
//! Polls prefer the partitions that this node leads, and [`turns`] keeps the others from starving.

mod delivery;
mod encrypted;
mod fill;
mod in_flight;
mod partitions;
mod registration;
mod trust;
mod turns;
mod wait_budget;
mod waiting;

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use squorum_proto::queue::Receive;
use squorum_types::service::{Delivery, QueueInfo, ReceiveRequest, ServiceError};
use squorum_types::{DeduplicationHash, Interrupt, PartitionId};
use tokio::time::Instant;

use self::encrypted::{HOLD_SECONDS, ONLY_STUBS, SKIP_TIME, is_key_error};
pub(crate) use self::trust::ReadinessTrust;
pub(crate) use self::turns::Turns;
use self::wait_budget::WaitBudget;
use crate::operations::Gateway;

/// The parameters of a receive, apart from its deadline.
#[derive(Clone)]
struct ReceiveParams {
    messages_max: u32,
    /// The requested visibility timeout, or `None` to use the queue's setting at the time of the
    /// receive.
    visibility_timeout_seconds: Option<u32>,
    /// The hash of the `ReceiveRequestAttemptId`, or empty if the request has none.
    attempt_hash: Bytes,
    /// Whether this is a short poll. A short poll does not wait for messages, and it can return an
    /// error if the queue has reached its in-flight limit.
    is_short_poll: bool,
    interrupt: Interrupt,
    /// The time spent waiting for dead letters to reach their queue.
    arrival_waits: WaitBudget,
}

impl ReceiveParams {
    /// Returns the command for this receive, without a partition or a node.
    fn command(&self, queue: &QueueInfo) -> Receive {
        Receive {
            partition: None,
            version: queue.version,
            messages_max: self.messages_max,
            visibility_timeout_ms: u64::from(self.visibility_seconds(queue)) * 1000,
            attempt_hash: self.attempt_hash.clone(),
            replay_only: false,
            node: 0,
        }
    }

    fn visibility_seconds(&self, queue: &QueueInfo) -> u32 {
        self.visibility_timeout_seconds
            .unwrap_or(queue.attributes.visibility_timeout_seconds)
    }
}

impl Gateway {
    pub(crate) async fn receive(
        &self,
        queue: &Arc<QueueInfo>,
        request: ReceiveRequest,
    ) -> Result<Delivery, ServiceError> {
        let semaphore = Arc::clone(&self.limits.receives);
        let _permit = semaphore.try_acquire_owned().map_err(|_| {
            self.activity.metrics.receives_rejected.increment();
            ServiceError::Throttled
        })?;
        if self.encryptor.missing_master_key().is_some() {
            let reason = "this node does not have the cluster's current master key";
            return Err(ServiceError::KeyUnavailable { reason });
        }
        let wait_seconds = request.wait_time_seconds;
        let wait_seconds =
            wait_seconds.unwrap_or(queue.attributes.receive_message_wait_time_seconds);
        let deadline = Instant::now() + Duration::from_secs(wait_seconds.into());
        let mut params = ReceiveParams {
            messages_max: u32::try_from(request.messages_max).unwrap_or(u32::MAX),
            visibility_timeout_seconds: request.visibility_timeout_seconds,
            attempt_hash: attempt_hash(queue, &request.attempt_id),
            is_short_poll: wait_seconds == 0,
            interrupt: request.interrupt,
            arrival_waits: WaitBudget::default(),
        };
        let is_held = params.visibility_seconds(queue) == 0 && self.may_defer();
        if is_held {
            params.visibility_timeout_seconds = Some(HOLD_SECONDS);
            // If the client requested a visibility timeout of 0, a retry never returns the result
            // of the original receive. There is therefore no need to record the attempt ID.
            params.attempt_hash = Bytes::new();
        }
        let delivery = self.receive_readable(queue, &params, deadline).await?;
        if is_held && !delivery.messages.is_empty() {
            Box::pin(self.end_hold(queue, &delivery.messages)).await;
        }
        Ok(delivery)
    }

    /// Receives messages, and tries again if none of them could be decrypted. See [`encrypted`] for
    /// details.
    async fn receive_readable(
        &self,
        queue: &Arc<QueueInfo>,
        params: &ReceiveParams,
        deadline: Instant,
    ) -> Result<Delivery, ServiceError> {
        let mut skipped = None;
        let mut skip_until = None;
        let delivery = loop {
            match self.receive_once(queue, params, deadline).await {
                Err(error) if is_key_error(&error) => skipped = Some(error),
                Err(error) if error == ONLY_STUBS => {}
                received => break received?,
            }
            let now = Instant::now();
            // A long poll keeps skipping unreadable messages until its wait time ends.
            let skip_until = *skip_until.get_or_insert(deadline.max(now + SKIP_TIME));
            if now >= skip_until || params.interrupt.is_raised() {
                break Delivery::empty();
            }
        };
        let unreadable = &self.encryptor.data_keys.unreadable;
        if delivery.messages.is_empty() && (skipped.is_some() || unreadable.has_any_in(queue.id)) {
            Box::pin(self.check_empty_receive(queue, skipped)).await?;
        }
        Ok(delivery)
    }

    async fn receive_once(
        &self,
        queue: &Arc<QueueInfo>,
        params: &ReceiveParams,
        deadline: Instant,
    ) -> Result<Delivery, ServiceError> {
        if let Some(delivery) = self.replay(queue, params).await? {
            return Ok(delivery);
        }
        let order = self.poll_order(queue);
        let partitions = &order.partitions;
        let asks_all =
            || params.is_short_poll && self.are_distant_and_seem_empty(queue, partitions);
        let found = match order.to_verify.filter(|_| !asks_all()) {
            Some(partition) => Box::pin(self.verify_empty(queue, partition, params)).await?,
            None => None,
        };
        let mut delivery = match found {
            Some(delivery) => delivery,
            None => self.poll(queue, partitions, params, deadline).await?,
        };
        self.fill(queue, partitions, params, &mut delivery).await;
        Ok(delivery)
    }

    /// Checks every partition for an earlier receive with the same `ReceiveRequestAttemptId`, and
    /// returns the messages that it delivered.
    async fn replay(
        &self,
        queue: &Arc<QueueInfo>,
        params: &ReceiveParams,
    ) -> Result<Option<Delivery>, ServiceError> {
        if params.attempt_hash.is_empty() {
            return Ok(None);
        }
        let mut replayed: Option<Delivery> = None;
        let partitions = self.available_partitions(queue).into_iter();
        let replays = partitions.map(|it| self.receive_from(queue, it, params, true));
        for found in join_all(replays).await {
            match (&mut replayed, found?) {
                (Some(replayed), Some(more)) => replayed.join(more),
                (_, None) => {}
                (none, first) => *none = first,
            }
        }
        Ok(replayed)
    }

    async fn poll(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        params: &ReceiveParams,
        deadline: Instant,
    ) -> Result<Delivery, ServiceError> {
        if params.is_short_poll {
            let found = self.try_partitions(queue, partitions, params, true).await?;
            if found.is_none() {
                self.check_majority().await?;
            }
            return Ok(found.unwrap_or_else(Delivery::empty));
        }
        if self.disks.standby.is_on() {
            return Box::pin(self.poll_leaders(queue, partitions, params, deadline)).await;
        }
        let query_at = self.dispatch.readiness_trust.query_at(Instant::now());
        if let Some(query_at) = query_at {
            let partitions_with_messages = self.partitions_with_messages(queue, partitions);
            if let Some(delivery) = self
                .try_partitions(queue, &partitions_with_messages, params, false)
                .await?
            {
                return Ok(delivery);
            }
            if let Some(delivery) = self
                .wait(queue, partitions, params, query_at, pending())
                .await?
            {
                return Ok(delivery);
            }
        }
        let candidates = self.partitions_to_query(queue, partitions);
        let mut empty = Vec::new();
        if self.are_distant_and_seem_empty(queue, &candidates) {
            // The poll stays registered while the leaders respond, so that a send can take it along.
            let answered = async { empty = self.find_empty(queue, &candidates).await };
            let until = deadline.min(self.request_deadline());
            let waiting = self.wait(queue, partitions, params, until, answered);
            if let Some(delivery) = Box::pin(waiting).await? {
                return Ok(delivery);
            }
        }
        if let Some(delivery) = self
            .try_unless_empty(queue, &candidates, &empty, params, false)
            .await?
        {
            if query_at.is_some() {
                let trust = &self.dispatch.readiness_trust;
                trust.record_miss(self.age_of(&delivery), Instant::now());
            }
            return Ok(delivery);
        }
        if let Some(delivery) = self
            .wait(queue, partitions, params, deadline, pending())
            .await?
        {
            return Ok(delivery);
        }
        if self.must_end(params) {
            return Ok(Delivery::empty());
        }
        // Query the leaders once more before returning an empty response. The local replica may be
        // missing messages, especially if a shard had no leader when the poll started.
        let last = self.try_partitions(queue, partitions, params, true).await?;
        Ok(last.unwrap_or_else(Delivery::empty))
    }

    /// Returns the partitions whose leaders a long poll queries before it waits. An inactive partition
    /// with an empty mirror is left out, because it rarely has messages and its leader will offer them.
    fn partitions_to_query(
        &self,
        queue: &QueueInfo,
        partitions: &[PartitionId],
    ) -> Vec<PartitionId> {
        let is_idle = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            !queue.attributes.is_fifo()
                && partition.index >= queue.active_partitions()
                && shard.is_ok_and(|it| {
                    it.current_replica().is_none() && it.status(*partition).deliverable == 0
                })
        };
        let has_leader = |partition: &PartitionId| {
            self.shard_of(queue, *partition)
                .is_ok_and(|it| it.has_leader())
        };
        // While a shard has no leader, sends go to the inactive partitions.
        let is_stable = partitions.iter().all(has_leader);
        let partitions = partitions.iter().copied();
        partitions
            .filter(|it| !(is_stable && is_idle(it)))
            .collect()
    }

    /// Returns the partitions that have deliverable messages according to the local readiness
    /// indexes.
    fn partitions_with_messages(
        &self,
        queue: &QueueInfo,
        partitions: &[PartitionId],
    ) -> Vec<PartitionId> {
        let has_messages = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|it| it.status(*partition).deliverable > 0 && it.is_available())
        };
        partitions.iter().copied().filter(has_messages).collect()
    }
}

fn attempt_hash(queue: &QueueInfo, attempt_id: &str) -> Bytes {
    if attempt_id.is_empty() || !queue.attributes.is_fifo() {
        return Bytes::new();
    }
    Bytes::copy_from_slice(&DeduplicationHash::new(None, attempt_id).0)
}
