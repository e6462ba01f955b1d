//! Suspends a long poll until messages are available.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_types::PartitionId;
use squorum_types::service::{Delivery, QueueInfo, ServiceError};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::ReceiveParams;
use super::registration::Registration;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::replicas::Wakeup;
use crate::requests::{OperationError, Reply};
use crate::routing;

/// Delay before a long poll tries again after it was woken twice but found no messages. The delay
/// doubles with each further attempt.
///
/// A poll can find no messages because a poll on another node received them first, or because the
/// queue has reached its in-flight limit.
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_millis(50);
/// Interval between queries to the leaders when the local readiness indexes cannot be used.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(200);
const NO_MAJORITY: &str = "this node cannot reach a majority of the cluster";

impl Gateway {
    /// Waits until a local readiness index shows available messages, then receives them.
    ///
    /// Returns `None` if the deadline passes, `answered` completes, or the poll [must end](Self::must_end).
    pub(super) async fn wait(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        params: &ReceiveParams,
        deadline: Instant,
        answered: impl Future<Output = ()>,
    ) -> Result<Option<Delivery>, ServiceError> {
        let mut draining = self.dispatch.draining.subscribe();
        let mut answered = std::pin::pin!(answered);
        let mut pause = Duration::ZERO;
        while Instant::now() < deadline {
            // A receive that accompanies a send may find nothing, which must not use up its attempt ID.
            let receive = params
                .attempt_hash
                .is_empty()
                .then(|| params.command(queue));
            let mut waiting = Registration::new(self, queue, partitions, receive)?;
            let queue = &waiting.widened.take().unwrap_or_else(|| Arc::clone(queue));
            let wakeup = tokio::select! {
                biased;
                () = self.cluster.view.cut_off() => return Err(unavailable(NO_MAJORITY)),
                () = stopped(&mut draining) => break,
                wakeup = tokio::time::timeout_at(deadline, waiting.next_wakeup()) => wakeup,
                () = &mut answered => break,
                () = params.interrupt.raised() => break,
            };
            let Ok(wakeup) = wakeup else { break };
            drop(waiting);
            let permit = match wakeup {
                Some(Wakeup::Permit(permit)) => permit,
                Some(Wakeup::HandOff(partition, reply)) => match self
                    .accept_hand_off(queue, partition, params, reply)
                    .await?
                {
                    None => continue,
                    delivery => return Ok(delivery),
                },
                None => continue,
            };
            if let Some(delivery) = self.receive_with_permit(queue, permit, params).await? {
                return Ok(Some(delivery));
            }
            if !pause.is_zero() {
                tokio::time::sleep(pause).await;
            }
            pause = (2 * pause).clamp(BACKOFF_MIN, BACKOFF_MAX);
            // We were not listening for permits during the backoff, so check every partition for
            // messages that arrived in the meantime. Keep to this poll's order, because at the
            // in-flight limit most messages are received here.
            let mut available = self.available_partitions(queue);
            available.sort_by_key(|partition| partitions.iter().position(|it| it == partition));
            for partition in available {
                if let Some(delivery) = self.try_local_index(queue, partition, params).await? {
                    return Ok(Some(delivery));
                }
            }
        }
        self.check_majority().await.map(|()| None)
    }

    /// Returns `true` if the node is shutting down, or if other clients need the poll's connection.
    pub(super) fn must_end(&self, params: &ReceiveParams) -> bool {
        *self.dispatch.draining.borrow() || params.interrupt.is_raised()
    }

    /// Waits for the result of a receive that a send has proposed on behalf of this poll.
    async fn accept_hand_off(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        params: &ReceiveParams,
        reply: oneshot::Receiver<Reply>,
    ) -> Result<Option<Delivery>, ServiceError> {
        match reply.await {
            Ok(Ok(applied)) => self.finish_receive(queue, partition, params, applied).await,
            Ok(Err(OperationError::Failed(error))) => Err(error),
            // The receive was rejected or was never proposed, so the poll keeps waiting.
            Ok(Err(_)) | Err(_) => Ok(None),
        }
    }

    /// Waits until a local readiness index shows available messages in the queue, without receiving
    /// them. It may also return early, when the cluster's layout changes.
    pub(crate) async fn wait_until_deliverable(
        &self,
        queue: &QueueInfo,
    ) -> Result<(), ServiceError> {
        let partitions = Vec::from_iter(routing::partitions(queue));
        if self.partitions_with_messages(queue, &partitions).is_empty() {
            Registration::new(self, queue, &partitions, None)?
                .next_wakeup()
                .await;
        }
        Ok(())
    }

    /// Waits for messages by querying the leaders periodically. This is used in standby, when the
    /// local readiness indexes are not updated.
    pub(super) async fn poll_leaders(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        params: &ReceiveParams,
        deadline: Instant,
    ) -> Result<Delivery, ServiceError> {
        let _waiting = self.activity.metrics.polls_waiting.enter();
        loop {
            if let Some(delivery) = self.try_partitions(queue, partitions, params, true).await? {
                return Ok(delivery);
            }
            self.check_majority().await?;
            if Instant::now() >= deadline || self.must_end(params) {
                return Ok(Delivery::empty());
            }
            tokio::time::sleep_until(deadline.min(Instant::now() + LEADER_POLL_INTERVAL)).await;
        }
    }

    /// Fails if this node cannot reach a majority. A partitioned node must not report that a queue
    /// is empty, because its replicas may be stale.
    pub(super) async fn check_majority(&self) -> Result<(), ServiceError> {
        match self.cluster.view.remains_cut_off().await {
            true => Err(unavailable(NO_MAJORITY)),
            false => Ok(()),
        }
    }
}
