//! Starts and deletes this node's replicas as the placement changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::warn_on_error;
use squorum_consensus::InitializeError;
use squorum_meta::{ClusterMembership, GroupPlacement};
use squorum_node::carriers::{CreditCourier, DELIVERY_BYTES_MAX, OutboxRelay, Ticker};
use squorum_node::error::NodeError;
use squorum_node::replicas::GroupParts;
use squorum_node::shards::{Replica, ShardHandle};
use squorum_types::{GroupId, NodeId, ShardId, Timestamp};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::shard_restart::{pending_restart, restart_alone};
use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(250);

struct ReplicaManager {
    node: Arc<Node>,
    /// The limit that the outbox relays of all replicas share.
    deliveries: Arc<Semaphore>,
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

/// Runs until the node stops. This must not be cancelled, which could leave a replica half started or
/// half stopped.
pub(super) async fn run(node: Arc<Node>) {
    let manager = ReplicaManager {
        node: Arc::clone(&node),
        deliveries: Arc::new(Semaphore::new(DELIVERY_BYTES_MAX)),
    };
    for replica in node.shards.replicas() {
        manager.spawn_carriers(replica);
    }
    let (mut membership, mut deletions) = (node.membership.clone(), Deletions::new());
    while !node.tasks.is_stopping() {
        if let Err(error) = manager.round(&mut deletions).await {
            return (node.on_fatal)(format!("could not start a replica: {error}"));
        }
        let changed = timeout(INTERVAL, membership.changed());
        node.tasks.unless_stopping(changed).await;
    }
}

impl ReplicaManager {
    async fn round(&self, deletions: &mut Deletions) -> Result<(), NodeError> {
        let known = self.node.membership.get();
        let mut surplus = Vec::new();
        for shard in self.node.shards.iter() {
            let is_holder = known.holds(self.node.parts.node, shard.group_id());
            match shard.replica() {
                Some(replica) if pending_restart(&known, &replica).is_some() => {
                    self.restart(shard, replica, deletions).await?;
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
                self.stop(shard)
                    .await?
                    .map(|index| (shard.id, self.deletion(index))),
            );
        }
        for (id, deletion) in deletions.clone() {
            let group = GroupId::for_shard(id);
            // A shard that has been given back cannot wait, because its new replica has to start.
            if !known.holds(self.node.parts.node, group) && self.is_needed(id, deletion).await {
                continue;
            }
            let deleted = self
                .node
                .parts
                .delete_replica(group, deletion.tombstone_index)
                .await;
            if warn_on_error("could not delete a replica; will retry", deleted).is_some() {
                tracing::info!(%group, "deleted a replica that has moved to another node");
                deletions.remove(&id);
            }
        }
        Ok(())
    }

    fn deletion(&self, tombstone_index: u64) -> Deletion {
        Deletion {
            tombstone_index,
            written_bytes: self.node.log.health().written_bytes,
        }
    }

    /// Offers a stopped replica to the shard's holders. Returns `true` if it should be kept, because
    /// it may still have the last intact copy of a message.
    async fn is_needed(&self, shard: ShardId, deletion: Deletion) -> bool {
        let offered = self.node.gateway.offer_replica(shard);
        let written_bytes = || self.node.log.health().written_bytes - deletion.written_bytes;
        let is_done = self.node.tasks.unless_stopping(offered).await;
        is_done.is_none_or(|is_done| !is_done && written_bytes() < OFFER_LOG_BYTES_MAX)
    }

    async fn start(&self, shard: &ShardHandle) -> Result<(), NodeError> {
        let known = self.node.membership.get();
        self.spawn_carriers(start_replica(&self.node.parts, shard, &known).await?);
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
    ) -> Result<(), NodeError> {
        let is_confirmed = self.confirm().await;
        let known = self.node.membership.get();
        let restart = pending_restart(&known, &replica).filter(|_| is_confirmed);
        let Some((restart, wall)) = restart.zip(self.node.parts.clocks.wall(Timestamp(0))) else {
            return Ok(());
        };
        let removing = self.node.shards.lock_removals().await;
        shard.set_replica(None, false);
        replica.stop().await;
        drop(removing);
        if restart_alone(&self.node.parts, shard.id, restart, wall).await? {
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
    async fn stop(&self, shard: &ShardHandle) -> Result<Option<u64>, NodeError> {
        let is_surplus = self.confirm_surplus(shard.id).await.is_some();
        let Some(replica) = shard.replica().filter(|_| is_surplus) else {
            return Ok(None);
        };
        let removing = self.node.shards.lock_removals().await;
        shard.set_replica(None, false);
        replica.stop().await;
        drop(removing);
        let settled_index = self.confirm_surplus(shard.id).await;
        if settled_index.is_none() && !self.node.tasks.is_stopping() {
            self.start(shard).await?;
        }
        Ok(settled_index)
    }

    /// Confirms with the metadata group that this node no longer holds the shard. Returns a log
    /// index at which the shard's configuration did not contain this node.
    async fn confirm_surplus(&self, id: ShardId) -> Option<u64> {
        if !self.confirm().await {
            return None;
        }
        self.tombstone_index(&self.node.membership.get(), id)
    }

    /// Returns `true` once the local metadata is known to be current.
    async fn confirm(&self) -> bool {
        let confirmed = self.node.tasks.unless_stopping(self.node.meta.confirm());
        matches!(confirmed.await, Some(Ok(_)))
    }

    /// Returns the index for the tombstone of the local replica, or `None` if the replica must stay.
    fn tombstone_index(&self, membership: &ClusterMembership, id: ShardId) -> Option<u64> {
        let placed = membership.placement.shard(id)?;
        (placed.is_surplus(self.node.parts.node)).then_some(placed.settled_index)
    }

    /// Spawns the workers that carry messages and credit to other shards.
    fn spawn_carriers(&self, replica: Arc<Replica>) {
        let relay = OutboxRelay {
            own: Arc::clone(&replica),
            node: Arc::clone(&self.node.subsystems),
            deliveries: Arc::clone(&self.deliveries),
            gateway: Arc::clone(&self.node.gateway),
        };
        replica.tasks.spawn("outbox-relay", relay.run());
        let courier = CreditCourier {
            own: Arc::clone(&replica),
            gateway: Arc::clone(&self.node.gateway),
        };
        replica.tasks.spawn("credit-courier", courier.run());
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
    replica
        .tasks
        .spawn("ticker", Ticker::new(&replica, shard.session.clone()).run());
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
