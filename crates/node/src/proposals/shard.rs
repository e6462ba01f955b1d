//! One shard on this node, for whoever proposes operations or looks at what it holds.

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
use crate::replicas::{Arrivals, Digests, GroupParts, Outcomes, ReadinessIndex, ShardState};

/// A shard's handle. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct ShardHandle {
    pub(crate) group: Group<Outcomes>,
    pub(crate) readiness: ReadinessIndex,
    pub(crate) log_clock: LogClock,
    pub(crate) digests: Digests,
    /// Messages that wait for other shards, as this replica has it.
    pub(crate) transfers: watch::Receiver<u64>,
    pub(crate) arrivals: Arrivals,
    /// The feature level that this replica has: what it allows may be proposed, by whoever leads.
    pub(crate) feature_level: watch::Receiver<u32>,
    /// For other nodes' gateways, if this node leads.
    pub(crate) proposer: ProposerHandle,
    /// For this node's gateway, whoever leads.
    pub(crate) session: SessionHandle,
    /// The same for publishes. Their answers wait for other shards, and nothing else shall wait with them.
    pub(crate) publish_session: SessionHandle,
    pub(crate) sends: PendingSends,
}

impl ShardHandle {
    /// Starts the shard; its tasks run until `shutdown`.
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
        let arrivals = state.arrivals();
        let group = parts.start_group(GroupId::of_shard(id), state).await?;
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
            let (run, session) = GatewaySession::new(route.clone(), Arc::clone(&parts.entropy));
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
            feature_level,
            proposer,
            session: start_session(),
            publish_session: start_session(),
            sends: PendingSends::default(),
        })
    }
}
