//! This node's interface to one shard.

use std::sync::Arc;

use squorum_cluster::LogClock;
use squorum_consensus::{Group, StartError};
use squorum_queue::Limits;
use squorum_store::Store;
use squorum_types::{GroupId, ShardId};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::leader::LeaderClient;
use super::pending_sends::PendingSends;
use super::proposer::{Proposer, ProposerHandle};
use super::route::Route;
use super::session::{GatewaySession, SessionHandle};
use crate::replicas::{
    Arrivals, Digests, GroupParts, Incidents, Outcomes, ReadinessIndex, ShardState,
};

/// A handle for proposing operations to a shard and inspecting its local replica. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct ShardHandle {
    pub(crate) group: Group<Outcomes>,
    pub(crate) readiness: ReadinessIndex,
    pub(crate) log_clock: LogClock,
    pub(crate) digests: Digests,
    /// Number of messages in the local replica's outbox that are waiting for transfer to other
    /// shards.
    pub(crate) transfers: watch::Receiver<u64>,
    pub(crate) arrivals: Arrivals,
    pub(crate) incidents: Incidents,
    /// The feature level of the local replica. It is safe to propose any command that this level
    /// enables, regardless of which node is the leader.
    pub(crate) feature_level: watch::Receiver<u32>,
    /// The proposer, which accepts batches from other nodes' gateways while this node is the
    /// leader.
    pub(crate) proposer: ProposerHandle,
    /// The session through which this node's gateway reaches the current leader.
    pub(crate) session: SessionHandle,
    /// A separate session that is used only for publishes. A publish has to wait for other shards,
    /// and would hold up other operations if it shared their session.
    pub(crate) publish_session: SessionHandle,
    pub(crate) sends: PendingSends,
}

impl ShardHandle {
    /// Starts the shard and spawns its tasks, which run until `shutdown` is signalled.
    pub(crate) async fn start<S: Store>(
        parts: &GroupParts<S>,
        leaders: &LeaderClient,
        id: ShardId,
        limits: Limits,
        shutdown: &watch::Receiver<bool>,
        tasks: &mut JoinSet<()>,
    ) -> Result<ShardHandle, StartError> {
        let (readiness, digests) = (ReadinessIndex::default(), Digests::default());
        let log_clock = LogClock::new(parts.clocks.clone());
        let state = ShardState::open(
            &parts.store,
            id,
            limits,
            readiness.clone(),
            digests.clone(),
            log_clock.clone(),
            Arc::clone(&parts.metrics),
        )?
        .metered(&parts.store, &parts.quotas)?;
        let (transfers, feature_level) = (state.watch_transfers(), state.watch_feature_level());
        let (arrivals, incidents) = (state.arrivals(), state.incidents());
        let group = parts.start_group(GroupId::for_shard(id), state).await?;
        let (run, proposer) = Proposer::new(
            group.clone(),
            readiness.clone(),
            arrivals.clone(),
            log_clock.clone(),
            Arc::clone(&parts.metrics),
        );
        tasks.spawn(run.run(shutdown.clone()));
        let route = Route {
            shard: id,
            group: group.clone(),
            proposer: proposer.clone(),
            leaders: leaders.clone(),
            view: parts.view.clone(),
            metrics: Arc::clone(&parts.metrics),
        };
        let mut start_session = || {
            let (run, session) = GatewaySession::new(
                route.clone(),
                Arc::clone(&parts.entropy),
                parts.fence.clone(),
            );
            tasks.spawn(run.run(shutdown.clone()));
            session
        };
        Ok(ShardHandle {
            group,
            readiness,
            log_clock,
            digests,
            transfers,
            arrivals,
            incidents,
            feature_level,
            proposer,
            session: start_session(),
            publish_session: start_session(),
            sends: PendingSends::default(),
        })
    }
}
