//! Stores the outcomes of the metadata entries that the local replica has applied most recently.
//!
//! When a gateway proposes a command, the leader returns only the index of the entry that holds
//! it. The gateway waits until its own replica has applied that entry and then looks up the
//! outcome in this buffer. As a result, outcomes need no wire format, and clients always read their
//! own writes.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_meta::Outcome;
use tokio::sync::Notify;

use super::meta_state::AppliedCommand;

/// Maximum number of outcomes to retain. If an outcome has been evicted, the gateway proposes the
/// command again, which is safe because duplicates are detected.
const KEPT_MAX: usize = 4096;

/// A bounded buffer of outcomes, ordered by log index. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecentOutcomes {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    // The lock is held only for a lookup or a few insertions.
    outcomes: Mutex<VecDeque<AppliedCommand>>,
    changed: Notify,
}

impl RecentOutcomes {
    /// Appends outcomes, which must be in log order, and wakes all waiters.
    pub(crate) fn publish(&self, applied: impl Iterator<Item = AppliedCommand>) {
        let mut outcomes = self.shared.outcomes.lock();
        outcomes.extend(applied);
        let surplus = outcomes.len().saturating_sub(KEPT_MAX);
        outcomes.drain(..surplus);
        drop(outcomes);
        self.shared.changed.notify_waiters();
    }

    /// Discards all outcomes. Call this after installing a snapshot, because the outcomes of the
    /// entries that it covers are unknown.
    pub(crate) fn clear(&self) {
        self.shared.outcomes.lock().clear();
        self.shared.changed.notify_waiters();
    }

    pub(crate) fn get(&self, index: u64, call_id: &[u8]) -> Option<Outcome> {
        let outcomes = self.shared.outcomes.lock();
        let from_entry = outcomes.range(outcomes.partition_point(|it| it.index < index)..);
        let mut entry = from_entry.take_while(|it| it.index == index);
        Some(entry.find(|it| it.call_id == call_id)?.outcome.clone())
    }

    /// Returns a future that completes when an entry is applied after this call.
    pub(crate) fn changed(&self) -> impl Future<Output = ()> + Send + '_ {
        self.shared.changed.notified()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retains_only_the_latest_outcomes() {
        let recent = RecentOutcomes::default();
        let applied = |index| AppliedCommand {
            index,
            call_id: vec![1],
            outcome: Outcome::Done,
        };
        recent.publish((1..=2 * KEPT_MAX as u64).map(|index| applied(index * 3)));
        assert_eq!(recent.get(3, &[1]), None);
        assert_eq!(recent.get(6 * KEPT_MAX as u64, &[1]), Some(Outcome::Done));
        assert_eq!(recent.get(6 * KEPT_MAX as u64 - 1, &[1]), None);
        assert_eq!(recent.get(6 * KEPT_MAX as u64, &[2]), None);
        recent.clear();
        assert_eq!(recent.get(6 * KEPT_MAX as u64, &[1]), None);
    }
}
