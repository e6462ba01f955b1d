//! Reads the state of a partition from the leader of its shard.
//!
//! These reads do not go through the log. The only command that they may propose is a tick, which
//! processes expired timers.

use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::Leadership;
use squorum_proto::queue::Tick;
use squorum_proto::queue::command::Operation;
use squorum_shares::Share;
use squorum_store::{StateStore, StoreError};
use squorum_types::service::ServiceError;
use squorum_types::{Claimant, NodeId, PartitionId, QueueId, ShardId};
use tokio::time::{Instant, timeout_at};

use crate::error::unavailable;
use crate::operations::Gateway;
use crate::proposals::SubmitError;
use crate::shards::{Replica, ShardHandle};

/// Delay between attempts to reach the leader of a partition.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// How long after its deadline an RPC is abandoned. The RPC normally times out by itself first.
const LEADER_GRACE: Duration = Duration::from_secs(1);

/// The error message returned when the limit on concurrent peeks has been reached.
pub const TOO_MANY_PEEKS: &str = "too many peek requests are in progress; try again later";

impl Gateway {
    /// Processes the expired timers of a partition, then runs `read` on the local replica.
    ///
    /// Returns `Ok(None)` if the deadline passes while waiting for other peeks to finish. Fails if
    /// this node is not the leader. The error contains the current leader, if known.
    pub async fn inspect_as_leader<T: Send + 'static>(
        &self,
        partition: PartitionId,
        deadline: Instant,
        read: impl FnOnce(&StateStore, ShardId) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<Option<T>, Option<NodeId>> {
        let (shard, replica) = self.replica_of(partition)?;
        // Acquire the share first, so that a waiting request does not hold any resources.
        let Some(_share) = self.admit_peek(partition.queue, deadline).await else {
            return Ok(None);
        };
        self.process_due_timers(shard, &replica, partition).await?;
        let found = self
            .inspect_replica(shard.id, partition, read)
            .await
            .ok_or(None)?;
        check_leader(&replica).map(|()| Some(found))
    }

    /// Waits until a queue may be read.
    pub async fn admit_peek(&self, queue: QueueId, deadline: Instant) -> Option<Share> {
        let share = self.limits.peeks.acquire(self.claimant_for(queue), 1);
        timeout_at(deadline, share).await.ok()
    }

    /// The leader does not know the caller of a forwarded read, so the read is charged to the queue
    /// and its account.
    pub(super) fn claimant_for(&self, queue: QueueId) -> Claimant {
        let info = self.node.meta.queue(queue).ok().flatten();
        Claimant::new(info.as_ref().map_or("", |it| it.account.as_str()), queue)
    }

    /// Returns the shard of a partition and its local replica. If there is no replica, the error
    /// contains the current leader, if known.
    pub(super) fn replica_of(
        &self,
        partition: PartitionId,
    ) -> Result<(&ShardHandle, Arc<Replica>), Option<NodeId>> {
        let shard = self.find_shard(partition).map_err(|_| None)?;
        let replica = shard.replica().ok_or_else(|| shard.leadership().leader)?;
        Ok((shard, replica))
    }

    /// Runs `read` on the local replica of a partition. Returns `None` if the read fails.
    pub async fn inspect_replica<T: Send + 'static>(
        &self,
        shard: ShardId,
        partition: PartitionId,
        read: impl FnOnce(&StateStore, ShardId) -> Result<T, StoreError> + Send + 'static,
    ) -> Option<T> {
        let store = self.node.store.clone();
        // Use a blocking thread, because a large disk read on a runtime thread would delay
        // heartbeats.
        let found = self.node.apply_on.run(move || read(&store, shard)).await;
        // We only need to log an error, because a state store failure stops the node anyway.
        let log = |error: &StoreError| {
            tracing::warn!(%error, %partition, "could not read the messages of a partition");
        };
        found.inspect_err(log).ok()
    }

    /// Runs a query on the leader of the partition's shard, retrying until `deadline`.
    ///
    /// `local` is tried first. If it fails and another node is the leader, `remote` is called with
    /// that node's ID.
    pub async fn query_leader<T, Local, Remote>(
        &self,
        partition: PartitionId,
        deadline: Instant,
        local: impl Fn() -> Local,
        remote: impl Fn(NodeId) -> Remote,
    ) -> Result<T, ServiceError>
    where
        Local: Future<Output = Result<T, Option<NodeId>>>,
        Remote: Future<Output = Result<T, SubmitError>>,
    {
        loop {
            if let Ok(response) = local().await {
                return Ok(response);
            }
            // Look up the shard every time, so that we notice if the queue has been deleted.
            let shard = self.find_shard(partition)?;
            let Leadership { leader, term, .. } = shard.leadership();
            if let Some(leader) = leader.filter(|leader| *leader != shard.node()) {
                let response = tokio::select! {
                    response = remote(leader) => response,
                    () = shard.check_until(deadline + LEADER_GRACE, |now| now.term > term) => {
                        Err(SubmitError::OutcomeUnknown)
                    }
                    () = self.node.view.cut_off() => Err(SubmitError::OutcomeUnknown),
                };
                if let Ok(response) = response {
                    return Ok(response);
                }
            }
            let is_cut_off = self.node.view.remains_cut_off().await;
            if is_cut_off || !shard.is_available() || Instant::now() >= deadline {
                return Err(unavailable("could not reach the leader of the shard"));
            }
            shard.search_leader();
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Checks whether any of the partition's timers have expired, and proposes a tick to process
    /// them if so.
    ///
    /// Fails if this node is not the leader of the shard. The error contains the current leader, if
    /// known.
    pub(super) async fn process_due_timers(
        &self,
        shard: &ShardHandle,
        replica: &Replica,
        partition: PartitionId,
    ) -> Result<(), Option<NodeId>> {
        check_leader(replica)?;
        let due = replica.readiness.status(partition).next_due;
        if due.is_some_and(|due| due <= replica.log_clock.now()) {
            let tick = Tick {
                partitions: vec![partition.into()],
            };
            let ticked = shard.session.propose(Operation::Tick(tick)).await;
            ticked.map_err(|_| None)?;
            check_leader(replica)?;
        }
        Ok(())
    }
}

/// Checks that this node is the shard's leader and may serve reads from its local state. The error
/// contains the current leader, if known.
pub(super) fn check_leader(replica: &Replica) -> Result<(), Option<NodeId>> {
    if replica.group.can_serve_locally() {
        Ok(())
    } else {
        Err(replica.group.leadership().leader)
    }
}
