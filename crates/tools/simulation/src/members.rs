//! Reads the cluster membership directly from the machines' state stores.

use std::collections::BTreeSet;

use squorum_meta::{MemberState, read};

use crate::machine::Machine;

/// Returns `true` if every machine is an active member that votes in every group, and the cluster has
/// no other members.
pub(crate) fn all_store_everything(machines: &[Machine]) -> bool {
    let memberships = machines
        .iter()
        .filter_map(|machine| read::membership(&machine.store()).ok());
    let Some(membership) = memberships.max_by_key(|membership| membership.version) else {
        return false;
    };
    let nodes: BTreeSet<_> = machines.iter().map(Machine::node_id).collect();
    let is_active = |state| state == MemberState::Active;
    membership
        .members
        .iter()
        .all(|member| is_active(member.state))
        && membership.active_set() == nodes
        && (membership.placement.iter()).all(|(_, it)| it.is_settled() && it.replicas == nodes)
}
