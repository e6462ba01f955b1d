//! Tracks recent elections, to tell a routine leadership transfer from a group that keeps losing its
//! leader.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::GroupId;
use tokio::time::Instant;

/// A group is unstable if it has started this many terms within [`WINDOW`]. Restarting a member
/// normally takes two terms: one to transfer the leadership away, and one to transfer it back.
const TERMS_MAX: usize = 8;
const WINDOW: Duration = Duration::from_secs(30);

/// The times at which this node saw each group start its most recent terms.
#[derive(Debug, Default)]
pub struct RecentElections(Mutex<BTreeMap<GroupId, VecDeque<Instant>>>);

impl RecentElections {
    pub(crate) fn record(&self, group: GroupId, now: Instant) {
        let mut groups = self.0.lock();
        let times = groups.entry(group).or_default();
        if times.len() == TERMS_MAX {
            times.pop_front();
        }
        times.push_back(now);
    }

    /// Returns `true` if any group is unstable.
    pub fn are_frequent(&self, now: Instant) -> bool {
        let is_unstable =
            |times: &VecDeque<Instant>| times.len() == TERMS_MAX && now - times[0] < WINDOW;
        self.0.lock().values().any(is_unstable)
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::ShardId;

    use super::*;

    #[test]
    fn only_many_recent_terms_of_one_group_are_frequent() {
        let (elections, start) = (RecentElections::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        for second in 0..7 {
            elections.record(GroupId::META, at(second));
            elections.record(GroupId::for_shard(ShardId(0)), at(second));
        }
        assert!(!elections.are_frequent(at(7)));
        elections.record(GroupId::META, at(7));
        assert!(elections.are_frequent(at(29)));
        assert!(!elections.are_frequent(at(30)));
        elections.record(GroupId::META, at(30));
        assert!(elections.are_frequent(at(30)));
    }
}
