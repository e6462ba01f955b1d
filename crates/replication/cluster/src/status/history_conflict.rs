//! Describes a node whose committed entries conflict with those of other members.

use squorum_types::NodeId;

use super::build::StatusInput;
use super::{ClusterStatus, Finding, FindingKind};
use crate::RejectedPeer;
use crate::histories::{CHOICE, STOPPED};

/// Returns the status of a node that has not finished starting because of `reason`.
pub fn status_during_startup(reason: String) -> ClusterStatus {
    let stopped = stopped_at_start(&reason);
    let mut status = ClusterStatus::waiting(Some(reason));
    if let Some(stopped) = stopped {
        status.findings = vec![stopped];
    }
    status
}

/// Returns a finding if a starting node's `reason` for waiting is that it has stopped itself.
fn stopped_at_start(reason: &str) -> Option<Finding> {
    let explanation = reason.split_once(STOPPED)?.1.split_once(CHOICE)?.0;
    let why = format!("The node keeps its data{}", explanation.trim_end());
    Some(Finding::new(
        FindingKind::HistoryConflict,
        STOPPED,
        why,
        format!("{CHOICE}."),
    ))
}

/// Returns `true` if a running member reports a conflict with `node`. The usual advice for an
/// unreachable node does not apply to such a node.
pub(super) fn has_history_conflict(input: &StatusInput<'_>, node: NodeId) -> bool {
    let alive = input.members.iter().filter(|member| member.is_alive);
    let reports = alive.filter_map(|member| member.report.as_deref());
    let mut rejected = reports.flat_map(|report| &report.rejected);
    rejected.any(|peer| peer.node == node && peer.has_history_conflict)
}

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
