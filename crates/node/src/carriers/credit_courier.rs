//! Carries the reports of a shard's partitions to their ledgers, and the loans of its ledgers to
//! their partitions. This runs on the leader of each shard. See ADR 35.
//!
//! All decisions are made in `apply`, so a notice may be lost, repeated or sent by a deposed leader.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{BoxFuture, join_all};
use futures::stream::FuturesUnordered;
use squorum_queue::read_credit_notices;
use squorum_types::PartitionId;
use squorum_types::service::ServiceError;
use tokio::time::sleep;

use crate::error::{failed_read, unavailable};
use crate::operations::Gateway;
use crate::shards::Replica;

/// Minimum time between two notices of one partition. The changes in between share a notice.
const PAUSE: Duration = Duration::from_millis(2);
const RETRY_PAUSE: Duration = Duration::from_millis(200);

pub struct CreditCourier {
    pub own: Arc<Replica>,
    pub gateway: Arc<Gateway>,
}

impl CreditCourier {
    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let (readiness, mut leadership) =
                (&self.own.readiness, self.own.group.watch_leadership());
            // Each partition has at most one notice in progress, so a slow shard delays only its own queues.
            let (mut busy, mut sending) = (BTreeSet::new(), FuturesUnordered::new());
            loop {
                let is_leader = leadership.borrow_and_update().ready_to_serve;
                if is_leader {
                    for partition in readiness.take_unsent_credit(&busy) {
                        busy.insert(partition);
                        sending.push(self.send(partition));
                    }
                }
                tokio::select! {
                    biased;
                    Some(partition) = sending.next() => {
                        busy.remove(&partition);
                    }
                    changed = leadership.changed() => if changed.is_err() {
                        return;
                    },
                    () = readiness.credit_changed(), if is_leader => {}
                }
            }
        })
    }

    async fn send(&self, partition: PartitionId) -> PartitionId {
        match self.try_send(partition).await {
            Ok(()) | Err(ServiceError::QueueDoesNotExist) => sleep(PAUSE).await,
            Err(error) => {
                tracing::debug!(queue = %partition.queue, %error, "could not exchange credit; will retry");
                sleep(RETRY_PAUSE).await;
                self.own.readiness.return_unsent_credit(partition);
            }
        }
        partition
    }

    async fn try_send(&self, partition: PartitionId) -> Result<(), ServiceError> {
        let gateway = &self.gateway;
        let notices = read_credit_notices(&gateway.node.store, self.own.id, partition);
        let notices = notices.map_err(failed_read)?;
        if notices.is_empty() {
            return Ok(());
        }
        // The shard can learn of a queue before this node's replica of the metadata does.
        let queue = gateway.node.meta.queue(partition.queue)?;
        let queue = queue.ok_or(unavailable("this node does not know the queue"))?;
        let sends = notices.into_iter();
        let sends = sends.map(|notice| gateway.send_credit_notice(&queue, partition, notice));
        let results = join_all(sends).await;
        results.into_iter().try_for_each(|result| result.map(drop))
    }
}
