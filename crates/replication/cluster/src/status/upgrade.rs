use super::{Finding, Severity, StatusInput};
use crate::{Straggler, straggler};

/// How far the cluster is with what replicas do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureLevels {
    /// The feature level of this node's program.
    pub known: u32,
    /// The feature level of meta.
    pub meta: u32,
    /// The lowest feature level of meta and all shards.
    pub lowest: u32,
}

/// Some nodes have a newer version, or all have it and the cluster could use it.
pub(super) fn upgrade(input: &StatusInput<'_>) -> Option<Finding> {
    let FeatureLevels { known, meta, .. } = input.feature_levels;
    if meta >= known {
        return None;
    }
    let (what, why, next_step) = match straggler(input.members, known) {
        None => (
            format!("the update can be finished: all nodes have feature level {known}"),
            format!(
                "the cluster uses level {meta}, so that the older version can come back, and what is \
                 new is switched off"
            ),
            "run `squorum upgrade finish`, or wait: it is finished by itself once all was well for \
             an hour",
        ),
        Some(Straggler::Older { node, .. }) => (
            format!("node {node} runs an older version"),
            format!("the cluster uses feature level {meta} until all nodes have {known}"),
            "update the nodes one by one, each once the one before is well",
        ),
        // Found already.
        Some(Straggler::Silent(_)) => return None,
    };
    Some(Finding {
        severity: Severity::Info,
        what,
        why,
        next_step: next_step.to_owned(),
    })
}
