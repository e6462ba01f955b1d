//! Delivers the messages in a shard's outbox to the shards that they are addressed to. This runs on
//! the leader of the source shard.
//!
//! It is safe for any step of a delivery to fail or be repeated. Each transfer has a number, and
//! the target shard accepts each number only once. The target also keeps the result of a transfer
//! until the source shard has processed that result.

mod admission;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    AcceptTransfers, Drop as DropQueue, RejectionReason, Transfer, Transferred, TruncateOutbox,
};
use squorum_queue::{outbox_key, read_outbox, read_outbox_targets, targets_of};
use squorum_store::stub::is_stub;
use squorum_types::service::ServiceError;
use squorum_types::{QueueId, ShardId};
use tokio::sync::Semaphore;
use tokio::time::timeout;

pub use self::admission::DELIVERY_BYTES_MAX;
use crate::Subsystems;
use crate::damage::RepairOutcome;
use crate::error::{failed_read, unavailable};
use crate::operations::Gateway;
use crate::requests::{OperationError, unexpected};
use crate::shards::Replica;

/// Maximum number of transfers to send to a target shard at a time. A message that is larger than
/// `BYTES_MAX` is sent on its own.
const TRANSFERS_MAX: usize = 256;
const BYTES_MAX: usize = 256 * 1024;
/// How long to wait for more published messages before removing the delivered ones from the outbox.
/// Each removal costs a log entry and no client is waiting for it, so it is worth batching.
const LINGER: Duration = Duration::from_millis(50);
/// Size of the delivered copies at which their transfers are removed without waiting for more. Until
/// then, admission control counts these copies twice.
const LINGER_BYTES_MAX: u64 = 16 << 20;
/// Delay before retrying a failed delivery.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The outbox relay of one shard.
pub struct OutboxRelay {
    pub own: Arc<Replica>,
    pub node: Arc<Subsystems>,
    /// Enforces [`DELIVERY_BYTES_MAX`], with a permit for each byte.
    pub deliveries: Arc<Semaphore>,
    pub gateway: Arc<Gateway>,
}

