//! Per-queue message counters for metrics.
//!
//! Every queue that is reported individually adds time series to the monitoring system, so the
//! number of such queues is limited. All other queues share one set of counters. Counters never
//! decrease: when a queue gets its own counters, its earlier activity remains in the shared set.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::AddAssign;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::QueueKey;
use squorum_types::QueueId;

use super::QueueActivity;

/// A queue gets its own counters as soon as it is first used, until this many queues have them.
const NAMED_ON_FIRST_USE: usize = 500;
/// Maximum number of queues that have their own counters. The first `NAMED_ON_FIRST_USE` slots are
/// assigned when a queue is first used. The remaining slots are assigned to the busiest queues each
/// time metrics are collected.
const NAMED_MAX: usize = 1_000;

/// Message counts for one queue or a set of queues.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueCounts {
    pub sent: u64,
    pub sent_bytes: u64,
    pub received: u64,
    pub deleted: u64,
    pub dead_letters: u64,
}

/// Per-queue counters for the requests that this node has handled since the process started.
#[derive(Clone, Debug, Default)]
pub struct QueueCounters {
    /// The queues that have their own counters, sorted by account, region and name.
    pub named: Vec<(QueueKey, QueueCounts)>,
    /// The combined counts of all other queues.
    pub rest: QueueCounts,
}

#[derive(Debug, Default)]
pub(super) struct Counters {
    /// The queues that have their own counters.
    ///
    /// Each value holds only the counts that were saved when the queue's statistics were evicted.
    /// The current counts are added when the counters are read. Because queues are identified by
    /// name here, a value also includes the counts of any deleted queue that had the same name.
    named: BTreeMap<QueueKey, QueueCounts>,
    rest: QueueCounts,
}

impl Counters {
    /// Registers a queue on first use, and gives it its own counters if a slot is available.
    pub(super) fn register(&mut self, key: &QueueKey) {
        if self.named.len() < NAMED_ON_FIRST_USE && !key.name.is_internal() {
            self.named.entry(key.clone()).or_default();
        }
    }

    /// Saves a queue's counts before its statistics are evicted, so that the exported counters
    /// never decrease.
    pub(super) fn retain_counts(&mut self, key: &QueueKey, counts: QueueCounts) {
        *self.named.get_mut(key).unwrap_or(&mut self.rest) += counts;
    }

    pub(super) fn read(
        &mut self,
        queues: &BTreeMap<QueueId, Arc<Mutex<QueueActivity>>>,
        now: Duration,
    ) -> QueueCounters {
        self.name_busiest(queues, now);
        let mut named = self.named.clone();
        let mut rest = self.rest;
        for activity in queues.values() {
            let activity = activity.lock();
            *named.get_mut(&activity.key).unwrap_or(&mut rest) += activity.counts;
        }
        QueueCounters {
            named: named.into_iter().collect(),
            rest,
        }
    }

    /// Gives the busiest queues their own counters, until `NAMED_MAX` queues have them. Any earlier
    /// activity of those queues remains in the shared counters.
    fn name_busiest(
        &mut self,
        queues: &BTreeMap<QueueId, Arc<Mutex<QueueActivity>>>,
        now: Duration,
    ) {
        let free_slots = NAMED_MAX - self.named.len();
        let mut busy: BTreeMap<QueueKey, u64> = BTreeMap::new();
        for activity in queues.values().take_while(|_| free_slots > 0) {
            let activity = activity.lock();
            let messages = activity.messages_last_minute(now);
            if messages > 0
                && !activity.key.name.is_internal()
                && !self.named.contains_key(&activity.key)
            {
                *busy.entry(activity.key.clone()).or_default() += messages;
            }
        }
        if busy.is_empty() {
            return;
        }
        let mut busy: Vec<_> = busy.into_iter().collect();
        busy.sort_by_key(|(_, messages)| Reverse(*messages));
        let chosen = busy.into_iter().take(free_slots).map(|(key, _)| key);
        let chosen: BTreeSet<QueueKey> = chosen.collect();
        for activity in queues.values() {
            let mut activity = activity.lock();
            if chosen.contains(&activity.key) {
                self.rest += std::mem::take(&mut activity.counts);
            }
        }
        let named = chosen.into_iter().map(|key| (key, QueueCounts::default()));
        self.named.extend(named);
    }
}

impl AddAssign for QueueCounts {
    fn add_assign(&mut self, other: QueueCounts) {
        self.sent += other.sent;
        self.sent_bytes += other.sent_bytes;
        self.received += other.received;
        self.deleted += other.deleted;
        self.dead_letters += other.dead_letters;
    }
}
