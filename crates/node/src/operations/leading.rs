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
    pub(super) async fn ask_leader<T, Here, There>(
        &self,
        partition: PartitionId,
        deadline: Instant,
        here: impl Fn() -> Here,
        there: impl Fn(NodeId) -> There,
    ) -> Result<T, ServiceError>
    where
        Here: Future<Output = Result<T, Option<NodeId>>>,
        There: Future<Output = Result<T, SubmitError>>,
    {
        let shard = self.shard_of(partition)?;
        loop {
            let leader = match here().await {
                Ok(answer) => return Ok(answer),
                Err(leader) => leader,
            };
            if let Some(leader) = leader.filter(|leader| *leader != shard.group.node()) {
                let answer = tokio::select! {
                    answer = there(leader) => answer,
                    () = self.cluster.view.cut_off() => Err(SubmitError::OutcomeUnknown),
                };
                if let Ok(answer) = answer {
                    return Ok(answer);
                }
            }
            if self.cluster.view.is_cut_off() || Instant::now() >= deadline {
                return Err(unavailable("could not reach the leader of the shard"));
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Processes the expired timers of a partition by proposing a tick, if any are due.
    ///
    /// Fails if this node is not the leader of the shard. The error contains the current leader, if
    /// known.
    pub(super) async fn let_due_happen(
        &self,
        shard: &ShardHandle,
        partition: PartitionId,
    ) -> Result<(), Option<NodeId>> {
        leads(shard)?;
        let due = shard.readiness.status(partition).next_due;
        if due.is_some_and(|due| due <= shard.log_clock.now()) {
            let tick = Tick {
                partitions: vec![partition.into()],
            };
            let ticked = shard.session.propose(Operation::Tick(tick)).await;
            ticked.map_err(|_| None)?;
            leads(shard)?;
        }
        Ok(())
    }
}

/// Checks that this node is the shard's leader and may serve reads from its local state. The error
/// contains the current leader, if known.
pub(super) fn leads(shard: &ShardHandle) -> Result<(), Option<NodeId>> {
    if shard.group.can_serve_locally() {
        Ok(())
    } else {
        Err(shard.group.leadership().leader)
    }
}
