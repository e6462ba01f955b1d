//! A replica of a shard that is running on this node.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use squorum_cluster::LogClock;
use squorum_cluster::tasks::Tasks;
use squorum_consensus::{Group, StartError};
use squorum_types::{GroupId, PartitionId, ShardId};
use tokio::sync::watch;

use super::ShardHandle;
use crate::proposals::{Proposer, ProposerHandle, ShardLevel};
use crate::replicas::{
    Arrivals, Digests, GroupParts, Incidents, LoadMeter, Outcomes, ReadinessIndex, ShardState,
};

/// A partition has a backlog if its oldest message is this old.
const BACKLOG_AGE_MS: u64 = 10_000;

/// The local replica of a shard, and the in-memory state that is derived from it.
#[derive(Debug)]
pub struct Replica {
    pub id: ShardId,
    pub group: Group<Outcomes>,
    pub readiness: ReadinessIndex,
    pub log_clock: LogClock,
    pub digests: Digests,
    /// Number of messages in the outbox that are waiting for transfer to other shards.
    pub transfers: watch::Receiver<u64>,
    /// The space that the published messages in the outbox will take on each target shard.
    pub(crate) pending_copies: watch::Receiver<BTreeMap<ShardId, u64>>,
    pub(crate) arrivals: Arrivals,
    pub(crate) incidents: Incidents,
    pub load: LoadMeter,
    /// The proposer, which accepts batches from all gateways while this node is the leader.
    pub proposer: ProposerHandle,
    /// The tasks that end when the replica or the node stops.
    pub tasks: Tasks,
}

impl Replica {
    /// Starts the replica and its proposer. The caller must register it with `shard`.
    #[inline(never)]
    pub fn start<'a>(
        parts: &'a GroupParts,
        shard: &'a ShardHandle,
    ) -> BoxFuture<'a, Result<Arc<Replica>, StartError>> {
        Box::pin(async move {
            let (readiness, digests) = (ReadinessIndex::default(), Digests::default());
            let log_clock = LogClock::new(parts.clocks.clone());
            let state = ShardState::open(
                parts,
                shard.id,
                readiness.clone(),
                digests.clone(),
                log_clock.clone(),
            )?;
            let (transfers, pending_copies) =
                (state.watch_transfers(), state.watch_pending_copies());
            let level = ShardLevel {
                current: state.watch_feature_level(),
                required: shard.context.required_level,
            };
            let (arrivals, incidents, load) = (state.arrivals(), state.incidents(), state.load());
            let group = parts
                .start_group(GroupId::for_shard(shard.id), state)
                .await?;
            let (run, proposer) = Proposer::new(
                group.clone(),
                readiness.clone(),
                (arrivals.clone(), level),
                load.clone(),
                log_clock.clone(),
                shard.context.delays.clone(),
                Arc::clone(&parts.metrics),
            );
            let replica = Arc::new(Replica {
                id: shard.id,
                group,
                readiness,
                log_clock,
                digests,
                transfers,
                pending_copies,
                arrivals,
                incidents,
                load,
                proposer,
                tasks: shard.context.tasks.child(),
            });
            replica.tasks.spawn("proposer", run.run());
            Ok(replica)
        })
    }

    /// Returns the feature level of the replica. It is safe to propose any command that this level
    /// enables, regardless of which node is the leader.
    pub fn level(&self) -> u32 {
        self.proposer.level()
    }

    /// Stops the tasks and the Raft group. The replica writes nothing after this returns.
    pub async fn stop(&self) {
        self.tasks.stop().await;
        self.group.shutdown().await;
    }

    pub fn is_leader(&self) -> bool {
        self.group.leadership().leader == Some(self.group.node())
    }

    /// Returns `true` if the consumers of `partition` have fallen behind.
    pub fn has_backlog(&self, partition: PartitionId) -> bool {
        let (status, now) = (self.readiness.status(partition), self.log_clock.now());
        let is_old = (status.oldest_sent_at).is_none_or(|at| now.ms_since(at) >= BACKLOG_AGE_MS);
        is_old && status.messages() > 0
    }
}
