//! Describes a node whose committed entries conflict with those of other members.

use super::build::StatusInput;
use super::{Finding, FindingKind};
use crate::RejectedPeer;
use crate::histories::CHOICE;

pub(super) fn history_conflict(input: &StatusInput<'_>, peer: &RejectedPeer) -> Finding {
    let node = input.names.label(peer.node);
    Finding::new(
        FindingKind::HistoryConflict,
        format!("node {node} has acknowledged data that other members lack"),
        format!("The node does not serve requests: {}.", peer.reason),
        format!(
            "Keep all data directories and start every member. A node stops if a majority lacks \
             its data. {CHOICE}."
        ),
    )
}
