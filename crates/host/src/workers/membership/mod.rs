//! Keeps each Raft group's configuration in line with the cluster membership, and moves members
//! through the stages of joining and leaving.
//!
//! The work has two parts:
//!
//! - In `groups`, each leader compares its group with the membership and the placement stored in the
//!   metadata group, and makes one change at a time.
//! - In `steps`, the leader of the metadata group records when a member has finished joining or
//!   leaving.
//!
//! The decisions are made by the pure functions in [`plan`](squorum_meta::plan). This module
//! supplies their inputs and carries out the results. Every step is idempotent.

mod groups;
mod steps;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::{join, join_all};
use squorum_cluster::{ClusterPeers, stopped};
use squorum_node::proposals::MetaHandle;
use squorum_node::shards::Shards;
use squorum_types::NodeId;
use tokio::sync::watch;

const INTERVAL: Duration = Duration::from_millis(250);

pub(crate) struct MembershipWorker {
    pub(crate) meta: MetaHandle,
    pub(crate) shards: Shards,
    pub(crate) members: ClusterPeers,
}

impl MembershipWorker {
    /// Runs until shutdown. If a change is interrupted partway through, the next leader finishes
    /// it.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut membership = self.members.membership.clone();
        loop {
            tokio::select! {
                _ = join(self.change_groups(), self.advance_members()) => {}
                () = stopped(&mut shutdown) => return,
            }
            tokio::select! {
                () = tokio::time::sleep(INTERVAL) => {}
                () = membership.changed() => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    async fn change_groups(&self) {
        let replicas = self.shards.replicas();
        let shards = replicas.iter().map(|it| self.change_group(&it.group));
        join(self.change_group(&self.meta.group), join_all(shards)).await;
    }

    /// Returns this node and those of `others` that are running and have finished starting. A node
    /// that is still starting is excluded, because it is not yet guaranteed to remember its Raft
    /// votes and acknowledgements after a crash.
    fn ready(&self, others: impl Iterator<Item = NodeId>) -> BTreeSet<NodeId> {
        let own = self
            .members
            .introducer
            .has_started()
            .then_some(self.members.view.node());
        let others = others.filter(|node| {
            let report = self.members.view.report(*node);
            self.members.view.is_alive(*node) && report.is_some_and(|report| report.has_started)
        });
        others.chain(own).collect()
    }
}
