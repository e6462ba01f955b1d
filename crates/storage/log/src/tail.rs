//! An in-memory cache of each group's most recent entries, with one memory budget for all groups.
//!
//! Invariants:
//!
//! 1. A group's tail is either empty or a contiguous run that ends with the group's last entry.
//! 2. Unsynced entries are never evicted.
//! 3. When the budget is exceeded, the oldest synced entries are evicted first, regardless of their
//!    group.
//!
//! Each entry is assigned a *ticket*, a number that increases in submission order across all
//! groups. Entries are written in the same order, so a single ticket is enough to describe which
//! entries have been synced.

use std::collections::{BTreeMap, VecDeque};

use squorum_types::GroupId;

use crate::entry::Entry;

/// Estimated memory overhead of a cached entry in addition to its payload, in bytes.
const OVERHEAD_BYTES: usize = 64;

#[derive(Debug)]
struct CachedEntry {
    ticket: u64,
    entry: Entry,
}

#[derive(Debug)]
pub(crate) struct Tails {
    groups: BTreeMap<GroupId, VecDeque<CachedEntry>>,
    /// The groups that have a non-empty tail, keyed by the ticket of their oldest cached entry.
    fronts: BTreeMap<u64, GroupId>,
    bytes: usize,
    budget_bytes: usize,
    next_ticket: u64,
}

impl Tails {
    pub(crate) fn new(budget_bytes: usize) -> Tails {
        Tails {
            groups: BTreeMap::new(),
            fronts: BTreeMap::new(),
            bytes: 0,
            budget_bytes,
            next_ticket: 1,
        }
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the ticket of the most recently added entry.
    pub(crate) fn ticket(&self) -> u64 {
        self.next_ticket - 1
    }

    pub(crate) fn push(&mut self, group: GroupId, entry: Entry) {
        let tail = self.groups.entry(group).or_default();
        if tail.is_empty() {
            self.fronts.insert(self.next_ticket, group);
        }
        self.bytes += cost(&entry);
        tail.push_back(CachedEntry {
            ticket: self.next_ticket,
            entry,
        });
        self.next_ticket += 1;
    }

    /// Removes a group's cached entries after the given index, or all of them if the index is
    /// `None`.
    pub(crate) fn truncate_after(&mut self, group: GroupId, kept: Option<u64>) {
        let Some(tail) = self.groups.get_mut(&group) else {
            return;
        };
        let keep = |last: &CachedEntry| kept.is_some_and(|kept| last.entry.id.index <= kept);
        while tail.back().is_some_and(|last| !keep(last)) {
            let Some(last) = tail.pop_back() else { break };
            self.bytes -= cost(&last.entry);
            if tail.is_empty() {
                self.fronts.remove(&last.ticket);
            }
        }
    }

    /// Removes a group's cached entries up to and including the given index.
    pub(crate) fn purge(&mut self, group: GroupId, upto: u64) {
        while self.first_index(group).is_some_and(|first| first <= upto) {
            self.pop_front(group);
        }
    }

    /// Evicts the oldest entries until the cache is within its budget. Unsynced entries are never
    /// evicted. `synced` is the ticket of the last entry that has been synced.
    pub(crate) fn evict(&mut self, synced: u64) {
        while self.bytes > self.budget_bytes {
            match self.fronts.first_key_value() {
                Some((ticket, group)) if *ticket <= synced => self.pop_front(*group),
                _ => break,
            }
        }
    }

    pub(crate) fn first_index(&self, group: GroupId) -> Option<u64> {
        self.groups
            .get(&group)?
            .front()
            .map(|kept| kept.entry.id.index)
    }

    /// Returns the index of the first unsynced entry of `group`, if there is one.
    pub(crate) fn first_unsynced(&self, group: GroupId, synced: u64) -> Option<u64> {
        let tail = self.groups.get(&group)?;
        let at = tail.partition_point(|kept| kept.ticket <= synced);
        tail.get(at).map(|kept| kept.entry.id.index)
    }

    /// Returns an iterator over a group's cached entries, starting at the given index. The entry at
    /// that index must be in the cache.
    pub(crate) fn from(&self, group: GroupId, from: u64) -> impl Iterator<Item = &Entry> {
        let tail = self.groups.get(&group);
        let first = self.first_index(group).unwrap_or(from);
        tail.into_iter()
            .flat_map(move |tail| {
                tail.range((from.saturating_sub(first) as usize).min(tail.len())..)
            })
            .map(|kept| &kept.entry)
    }

    fn pop_front(&mut self, group: GroupId) {
        let Some(tail) = self.groups.get_mut(&group) else {
            return;
        };
        let Some(first) = tail.pop_front() else {
            return;
        };
        self.bytes -= cost(&first.entry);
        self.fronts.remove(&first.ticket);
        if let Some(next) = tail.front() {
            self.fronts.insert(next.ticket, group);
        }
    }
}

fn cost(entry: &Entry) -> usize {
    entry.payload.len() + OVERHEAD_BYTES
}
