//! Registers a long poll with the readiness indexes of a queue's partitions.

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::QueueKey;
use squorum_proto::queue::Receive;
use squorum_types::PartitionId;
use squorum_types::measure::GaugeGuard;
use squorum_types::service::{QueueInfo, ServiceError};
use tokio::sync::{mpsc, watch};

use crate::operations::Gateway;
use crate::replicas::{ReadinessIndex, Waiter, Wakeup};
use crate::routing;

/// Interval at which a poll checks whether an unavailable shard has returned.
const RECHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Keeps a long poll registered as a waiter on each of its partitions until this value is dropped.
pub(super) struct Registration<'a> {
    /// The current version of the queue, if it has gained partitions since the poll started.
    pub(super) widened: Option<Arc<QueueInfo>>,
    wakeups: mpsc::Receiver<Wakeup>,
    parked: Vec<(ReadinessIndex, PartitionId)>,
    routing: watch::Receiver<()>,
    /// Whether any partition was left out because its shard is unavailable.
    is_partial: bool,
    _counted: GaugeGuard<'a>,
}

impl<'a> Registration<'a> {
    pub(crate) fn new(
        gateway: &'a Gateway,
        queue: &QueueInfo,
        partitions: &[PartitionId],
        receive: Option<Receive>,
    ) -> Result<Registration<'a>, ServiceError> {
        // Subscribe first, so that we cannot miss a change to what we read next.
        let changes = gateway.groups.shards.watch_routing();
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
            _counted: gateway.activity.metrics.polls_waiting.enter(),
        })
    }

    /// Waits to be woken. Returns `None` if the poll has to register again.
    pub(super) async fn next_wakeup(&mut self) -> Option<Wakeup> {
        tokio::select! {
            biased;
            wakeup = self.wakeups.recv(), if !self.parked.is_empty() => wakeup,
            () = tokio::time::sleep(RECHECK_INTERVAL), if self.is_partial => None,
            Ok(()) = self.routing.changed() => None,
        }
    }
}

fn widened(gateway: &Gateway, queue: &QueueInfo) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
    let current = gateway
        .groups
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
