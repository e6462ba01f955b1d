//! Collects the metrics of the placement.

use squorum_cluster::PlacementStatus;

use super::Observer;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlacementObservation {
    /// The state of the whole cluster, as seen by this node.
    pub cluster: PlacementStatus,
    /// Number of shards of which this node runs a replica.
    pub replica_count: u32,
    /// Number of shards that this node leads.
    pub leader_count: u32,
}

impl Observer {
    pub fn observe_placement(&self) -> PlacementObservation {
        let cluster = self.node.members.placement_status();
        let replicas = self.node.shards.replicas();
        let own = Some(self.node.members.node_id());
        let led = replicas
            .iter()
            .filter(|it| it.group.leadership().leader == own);
        PlacementObservation {
            cluster,
            replica_count: replicas.len() as u32,
            leader_count: led.count() as u32,
        }
    }
}
