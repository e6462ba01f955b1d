use squorum_meta::ReplicationFactor;

use crate::world::NODE_NAMES;

/// The size and shape of a simulated cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct Layout {
    pub(super) machines: usize,
    /// Number of machines that bootstrap the cluster. The others join it later.
    pub(super) bootstrap_nodes: usize,
    /// The replication factor at bootstrap.
    pub(super) replication_factor: ReplicationFactor,
    /// Number of zones, to which the machines are assigned in turn. Zero means that there are none.
    pub(super) zones: usize,
    /// The number of replicas per node up to which shards are added, if it is not the default.
    pub(super) replicas_per_node: Option<usize>,
    /// Whether the session limit of the earlier feature levels is reduced in proportion to the size
    /// of the cluster, so that a few nodes reach it as soon as fifty nodes would.
    pub(super) scales_session_limit: bool,
}

impl Layout {
    /// Three nodes that each store every group.
    pub(super) const THREE_NODES: Layout = Layout {
        machines: NODE_NAMES.len(),
        bootstrap_nodes: NODE_NAMES.len(),
        replication_factor: ReplicationFactor::Three,
        zones: 0,
        replicas_per_node: None,
        scales_session_limit: false,
    };

    /// Returns the name of a machine's zone, or an empty string if there are no zones.
    pub(super) fn zone(&self, machine: usize) -> String {
        let zone = machine.checked_rem(self.zones);
        zone.map_or_else(String::new, |zone| format!("zone-{zone}"))
    }

    pub(super) fn machines_in(&self, zone: usize) -> impl Iterator<Item = usize> + use<> {
        (zone..self.machines).step_by(self.zones.max(1))
    }
}
