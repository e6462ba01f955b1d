//! Carries out the steps of a receive that wait.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use squorum_meta::QueueKey;
use squorum_proto::queue as proto;
use squorum_types::PartitionId;
use squorum_types::measure::GaugeGuard;
use squorum_types::service::{QueueInfo, ServiceError};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::Receive;
use super::plan::Outcome;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::replicas::{ReadinessIndex, Waiter, Wakeup};
use crate::requests::OperationError;
use crate::routing;

/// Interval at which a poll checks whether an unavailable shard has returned.
const RECHECK_INTERVAL: Duration = Duration::from_millis(500);
const NO_MAJORITY: &str = "this node cannot reach a majority of the cluster";

impl Receive<'_> {
    /// Waits once on the local indexes of `partitions`. See [`Step::Wait`](super::plan::Step::Wait).
    pub(super) async fn wait(
        &mut self,
        partitions: &[PartitionId],
        until: Instant,
        count: &[PartitionId],
    ) -> Result<Outcome, ServiceError> {
        let gateway = self.gateway;
        // A receive that accompanies a send may find nothing, which must not use up its attempt ID.
        let command = (self.attempt_hash.is_empty()).then(|| self.command(&self.queue));
        let mut registration = Registration::new(gateway, &self.queue, partitions, command)?;
        if let Some(widened) = registration.widened.take() {
            self.queue = widened;
        }
        let mut draining = gateway.draining.subscribe();
        let counted = async {
            if count.is_empty() {
                pending::<()>().await;
            }
            Box::pin(self.find_empty(count)).await
        };
        let wakeup = tokio::select! {
            biased;
            () = gateway.node.view.cut_off() => return Err(unavailable(NO_MAJORITY)),
            _ = draining.wait_for(|is_draining| *is_draining) => None,
            wakeup = timeout_at(until, registration.next_wakeup()) => wakeup.ok().flatten(),
            empty = counted => return Ok(Outcome::Counted(empty)),
            () = self.interrupt.raised() => None,
        };
        drop(registration);
        match wakeup {
            Some(Wakeup::Permit(permit)) => {
                Ok(Outcome::Woken(self.permit.insert(permit).partition))
            }
            // A send has proposed a receive on behalf of this poll.
            Some(Wakeup::HandOff(partition, reply)) => match reply.await {
                Ok(Ok(applied)) => {
                    let found = self.deliver(partition, applied).await?;
                    Ok(self.keep(partition, found))
                }
                Ok(Err(OperationError::Failed(error))) => Err(error),
                // The receive was rejected or was never proposed.
                Ok(Err(_)) | Err(_) => Ok(Outcome::Nothing),
            },
            None => Ok(Outcome::Nothing),
        }
    }

    pub(super) async fn sleep(&self, until: Instant) -> Result<Outcome, ServiceError> {
        self.gateway.check_majority().await?;
        let _waiting = self.gateway.node.metrics.polls_waiting.enter();
        sleep_until(until).await;
        Ok(Outcome::Nothing)
    }
}

impl Gateway {
    /// Waits until a local readiness index shows available messages in the queue, without receiving
    /// them. It may also return early, when the cluster's layout changes.
    pub(crate) async fn wait_until_deliverable(
        &self,
        queue: &QueueInfo,
    ) -> Result<(), ServiceError> {
        let partitions = Vec::from_iter(routing::partitions(queue));
        let has_messages = |partition: &PartitionId| {
            let shard = self.shard_of(queue, *partition);
            shard.is_ok_and(|it| it.status(*partition).deliverable > 0 && it.is_available())
        };
        if !partitions.iter().any(has_messages) {
            let mut registration = Registration::new(self, queue, &partitions, None)?;
            registration.next_wakeup().await;
        }
        Ok(())
    }

    /// Fails if this node cannot reach a majority. A partitioned node must not report that a queue
    /// is empty, because its replicas may be stale.
    pub(super) async fn check_majority(&self) -> Result<(), ServiceError> {
        if self.node.view.remains_cut_off().await {
            return Err(unavailable(NO_MAJORITY));
        }
        Ok(())
    }
}

/// Keeps a long poll registered as a waiter on each of its partitions until this value is dropped.
struct Registration<'a> {
    /// The current version of the queue, if it has gained partitions since the poll started.
    widened: Option<Arc<QueueInfo>>,
    wakeups: mpsc::Receiver<Wakeup>,
    parked: Vec<(ReadinessIndex, PartitionId)>,
    routing: watch::Receiver<()>,
    /// Whether any partition was left out because its shard is unavailable.
    is_partial: bool,
    _counted: GaugeGuard<'a>,
}

impl<'a> Registration<'a> {
    fn new(
        gateway: &'a Gateway,
        queue: &QueueInfo,
        partitions: &[PartitionId],
        receive: Option<proto::Receive>,
    ) -> Result<Registration<'a>, ServiceError> {
        // Subscribe first, so that we cannot miss a change to what we read next.
        let changes = gateway.node.shards.watch_routing();
        let widened = widened(gateway, queue)?;
        let current = widened.as_deref().unwrap_or(queue);
        let added = routing::partitions(current).skip(queue.partition_count.into());
        let mut shards = Vec::with_capacity(partitions.len());
        for partition in partitions.iter().copied().chain(added) {
            shards.push((gateway.shard_of(current, partition)?, partition));
        }
        // A replica that has lost its majority may show messages that no client can receive.
        let count = shards.len();
        shards.retain(|(shard, _)| shard.is_available());
        let is_partial = shards.len() < count;
        let (sender, wakeups) = mpsc::channel(1);
        let waiter = Waiter {
            wakeups: sender,
            receive: receive.map(Arc::new),
        };
        let parked = shards.into_iter().map(|(shard, partition)| {
            let readiness = shard.readiness(partition);
            readiness.wait(partition, waiter.clone());
            shard.request_offer(partition);
            (readiness, partition)
        });
        Ok(Registration {
            parked: parked.collect(),
            widened,
            is_partial,
            wakeups,
            routing: changes,
            _counted: gateway.node.metrics.polls_waiting.enter(),
        })
    }

    /// Waits to be woken. Returns `None` if the poll has to register again.
    async fn next_wakeup(&mut self) -> Option<Wakeup> {
        tokio::select! {
            biased;
            wakeup = self.wakeups.recv(), if !self.parked.is_empty() => wakeup,
            () = sleep(RECHECK_INTERVAL), if self.is_partial => None,
            Ok(()) = self.routing.changed() => None,
        }
    }
}

fn widened(gateway: &Gateway, queue: &QueueInfo) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
    let current = gateway
        .node
        .meta
        .find_locally(&QueueKey::from_info(queue))?;
    Ok(current.filter(|it| it.id == queue.id && it.partition_count > queue.partition_count))
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        self.wakeups.close();
        // Drop any wakeup that arrived too late to be used, so that another waiting poll is woken.
        while let Ok(wakeup) = self.wakeups.try_recv() {
            drop(wakeup);
        }
        for (readiness, partition) in &self.parked {
            readiness.remove_closed_waiters(*partition);
        }
    }
}
