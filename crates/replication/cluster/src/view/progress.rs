//! Decides which replicas are current.
//!
//! A replica is current if it has applied everything that any replica of its group had applied a
//! short time earlier. The number of entries by which it trails says little: a few entries can stand
//! for a snapshot of gigabytes, and thousands for a moment of heavy load.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use squorum_types::GroupId;
use tokio::time::Instant;

use crate::report::{GroupReport, NodeReport};

/// The highest index that any replica of each group had applied at some moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Frontier(BTreeMap<GroupId, u64>);

impl Frontier {
    pub fn of<'a>(replicas: impl IntoIterator<Item = &'a GroupReport>) -> Frontier {
        let mut indexes = BTreeMap::new();
        for replica in replicas {
            let index = indexes.entry(replica.group).or_default();
            *index = replica.applied_index.max(*index);
        }
        Frontier(indexes)
    }

    /// Returns `true` if the node's replica of `group` has reached the frontier. A replica that is
    /// not running has applied nothing.
    pub fn is_reached_by(&self, report: &NodeReport, group: GroupId) -> bool {
        let applied = report.group(group).map_or(0, |it| it.applied_index);
        self.0.get(&group).is_none_or(|index| applied >= *index)
    }
}

/// The recent frontiers, oldest first.
#[derive(Debug, Default)]
pub(super) struct Frontiers(VecDeque<(Instant, Arc<Frontier>)>);

impl Frontiers {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the frontier of `now`, and forgets those that are no longer needed for `kept`.
    pub(super) fn push(&mut self, frontier: Frontier, now: Instant, kept: Duration) {
        while self.0.get(1).is_some_and(|(at, _)| now - *at > kept) {
            self.0.pop_front();
        }
        self.0.push_back((now, Arc::new(frontier)));
    }

    /// Returns the newest frontier that is at least `age` older than `time`.
    pub(super) fn before(&self, time: Instant, age: Duration) -> Option<Arc<Frontier>> {
        let found = self.0.iter().rev().find(|(at, _)| *at + age <= time);
        found.map(|(_, frontier)| Arc::clone(frontier))
    }

    pub(super) fn oldest(&self) -> Option<Arc<Frontier>> {
        self.0.front().map(|(_, frontier)| Arc::clone(frontier))
    }
}
