//! The table of all shards.

use std::sync::{Arc, OnceLock};

use squorum_cluster::tasks::Tasks;
use squorum_cluster::{ClusterView, MembershipWatch};
use squorum_meta::{ClusterMembership, SHARDS_MAX};
use squorum_types::service::ServiceError;
use squorum_types::{Entropy, Feature, ShardId};
use tokio::sync::{Mutex, MutexGuard, watch};

use super::{Pacing, Replica, ShardHandle};
use crate::error::unavailable;
use crate::metrics::NodeMetrics;
use crate::proposals::{Delays, LeaderClient};
use crate::restore_fence::RestoreFence;

/// The parts of the node that every shard handle uses.
#[derive(Clone)]
pub struct ShardContext {
    pub membership: MembershipWatch,
    pub view: ClusterView,
    pub leaders: LeaderClient,
    pub delays: Delays,
    pub entropy: Arc<dyn Entropy>,
    pub fence: RestoreFence,
    pub metrics: Arc<NodeMetrics>,
    /// Signaled when a shard starts or stops using its local replica, and when a queue gains
    /// partitions. Waiting polls then register again.
    pub routing: watch::Sender<()>,
    pub tasks: Tasks,
    /// The feature level that a shard must have before it accepts commands. It is the initial level
    /// of the cluster, but at least the minimum level.
    pub required_level: u32,
}

/// The handles of all shards, each of which is created on first use. Cheap to clone.
#[derive(Clone)]
pub struct Shards(Arc<Table>);

struct Table {
    context: ShardContext,
    initial_count: u16,
    handles: Box<[OnceLock<ShardHandle>]>,
    removals: Mutex<()>,
}

impl Shards {
    /// Creates the table of a cluster that was bootstrapped with `initial_count` shards.
    pub fn new(context: ShardContext, initial_count: u16) -> Shards {
        let slots = 0..initial_count.max(SHARDS_MAX);
        Shards(Arc::new(Table {
            context,
            initial_count,
            handles: slots.map(|_| OnceLock::new()).collect(),
            removals: Mutex::default(),
        }))
    }

    /// Returns the number of shards that the cluster was bootstrapped with.
    pub(crate) fn initial_count(&self) -> u16 {
        self.0.initial_count
    }

    pub(crate) fn membership(&self) -> Arc<ClusterMembership> {
        self.0.context.membership.get()
    }

    pub fn delays(&self) -> &Delays {
        &self.0.context.delays
    }

    /// Returns the number of shards, including those that are not open yet.
    pub fn count(&self) -> u16 {
        self.membership().placement.shard_count()
    }

    /// Returns the handle of a shard, or `None` if this node has not heard of the shard.
    pub fn get(&self, id: ShardId) -> Option<&ShardHandle> {
        let slot = self.0.handles.get(usize::from(id.0))?;
        slot.get().or_else(|| {
            let start = || ShardHandle::start(id, &self.0.context);
            (id.0 < self.count()).then(|| slot.get_or_init(start))
        })
    }

    /// Like [`get`](Self::get), but returns an error that a client can retry.
    pub(crate) fn require(&self, id: ShardId) -> Result<&ShardHandle, ServiceError> {
        self.get(id)
            .ok_or_else(|| unavailable("this node has not learned of the shard yet"))
    }

    /// Returns the handles of all shards in order.
    pub fn iter(&self) -> impl Iterator<Item = &ShardHandle> {
        (0..self.count()).filter_map(|id| self.get(ShardId(id)))
    }

    /// Returns `true` if every shard that stores queues has enabled `feature`.
    pub(crate) fn all_have(&self, feature: Feature) -> bool {
        self.iter()
            .all(|it| it.has_feature(feature) || !it.is_open())
    }

    /// Returns a shard that has a live majority, but whose local replica is below the required
    /// feature level.
    pub fn unconverted(&self) -> Option<&ShardHandle> {
        self.iter().find(|shard| {
            let is_low = |it: Arc<Replica>| it.level() < shard.context.required_level;
            shard.current_replica().is_some_and(is_low)
                && shard.is_open()
                && shard.is_available()
                && !shard.context.view.is_cut_off()
        })
    }

    pub fn replica(&self, id: ShardId) -> Option<Arc<Replica>> {
        self.0.handles.get(usize::from(id.0))?.get()?.replica()
    }

    /// Returns the replicas that are running on this node, ordered by shard. A replica that is
    /// being added may still be empty.
    pub fn replicas(&self) -> Vec<Arc<Replica>> {
        let handles = self.0.handles.iter().filter_map(OnceLock::get);
        handles.filter_map(|shard| shard.replica()).collect()
    }

    /// Returns the pacing of this node's session with each shard that it has submitted a batch to.
    pub fn pacing(&self) -> Vec<(ShardId, Pacing)> {
        let handles = self.0.handles.iter().filter_map(OnceLock::get);
        let all = handles.map(|it| (it.id, it.session.pacing()));
        all.filter(|(_, it)| !it.round.is_zero()).collect()
    }

    /// Waits until the shards have learned which of this node's receives reached their clients. This
    /// gives up after the time that a failover takes.
    pub async fn settle_receives(&self) {
        let settled = async {
            for shard in self.0.handles.iter().filter_map(OnceLock::get) {
                shard.session.settled().await;
            }
        };
        let limit = self.0.context.view.limits().transfer();
        if tokio::time::timeout(limit, settled).await.is_err() {
            tracing::info!("stopping before every receive was confirmed or undone");
        }
    }

    /// Waits until no replica is being stopped or deleted, and prevents both until the guard is
    /// dropped.
    pub async fn lock_removals(&self) -> MutexGuard<'_, ()> {
        self.0.removals.lock().await
    }

    /// See [`ShardContext::routing`].
    pub(crate) fn watch_routing(&self) -> watch::Receiver<()> {
        self.0.context.routing.subscribe()
    }
}
