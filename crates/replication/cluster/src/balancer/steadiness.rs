use std::collections::{BTreeMap, BTreeSet};

use squorum_types::{GroupId, NodeId};
use tokio::time::Instant;

use super::LedGroup;
use crate::ClusterView;

/// Maximum number of entries that a member can be behind and still be considered caught up. Some
/// lag is normal because entries are always in flight.
const LAG_ENTRIES_MAX: u64 = 1_000;

/// Tracks how long each member has been alive and caught up in the groups that this node leads.
///
/// A member's progress in the remaining groups matters too. If the member is far behind in any of
/// them, it needs its disk and CPU to catch up there, so we don't consider it caught up.
#[derive(Debug, Default)]
pub(super) struct Steadiness {
    since: BTreeMap<(GroupId, NodeId), Instant>,
}

impl Steadiness {
    /// Records which members are currently caught up. Call this frequently, because a member that
    /// falls behind and recovers between two calls goes unnoticed.
    pub(super) fn observe(&mut self, led: &[LedGroup], view: &ClusterView, now: Instant) {
        let mut since = BTreeMap::new();
        let followers = led.iter().flat_map(|led| led.matched_indexes.keys());
        let caught_up: BTreeSet<NodeId> = BTreeSet::from_iter(followers.copied())
            .into_iter()
            .filter(|node| view.is_alive(*node) && view.entries_behind(*node) <= LAG_ENTRIES_MAX)
            .collect();
        for led in led {
            for (node, matched_index) in &led.matched_indexes {
                let is_near = matched_index + LAG_ENTRIES_MAX >= led.last_log_index;
                if is_near && caught_up.contains(node) {
                    let key = (led.group, *node);
                    since.insert(key, self.since.get(&key).copied().unwrap_or(now));
                }
            }
        }
        self.since = since;
    }

    pub(super) fn steady_ms(&self, group: GroupId, now: Instant) -> BTreeMap<NodeId, u64> {
        let since = self
            .since
            .range((group, NodeId(0))..=(group, NodeId(u64::MAX)));
        let steady = since.map(|((_, node), since)| {
            let time = now.saturating_duration_since(*since);
            (*node, u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
        });
        steady.collect()
    }
}