impl OutboxRelay {
    /// Delivers to each target shard independently, so that a shard without a leader does not block
    /// delivery to the others.
    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let own = &self.own;
            let mut waiting = own.transfers.clone();
            let mut leadership = own.group.watch_leadership();
            let mut busy = BTreeSet::new();
            let mut pending = FuturesUnordered::new();
            loop {
                let leads = leadership.borrow_and_update().ready_to_serve;
                if *waiting.borrow_and_update() > 0 && leads {
                    for target in self.targets().into_keys() {
                        if busy.insert(target) {
                            pending.push(self.transfer_or_pause(target));
                        }
                    }
                }
                let ended = tokio::select! {
                    Some(target) = pending.next() => {
                        busy.remove(&target);
                        false
                    }
                    changed = waiting.changed() => changed.is_err(),
                    changed = leadership.changed() => changed.is_err(),
                };
                if ended {
                    // The group has stopped.
                    return;
                }
            }
        })
    }

    fn targets(&self) -> BTreeMap<ShardId, Range<u64>> {
        read_outbox_targets(&self.node.store, self.own.id).unwrap_or_else(|error| {
            tracing::warn!(shard = self.own.id.0, %error, "could not read the outbox");
            BTreeMap::new()
        })
    }

    /// Runs one transfer to `target`, and sleeps briefly if it fails.
    async fn transfer_or_pause(&self, target: ShardId) -> ShardId {
        if let Err(error) = self.transfer(target).await {
            let (source, target) = (self.own.id.0, target.0);
            tracing::debug!(source, target, %error, "could not transfer messages to another shard; will retry");
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        target
    }

    /// Delivers the pending transfers to `target`, then removes them from the outbox. If the
    /// transfers contain published messages, we may deliver several batches first and then remove
    /// all of them at once.
    async fn transfer(&self, target: ShardId) -> Result<(), ServiceError> {
        let mut transfers = self.read(target, 0)?;
        let Some(first) = transfers.first().map(|transfer| transfer.number) else {
            return Ok(());
        };
        self.withhold_repairable(target, &mut transfers).await?;
        let mut bytes = self.admit(target, &mut transfers)?;
        let mut delivered_bytes = 0;
        loop {
            let dead_letters = count_dead_letters(&transfers);
            let are_fan_out_batches = transfers
                .iter()
                .all(|transfer| transfer.fan_out_batch.is_some());
            let memory = self.reserve_memory(target, bytes).await?;
            let Transferred { below, gone } = self.deliver(target, first, transfers).await?;
            drop(memory);
            self.own.arrivals.record(target, below);
            delivered_bytes += bytes;
            if are_fan_out_batches
                && below < first + TRANSFERS_MAX as u64
                && delivered_bytes < LINGER_BYTES_MAX
                && let Ok(more) = timeout(LINGER, self.next(target, below)).await
            {
                transfers = more?;
                self.withhold_repairable(target, &mut transfers).await?;
                if let Ok(more_bytes) = self.admit(target, &mut transfers) {
                    bytes = more_bytes;
                    continue;
                }
            }
            let target_shard = target.0.into();
            let truncate = Operation::TruncateOutbox(TruncateOutbox {
                target_shard,
                below,
                gone,
            });
            self.propose(self.own.id, truncate).await?;
            self.record_dead_letters(dead_letters);
            return Ok(());
        }
    }

    /// Ends the batch before the first stub whose body may still exist. Its delivery would make the
    /// other replicas delete their copies.
    async fn withhold_repairable(
        &self,
        target: ShardId,
        transfers: &mut Vec<Transfer>,
    ) -> Result<(), ServiceError> {
        let has_stub = |it: &&Transfer| it.message.iter().any(|it| is_stub(&it.envelope));
        let numbers = Vec::from_iter(transfers.iter().filter(has_stub).map(|it| it.number));
        if numbers.is_empty() {
            return Ok(());
        }
        let key = |number: &u64| outbox_key(&self.node.store, self.own.id, target, *number);
        let keys: Result<Vec<_>, _> = numbers.iter().map(key).collect();
        let outcomes = self.gateway.repair(&keys.map_err(failed_read)?).await;
        let mut outcomes = numbers.into_iter().zip(outcomes.map_err(failed_read)?);
        if let Some((first, _)) = outcomes.find(|(_, outcome)| *outcome != RepairOutcome::Lost) {
            transfers.retain(|transfer| transfer.number < first);
        }
        match transfers.is_empty() {
            true => Err(unavailable("a damaged message is being repaired")),
            false => Ok(()),
        }
    }

    fn read(&self, target: ShardId, from: u64) -> Result<Vec<Transfer>, ServiceError> {
        read_outbox(
            &self.node.store,
            self.own.id,
            target,
            from,
            TRANSFERS_MAX,
            BYTES_MAX,
        )
        .map_err(failed_read)
    }

    /// Waits until the outbox contains transfers numbered `from` or higher, and returns them.
    async fn next(&self, target: ShardId, from: u64) -> Result<Vec<Transfer>, ServiceError> {
        let mut waiting = self.own.transfers.clone();
        loop {
            waiting.mark_unchanged();
            let transfers = self.read(target, from)?;
            if !transfers.is_empty() {
                return Ok(transfers);
            }
            waiting
                .changed()
                .await
                .map_err(|_| unavailable("node is stopping"))?;
        }
    }

    /// Delivers a batch of transfers to `target`.
    ///
    /// `settled_below` tells the target which transfers have already been removed from the outbox,
    /// so that it can discard their results.
    async fn deliver(
        &self,
        target: ShardId,
        settled_below: u64,
        transfers: Vec<Transfer>,
    ) -> Result<Transferred, ServiceError> {
        let accept = AcceptTransfers {
            source_shard: self.own.id.0.into(),
            settled_below,
            transfers,
        };
        let partitions = accept.transfers.iter().flat_map(targets_of);
        let queues = BTreeSet::from_iter(partitions.map(|partition| QueueId(partition.queue)));
        for queue in &queues {
            self.node.work.purge_first(*queue, target).await?;
        }
        if let Some(transferred) = self.accept(target, accept.clone()).await? {
            return Ok(transferred);
        }
        for queue in queues {
            self.configure_queue(target, queue).await?;
        }
        let again = self.accept(target, accept).await?;
        again.ok_or(unavailable(
            "the shard has not received the queue's settings yet",
        ))
    }

    fn record_dead_letters(&self, dead_letters: BTreeMap<QueueId, usize>) {
        for (source, count) in dead_letters {
            // Do not record metrics for a queue that has since been deleted.
            if let Ok(Some(source)) = self.node.meta.live_queue(source) {
                self.node.traffic.dead_letters(&source, count);
            }
        }
    }

    /// Proposes the transfers to the target shard. Returns `None` if that shard has not received
    /// the settings for one of the destination queues yet.
    async fn accept(
        &self,
        target: ShardId,
        accept: AcceptTransfers,
    ) -> Result<Option<Transferred>, ServiceError> {
        let accept = Operation::AcceptTransfers(accept);
        match self.propose(target, accept).await {
            Ok(Kind::Transferred(transferred)) => Ok(Some(transferred)),
            Ok(other) => Err(unexpected(&other)),
            Err(OperationError::Rejected(RejectionReason::VersionUnknown)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Sends a queue's settings to a shard, or notifies the shard that the queue has been deleted.
    async fn configure_queue(&self, shard: ShardId, queue: QueueId) -> Result<(), ServiceError> {
        let mut info = self.node.meta.live_queue(queue)?;
        if info.is_none() {
            // The local replica may be stale, so confirm that the queue is really gone.
            self.node.meta.confirm().await?;
            info = self.node.meta.live_queue(queue)?;
        }
        let operation = match info {
            Some(info) => self.node.meta.configure(&info)?,
            None => Operation::Drop(DropQueue { queue: queue.0 }),
        };
        self.propose(shard, operation).await?;
        Ok(())
    }

    async fn propose(&self, shard: ShardId, operation: Operation) -> Result<Kind, OperationError> {
        Ok(self
            .node
            .shards
            .require(shard)?
            .session
            .propose(operation)
            .await?
            .kind)
    }
}

/// Counts how many of the transfers are moving a message to a dead-letter queue, grouped by source
/// queue.
fn count_dead_letters(transfers: &[Transfer]) -> BTreeMap<QueueId, usize> {
    let mut counts = BTreeMap::new();
    for message in transfers.iter().filter_map(|it| it.message.as_ref()) {
        if let (Some(source), None) = (&message.source, &message.r#move) {
            *counts.entry(QueueId(source.queue)).or_default() += 1;
        }
    }
    counts
}
