//! Suspends a long poll until messages are available.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_store::Store;
use squorum_types::PartitionId;
use squorum_types::measure::Entered;
use squorum_types::service::{Delivery, QueueInfo, ServiceError};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Wanted;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::replicas::{ReadinessIndex, ReceivePermit};

/// Initial backoff after a receive permit yields no messages. This happens if a poll on another
/// node received them first, or if the in-flight limit has been reached. The backoff doubles each
/// time.
const EMPTY_PAUSE_MIN: Duration = Duration::from_millis(10);
const EMPTY_PAUSE_MAX: Duration = Duration::from_millis(50);
/// Interval between queries to the leaders when the local readiness indexes cannot be used.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(200);
const CUT_OFF: &str = "this node cannot reach a majority of the cluster";

impl<S: Store> Gateway<S> {
    /// Waits until a local readiness index shows available messages, then receives them.
    ///
    /// Returns `None` if the deadline passes or the node starts to shut down.
    pub(super) async fn wait(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        wanted: &Wanted,
        deadline: Instant,
    ) -> Result<Option<Delivery>, ServiceError> {
        let mut draining = self.dispatch.draining.subscribe();
        let mut pause = EMPTY_PAUSE_MIN;
        while Instant::now() < deadline {
            let mut waiting = Waiting::new(self, partitions)?;
            let claim = tokio::select! {
                claim = tokio::time::timeout_at(deadline, waiting.claim()) => claim,
                () = self.cluster.view.cut_off() => return Err(unavailable(CUT_OFF)),
                () = stopped(&mut draining) => break,
            };
            let Ok(claim) = claim else { break };
            drop(waiting);
            let Some(claim) = claim else { continue };
            if let Some(delivery) = self.use_claim(queue, claim, wanted).await? {
                return Ok(Some(delivery));
            }
            tokio::time::sleep(pause).await;
            pause = (2 * pause).min(EMPTY_PAUSE_MAX);
            // Messages may have arrived in any partition during the backoff.
            for partition in partitions {
                if let Some(delivery) = self.look(queue, *partition, wanted).await? {
                    return Ok(Some(delivery));
                }
            }
        }
        self.check_majority().map(|()| None)
    }

    /// Waits for messages by querying the leaders periodically. This is used in standby, when the
    /// local readiness indexes are not updated.
    pub(super) async fn poll_leaders(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        wanted: &Wanted,
        deadline: Instant,
    ) -> Result<Delivery, ServiceError> {
        let _waiting = self.activity.metrics.polls_waiting.enter();
        loop {
            if let Some(delivery) = self.ask_all(queue, partitions, wanted, true).await? {
                return Ok(delivery);
            }
            self.check_majority()?;
            if Instant::now() >= deadline || *self.dispatch.draining.borrow() {
                return Ok(Delivery::empty());
            }
            tokio::time::sleep_until(deadline.min(Instant::now() + LEADER_POLL_INTERVAL)).await;
        }
    }

    /// Fails if this node cannot reach a majority. A partitioned node must not report that a queue
    /// is empty, because its replicas may be stale.
    pub(super) fn check_majority(&self) -> Result<(), ServiceError> {
        match self.cluster.view.is_cut_off() {
            true => Err(unavailable(CUT_OFF)),
            false => Ok(()),
        }
    }
}

/// The registration of a long poll with the readiness indexes of its partitions.
struct Waiting<'a> {
    claims: mpsc::Receiver<ReceivePermit>,
    parked: Vec<(&'a ReadinessIndex, PartitionId)>,
    _counted: Entered<'a>,
}

impl<'a> Waiting<'a> {
    fn new<S: Store>(
        gateway: &'a Gateway<S>,
        partitions: &[PartitionId],
    ) -> Result<Waiting<'a>, ServiceError> {
        let (waiter, claims) = mpsc::channel(1);
        let mut parked = Vec::with_capacity(partitions.len());
        for partition in partitions {
            parked.push((&gateway.shard_of(*partition)?.readiness, *partition));
        }
        for (readiness, partition) in &parked {
            readiness.wait(*partition, waiter.clone());
        }
        Ok(Waiting {
            claims,
            parked,
            _counted: gateway.activity.metrics.polls_waiting.enter(),
        })
    }

    async fn claim(&mut self) -> Option<ReceivePermit> {
        self.claims.recv().await
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.claims.close();
        // Drop any permit that arrived too late to be used, so that another waiting poll is woken.
        while let Ok(claim) = self.claims.try_recv() {
            drop(claim);
        }
        for (readiness, partition) in &self.parked {
            readiness.forget_waiters(*partition);
        }
    }
}
