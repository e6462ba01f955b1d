//! The message counts of queues.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_node::operations::replica_reads::reports::all_backlogs;
use squorum_node::shards::Replica;
use squorum_proto::gateway::ReplicaTopic;
use squorum_types::{QueueId, ShardId};

use super::shard_totals::ShardTotals;
use super::{Monitor, QueueMessages};

/// The message counts of the non-empty queues, including internal ones.
pub type Backlogs = BTreeMap<QueueId, QueueMessages>;

impl Monitor {
    /// Returns the message counts of all queues, and the shards that are missing from them because
    /// none of their replicas responded.
    pub async fn backlogs(&self) -> (Backlogs, Vec<ShardId>) {
        let reports = self
            .node
            .gateway()
            .read_all_shards(ReplicaTopic::Overview)
            .await;
        let totals = ShardTotals::new(&reports, self.open_shards());
        (totals.messages, totals.uncounted)
    }

    /// Returns the message counts of all queues without waiting. If this node lacks some shards,
    /// they come from its latest overview.
    pub(crate) fn known_backlogs(&self) -> Arc<Backlogs> {
        let latest = self.latest.lock().clone();
        match latest.filter(|_| !self.node.gateway().stores_everything()) {
            Some(overview) => Arc::clone(&overview.backlogs),
            None => Arc::new(self.local_backlogs(|_| true)),
        }
    }

    /// Returns the message counts of each queue, summed over the local replicas for which `include`
    /// returns `true`.
    pub(crate) fn local_backlogs(&self, include: impl Fn(&Replica) -> bool) -> Backlogs {
        let (mut queues, replicas) = (Backlogs::new(), self.node.shards.replicas());
        let included = replicas.iter().filter(|replica| include(replica));
        for backlog in included.flat_map(|replica| all_backlogs(replica)) {
            queues
                .entry(QueueId(backlog.queue))
                .or_default()
                .add(&backlog);
        }
        queues
    }
}
