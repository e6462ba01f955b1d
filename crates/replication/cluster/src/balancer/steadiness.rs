use std::collections::BTreeMap;

use squorum_types::NodeId;
use tokio::time::Instant;

use crate::ClusterView;

/// Tracks how long each member has been alive and current in all of its groups.
///
/// A member that is behind in any group needs its disk and CPU to catch up there.
#[derive(Debug, Default)]
pub(super) struct Steadiness {
    since: BTreeMap<NodeId, Instant>,
}

impl Steadiness {
    /// Records which members are currently steady. Call this frequently, because a member that
    /// falls behind and recovers between two calls goes unnoticed.
    pub(super) fn observe(&mut self, view: &ClusterView, now: Instant) {
        let others = view.others().into_iter();
        let steady = others.filter(|node| view.is_alive(*node) && view.has_caught_up(*node));
        let since = steady.map(|node| (node, self.since.get(&node).copied().unwrap_or(now)));
        self.since = since.collect();
    }

    pub(super) fn steady_ms(&self, node: NodeId, now: Instant) -> Option<u64> {
        let time = now.saturating_duration_since(*self.since.get(&node)?);
        Some(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
    }
}
