//! Gives the leadership balancer access to the Raft groups that this node leads.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use squorum_cluster::{Leaderships, LedGroup};
use squorum_consensus::{RaftGroup, TransferError};
use squorum_meta::plan::Transfer;

use crate::node::Node;

/// The Raft groups of this node.
pub(super) struct NodeLeaderships(pub(super) Arc<Node>);

impl Leaderships for NodeLeaderships {
    fn led(&self) -> Vec<LedGroup> {
        // A node that is shutting down transfers all of its leaderships itself.
        if self.0.gateway.is_draining() {
            return Vec::new();
        }
        let shards = self
            .0
            .shards
            .replicas()
            .into_iter()
            .filter_map(|shard| led(&shard.group));
        led(&self.0.meta.group).into_iter().chain(shards).collect()
    }

    fn has_store_damage(&self) -> bool {
        self.0.damage.store_damage().is_some()
    }

    fn transfer(&self, transfer: Transfer) -> BoxFuture<'_, Result<(), TransferError>> {
        let Transfer { group, to } = transfer;
        match group.shard() {
            None => self.0.meta.group.transfer_leadership(to).boxed(),
            Some(shard) => match self.0.shards.replica(shard) {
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
