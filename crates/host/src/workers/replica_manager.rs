//! Starts and deletes this node's replicas as the placement changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::stopped;
use squorum_consensus::InitializeError;
use squorum_meta::{ClusterMembership, GroupPlacement};
use squorum_node::carriers::{CreditCourier, OutboxRelay, Ticker};
use squorum_node::disk_admission::DiskAdmission;
use squorum_node::error::NodeError;
use squorum_node::operations::WeakGateway;
use squorum_node::proposals::MetaHandle;
use squorum_node::replicas::GroupParts;
use squorum_node::shards::WorkDriver;
use squorum_node::shards::{Replica, ShardHandle, Shards};
use squorum_node::traffic::Traffic;
use squorum_types::{GroupId, NodeId, ShardId, Timestamp};
use tokio::sync::{Semaphore, watch};

use super::shard_restart::{pending_restart, restart_alone};

const INTERVAL: Duration = Duration::from_millis(250);

pub(crate) struct ReplicaManager {
    pub(crate) parts: GroupParts,
    pub(crate) gateway: WeakGateway,
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
    pub(crate) work: WorkDriver,
    pub(crate) disks: Arc<DiskAdmission>,
    /// The limit that the outbox relays of all replicas share.
    pub(crate) deliveries: Arc<Semaphore>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

/// The log cannot free any segment while it has the entries of a stopped replica. Such a replica is
/// therefore only kept for other nodes until this much more has been written.
const OFFER_LOG_BYTES_MAX: u64 = 128 << 20;

/// A replica that has stopped for good but has not been deleted yet.
#[derive(Clone, Copy, Debug)]
struct Deletion {
    tombstone_index: u64,
    /// The number of bytes that the log had written when the replica stopped.
    written_bytes: u64,
}

type Deletions = BTreeMap<ShardId, Deletion>;

impl ReplicaManager {
    /// Runs until shutdown. A replica is never left half started or half stopped.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        for replica in self.shards.replicas() {
            self.spawn_carriers(replica);
        }
        let (mut membership, mut deletions) = (self.parts.membership.watch(), Deletions::new());
        loop {
            if let Err(error) = self.round(&mut deletions, &mut shutdown).await {
                return (self.on_fatal)(format!("could not start a replica: {error}"));
            }
            tokio::select! {
                biased;
                () = stopped(&mut shutdown) => return,
                () = membership.changed() => {}
                () = tokio::time::sleep(INTERVAL) => {}
            }
        }
    }

    async fn round(
        &self,
        deletions: &mut Deletions,
        shutdown: &mut watch::Receiver<bool>,
    ) -> Result<(), NodeError> {
        let known = self.parts.membership.watch().get();
        let mut surplus = Vec::new();
        for shard in self.shards.iter() {
            let is_holder = known.holds(self.parts.node, shard.group_id());
            match shard.replica() {
                Some(replica) if pending_restart(&known, &replica).is_some() => {
                    self.restart(shard, replica, deletions, shutdown).await?;
                }
                Some(replica) => {
                    register(shard, replica, &known);
                    surplus.extend(self.tombstone_index(&known, shard.id).map(|_| shard));
                }
                None if is_holder && !deletions.contains_key(&shard.id) => {
                    self.start(shard).await?
                }
                None => {}
            }
        }
        // Stop one replica per round, so that an unreachable metadata group delays nothing else.
        if let Some(shard) = surplus.first() {
            deletions.extend(
                self.stop(shard, shutdown)
                    .await?
                    .map(|index| (shard.id, self.deletion(index))),
            );
        }
        for (id, deletion) in deletions.clone() {
            let group = GroupId::for_shard(id);
            // A shard that has been given back cannot wait, because its new replica has to start.
            if !known.holds(self.parts.node, group) && self.is_needed(id, deletion, shutdown).await
            {
                continue;
            }
            match self
                .parts
                .delete_replica(group, deletion.tombstone_index)
                .await
            {
                Ok(()) => {
                    tracing::info!(%group, "deleted a replica that has moved to another node");
                    deletions.remove(&id);
                }
                Err(error) => {
                    tracing::warn!(%group, %error, "could not delete a replica; will retry")
                }
            }
        }
        Ok(())
    }

    fn deletion(&self, tombstone_index: u64) -> Deletion {
        Deletion {
            tombstone_index,
            written_bytes: self.parts.log.health().written_bytes,
        }
    }

    /// Offers a stopped replica to the shard's holders. Returns `true` if it should be kept, because
    /// it may still have the last intact copy of a message.
    async fn is_needed(
        &self,
        shard: ShardId,
        deletion: Deletion,
        shutdown: &mut watch::Receiver<bool>,
    ) -> bool {
        let Some(gateway) = self.gateway.get() else {
            return true;
        };
        let is_done = tokio::select! {
            biased;
            () = stopped(shutdown) => return true,
            is_done = gateway.offer_replica(shard) => is_done,
        };
        !is_done
            && self.parts.log.health().written_bytes < deletion.written_bytes + OFFER_LOG_BYTES_MAX
    }

    async fn start(&self, shard: &ShardHandle) -> Result<(), NodeError> {
        let known = self.parts.membership.watch().get();
        self.spawn_carriers(start_replica(&self.parts, shard, &known).await?);
        tracing::info!(group = %shard.group_id(), "started a replica");
        Ok(())
    }

    /// Restarts a recovered shard with this node as its only voter. If the metadata group or the time
    /// is unavailable, this does nothing, and the next round tries again.
    async fn restart(
        &self,
        shard: &ShardHandle,
        replica: Arc<Replica>,
        deletions: &mut Deletions,
        shutdown: &mut watch::Receiver<bool>,
    ) -> Result<(), NodeError> {
        let is_confirmed = tokio::select! {
            biased;
            () = stopped(shutdown) => false,
            confirmed = self.meta.confirm() => confirmed.is_ok(),
        };
        let known = self.parts.membership.watch().get();
        let restart = pending_restart(&known, &replica).filter(|_| is_confirmed);
        let Some((restart, wall)) = restart.zip(self.parts.clocks.wall(Timestamp(0))) else {
            return Ok(());
        };
        let removing = self.shards.lock_removals().await;
        shard.set_replica(None, false);
        replica.stop().await;
        drop(removing);
        if restart_alone(&self.parts, shard.id, restart, wall).await? {
            return self.start(shard).await;
        }
        deletions.insert(shard.id, self.deletion(0));
        Ok(())
    }

    /// Stops a replica that the placement no longer lists. Returns the index for its tombstone if it
    /// may be deleted.
    ///
    /// The placement is confirmed after the replica has stopped. If the shard is given back to this
    /// node at any later time, its leader can therefore only reach the new, empty replica.
    async fn stop(
        &self,
        shard: &ShardHandle,
        shutdown: &mut watch::Receiver<bool>,
    ) -> Result<Option<u64>, NodeError> {
        let is_surplus = self.confirm_surplus(shard.id, shutdown).await.is_some();
        let Some(replica) = shard.replica().filter(|_| is_surplus) else {
            return Ok(None);
        };
        let removing = self.shards.lock_removals().await;
        shard.set_replica(None, false);
        replica.stop().await;
        drop(removing);
        let settled_index = self.confirm_surplus(shard.id, shutdown).await;
        if settled_index.is_none() && !*shutdown.borrow() {
            self.start(shard).await?;
        }
        Ok(settled_index)
    }

    /// Confirms with the metadata group that this node no longer holds the shard. Returns a log
    /// index at which the shard's configuration did not contain this node.
    async fn confirm_surplus(
        &self,
        id: ShardId,
        shutdown: &mut watch::Receiver<bool>,
    ) -> Option<u64> {
        tokio::select! {
            biased;
            () = stopped(shutdown) => return None,
            confirmed = self.meta.confirm() => confirmed.ok()?,
        }
        self.tombstone_index(&self.parts.membership.watch().get(), id)
    }

    /// Returns the index for the tombstone of the local replica, or `None` if the replica must stay.
    fn tombstone_index(&self, membership: &ClusterMembership, id: ShardId) -> Option<u64> {
        let placed = membership.placement.shard(id)?;
        (placed.is_surplus(self.parts.node)).then_some(placed.settled_index)
    }

    /// Spawns the workers that carry messages and credit to other shards.
    fn spawn_carriers(&self, replica: Arc<Replica>) {
        let relay = OutboxRelay {
            own: Arc::clone(&replica),
            store: self.parts.store.clone(),
            shards: self.shards.clone(),
            meta: self.meta.clone(),
            work: self.work.clone(),
            disks: Arc::clone(&self.disks),
            deliveries: Arc::clone(&self.deliveries),
            traffic: Arc::clone(&self.traffic),
            gateway: self.gateway.clone(),
        };
        replica.spawn(relay.run());
        let courier = CreditCourier {
            own: Arc::clone(&replica),
            gateway: self.gateway.clone(),
        };
        replica.spawn(courier.run());
    }
}

