//! Reports the progress of an unfinished rolling upgrade.

use super::{Finding, FindingKind, StatusInput};
use crate::{Straggler, straggler};

pub(super) const UPGRADE_REMAINING_NODES: &str = "Upgrade the remaining nodes one at a time, and wait for the cluster to be \
     healthy after each one.";

/// The feature levels that this node supports and that the cluster currently uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureLevels {
    /// The highest feature level that this node's binary supports.
    pub supported: u32,
    /// The feature level of the metadata group.
    pub meta: u32,
    /// The lowest feature level among the metadata group and all shards.
    pub lowest: u32,
}

/// Returns a finding if this node supports a higher feature level than the cluster uses.
pub(super) fn upgrade(input: &StatusInput<'_>) -> Option<Finding> {
    let FeatureLevels {
        supported: known,
        meta,
        ..
    } = input.feature_levels;
    if meta >= known {
        return None;
    }
    match straggler(input.members, known) {
        None => Some(Finding::new(
            FindingKind::UpgradeReadyToFinish,
            "the upgrade is ready to be finished",
            format!(
                "All nodes support feature level {known}, but the cluster still uses \
                 level {meta}. New features are disabled, and you can still roll back to a \
                 version that supports level {meta}."
            ),
            "Run `squorum upgrade finish` to finish the upgrade now. Otherwise, it will \
             finish automatically once the cluster has been healthy for one hour.",
        )),
        Some(Straggler::Older { node, .. }) => Some(Finding::new(
            FindingKind::UpgradeInProgress,
            format!("node {} runs an older version", input.names.label(node)),
            format!("The cluster uses feature level {meta} until all nodes support level {known}."),
            UPGRADE_REMAINING_NODES,
        )),
        // An unreachable member already has its own finding.
        Some(Straggler::Unreachable(_)) => None,
    }
}
