//! The entry points that the simulation uses to observe and disturb a node.

use squorum_consensus::Leadership;
use squorum_meta::command::PlacementChange;
use squorum_meta::{Command, Outcome};
use squorum_types::GroupId;
use squorum_types::service::ServiceError;

use crate::node::Node;

impl Node {
    /// Returns the leader and term that each running local replica knows.
    #[doc(hidden)]
    pub fn leaderships(&self) -> Vec<(GroupId, Leadership)> {
        let shards = self.shards.replicas().into_iter();
        let shards = shards.map(|it| (it.group.id(), it.group.leadership()));
        let meta = (GroupId::META, self.meta.group.leadership());
        std::iter::once(meta).chain(shards).collect()
    }

    /// Proposes a change to the placement, whether or not the planner would make it.
    #[doc(hidden)]
    pub async fn force_placement(&self, change: PlacementChange) -> Result<(), ServiceError> {
        let meta = &self.meta;
        match meta.propose(&Command::ChangePlacement(change)).await? {
            Outcome::Done => Ok(()),
            other => Err(ServiceError::Internal {
                reason: format!("the placement was not changed: {other:?}"),
            }),
        }
    }
}
