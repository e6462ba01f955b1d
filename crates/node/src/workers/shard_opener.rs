//! Prepares a shard that was added to the cluster for its first queue. This runs on the shard's
//! leader.

use std::time::Duration;

use squorum_cluster::{MembershipWatch, stopped};
use squorum_meta::Command;
use squorum_meta::command::PlacementChange;
use squorum_types::service::ServiceError;
use squorum_types::{Feature, ShardId};
use tokio::sync::watch;

use crate::operations::{Gateway, WeakGateway};

const INTERVAL: Duration = Duration::from_millis(100);

pub(crate) struct ShardOpener {
    pub(crate) gateway: WeakGateway,
    pub(crate) membership: MembershipWatch,
}

impl ShardOpener {
    pub(crate) async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        loop {
            tokio::select! {
                biased;
                () = stopped(&mut shutdown) => return,
                () = self.round() => {}
            }
        }
    }

    async fn round(&mut self) {
        let membership = self.membership.get();
        let shards = membership.placement.shards();
        let closed = Vec::from_iter(shards.filter(|(_, it)| !it.is_open).map(|(id, _)| id));
        if closed.is_empty() {
            return self.membership.changed().await;
        }
        tokio::time::sleep(INTERVAL).await;
        let Some(gateway) = self.gateway.get() else {
            return;
        };
        for id in closed {
            if let Err(error) = open(&gateway, id).await {
                tracing::debug!(shard = id.0, %error, "could not open a new shard; will retry");
            }
        }
    }
}

/// Opens the shard if this node leads it and it supports lists of partitions.
async fn open(gateway: &Gateway, id: ShardId) -> Result<(), ServiceError> {
    let meta = &gateway.groups.meta;
    let is_ready = gateway.groups.shards.replica(id).is_some_and(|replica| {
        let level = *replica.feature_level.borrow();
        replica.group.can_serve_locally() && Feature::Placement.is_enabled_at(level)
    });
    if is_ready {
        gateway.adopt_restore(id).await?;
        let open = Command::ChangePlacement(PlacementChange::OpenShard(id));
        meta.propose(&open).await?;
    }
    Ok(())
}
