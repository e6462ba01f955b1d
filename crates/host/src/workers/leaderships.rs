//! Gives the leadership balancer access to the Raft groups that this node leads.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use squorum_cluster::{Leaderships, LedGroup};
use squorum_consensus::{RaftGroup, TransferError};
use squorum_meta::plan::Transfer;
use squorum_node::damage::Damage;
use squorum_node::shards::Shards;
use tokio::sync::watch;

/// The Raft groups of this node.
pub(crate) struct NodeLeaderships {
    pub(crate) meta: RaftGroup,
    pub(crate) shards: Shards,
    /// Whether the node is shutting down. In that case it transfers all of its leaderships itself,
    /// and the balancer is not involved.
    pub(crate) draining: watch::Receiver<bool>,
    pub(crate) damage: Arc<Damage>,
}

impl Leaderships for NodeLeaderships {
    fn led(&self) -> Vec<LedGroup> {
        if *self.draining.borrow() {
            return Vec::new();
        }
        let shards = self
            .shards
            .replicas()
            .into_iter()
            .filter_map(|shard| led(&shard.group));
        led(&self.meta).into_iter().chain(shards).collect()
    }

    fn has_store_damage(&self) -> bool {
        self.damage.store_damage().is_some()
    }

    fn transfer(&self, transfer: Transfer) -> BoxFuture<'_, Result<(), TransferError>> {
        let Transfer { group, to } = transfer;
        match group.shard() {
            None => self.meta.transfer_leadership(to).boxed(),
            Some(shard) => match self.shards.replica(shard) {
                Some(replica) => async move { replica.group.transfer_leadership(to).await }.boxed(),
                None => std::future::ready(Err(TransferError::NotLeader { leader: None })).boxed(),
            },
        }
    }
}

fn led(group: &RaftGroup) -> Option<LedGroup> {
    if !group.can_serve_locally() {
        return None;
    }
    let others = group.replication().into_iter();
    let others = others.filter(|replica| replica.node != group.node());
    let followers = others.filter(|replica| replica.matched_index.is_some());
    Some(LedGroup {
        group: group.id(),
        followers: followers.map(|replica| replica.node).collect(),
    })
}
