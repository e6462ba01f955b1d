//! Reads the state of a partition from the leader of its shard.
//!
//! These reads do not go through the log. The only command that they may propose is a tick, which
//! processes expired timers.

use std::time::Duration;

use squorum_proto::queue::Tick;
use squorum_proto::queue::command::Operation;
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, PartitionId};
use tokio::time::Instant;

use crate::error::unavailable;
use crate::operations::Gateway;
use crate::proposals::{ShardHandle, SubmitError};

/// Delay between attempts to reach the leader of a partition.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

impl<S: Store> Gateway<S> {
    /// Runs a query on the leader of the partition's shard, retrying until `deadline`.
    ///
    /// `local` is tried first. If it reports that another node is the leader, `remote` is called
    /// with that node's ID.
    pub(super) async fn query_leader<T, Local, Remote>(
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
        let shard = self.shard_of(partition)?;
        loop {
            let leader = match local().await {
                Ok(response) => return Ok(response),
                Err(leader) => leader,
            };
            if let Some(leader) = leader.filter(|leader| *leader != shard.group.node()) {
                let response = tokio::select! {
                    response = remote(leader) => response,
                    () = self.cluster.view.cut_off() => Err(SubmitError::OutcomeUnknown),
                };
                if let Ok(response) = response {
                    return Ok(response);
                }
            }
            if self.cluster.view.is_cut_off() || Instant::now() >= deadline {
                return Err(unavailable("could not reach the leader of the shard"));
            }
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
        partition: PartitionId,
    ) -> Result<(), Option<NodeId>> {
        check_leader(shard)?;
        let due = shard.readiness.status(partition).next_due;
        if due.is_some_and(|due| due <= shard.log_clock.now()) {
            let tick = Tick {
                partitions: vec![partition.into()],
            };
            let ticked = shard.session.propose(Operation::Tick(tick)).await;
            ticked.map_err(|_| None)?;
            check_leader(shard)?;
        }
        Ok(())
    }
}

/// Checks that this node is the shard's leader and may serve reads from its local state. The error
/// contains the current leader, if known.
pub(super) fn check_leader(shard: &ShardHandle) -> Result<(), Option<NodeId>> {
    if shard.group.can_serve_locally() {
        Ok(())
    } else {
        Err(shard.group.leadership().leader)
    }
}
