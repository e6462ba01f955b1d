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
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, join_all};
use squorum_types::NodeId;
use tokio::time::timeout;

use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(250);

/// If a change is interrupted partway through, the next leader finishes it.
pub(super) async fn run(node: Arc<Node>) {
    let mut membership = node.membership.clone();
    let worker = MembershipWorker { node };
    loop {
        join(worker.change_groups(), worker.advance_members()).await;
        let _ = timeout(INTERVAL, membership.changed()).await;
    }
}

struct MembershipWorker {
    node: Arc<Node>,
}

impl MembershipWorker {
    async fn change_groups(&self) {
        let replicas = self.node.shards.replicas();
        let shards = replicas.iter().map(|it| self.change_group(&it.group));
        join(self.change_group(&self.node.meta.group), join_all(shards)).await;
    }

    /// Returns this node and those of `others` that are running and have finished starting. A node
    /// that is still starting is excluded, because it is not yet guaranteed to remember its Raft
    /// votes and acknowledgements after a crash.
    fn ready(&self, others: impl Iterator<Item = NodeId>) -> BTreeSet<NodeId> {
        let own = self
            .node
            .members
            .introducer
            .has_started()
            .then_some(self.node.view.node());
        let others = others.filter(|node| {
            let report = self.node.view.report(*node);
            self.node.view.is_alive(*node) && report.is_some_and(|report| report.has_started)
        });
        others.chain(own).collect()
    }
}