/// Starts the local replica of a shard. If this node is an initial voter of a new shard, it also
/// initializes the group.
pub(crate) async fn start_replica(
    parts: &GroupParts,
    shard: &ShardHandle,
    membership: &ClusterMembership,
) -> Result<Arc<Replica>, NodeError> {
    let replica = Replica::start(parts, shard).await?;
    replica.spawn(Ticker::new(&replica, shard.session.clone()).run());
    register(shard, Arc::clone(&replica), membership);
    let placed = membership.placement.shard(shard.id);
    if let Some(initial_voters) = placed.and_then(|it| voters_to_initialize(it, parts.node)) {
        match replica.group.initialize(initial_voters.clone()).await {
            // The group has a history already, which this node has or will receive from the leader.
            Ok(()) | Err(InitializeError::AlreadyInitialized) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(replica)
}

/// Returns the voters with which `node` should initialize a shard. Every initial voter must use the same
/// voters, regardless of where the shard has moved since, because their first entries share an ID.
fn voters_to_initialize(placed: &GroupPlacement, node: NodeId) -> Option<&BTreeSet<NodeId>> {
    Some(&placed.initial_voters)
        .filter(|initial_voters| !placed.is_open && initial_voters.contains(&node))
}

/// Registers a running replica, and decides whether the gateway may rely on it. A replica that is
/// joining may lag far behind, and one that is leaving stops receiving entries without notice.
fn register(shard: &ShardHandle, replica: Arc<Replica>, membership: &ClusterMembership) {
    let node = shard.node();
    let placed = membership.placement.shard(shard.id);
    let is_staying =
        placed.is_some_and(|it| it.replicas.contains(&node) && it.target.contains(&node));
    let is_current = is_staying || replica.is_leader();
    shard.set_replica(Some(replica), is_current);
}
