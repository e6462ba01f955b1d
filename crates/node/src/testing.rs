//! Support for tests, and the entry points that the simulation uses to observe and disturb a node.

use squorum_consensus::Leadership;
use squorum_meta::command::PlacementChange;
use squorum_meta::{Command, Outcome};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{AccountId, GroupId, QueueAttributes, QueueId, QueueName, Region, Timestamp};

use crate::node::Node;

impl Node {
    /// Returns the leader and term that each running local replica knows.
    #[doc(hidden)]
    pub fn leaderships(&self) -> Vec<(GroupId, Leadership)> {
        let groups = &self.gateway.groups;
        let shards = groups.shards.replicas().into_iter();
        let shards = shards.map(|it| (it.group.id(), it.group.leadership()));
        let meta = (GroupId::META, groups.meta.group.leadership());
        std::iter::once(meta).chain(shards).collect()
    }

    /// Proposes a change to the placement, whether or not the planner would make it.
    #[doc(hidden)]
    pub async fn force_placement(&self, change: PlacementChange) -> Result<(), ServiceError> {
        let meta = &self.gateway.groups.meta;
        match meta.propose(&Command::ChangePlacement(change)).await? {
            Outcome::Done => Ok(()),
            other => Err(ServiceError::Internal {
                reason: format!("the placement was not changed: {other:?}"),
            }),
        }
    }
}

/// Returns a standard queue with one partition.
#[allow(clippy::unwrap_used, reason = "only used in tests")]
pub fn queue(id: u64, name: &str) -> QueueInfo {
    QueueInfo {
        controls: Default::default(),
        limits_epoch: 0,
        id: QueueId(id),
        account: AccountId::default(),
        region: Region::default(),
        name: QueueName::parse(name).unwrap(),
        version: 1,
        attributes: QueueAttributes::standard(),
        deduplicates_by_group: false,
        deduplication_key: 0,
        partition_count: 1,
        created_at: Timestamp(0),
        modified_at: Timestamp(0),
        extra_active_partitions: 0,
        shards: Vec::new(),
    }
}
