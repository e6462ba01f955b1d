//! Counters by queue for metrics, where each name costs whoever keeps them.
//!
//! A queue has a counter of its own or is in the sum of the rest. Both only rise: what a queue did before
//! it got a counter stays in the sum.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::AddAssign;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_meta::QueueKey;
use squorum_types::QueueId;

use super::QueueActivity;

/// The first queues that are used have counters of their own from the beginning ...
const NAMED_AT_ONCE: usize = 500;
/// ... and the busiest of the others get them when somebody looks, until there are so many.
const NAMED_MAX: usize = 1_000;

/// Messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueCounts {
    pub sent: u64,
    pub sent_bytes: u64,
    pub received: u64,
    pub deleted: u64,
    pub dead_letters: u64,
}

/// What this node's clients did, by queue. Counters begin with the process.
#[derive(Clone, Debug, Default)]
pub struct QueueCounters {
    /// In the order of account, region and name.
    pub named: Vec<(QueueKey, QueueCounts)>,
    /// Counts of all other queues together.
    pub rest: QueueCounts,
}

#[derive(Debug, Default)]
pub(super) struct Counters {
    /// Includes the counts of former queues of the same names, whose figures are forgotten.
    named: BTreeMap<QueueKey, QueueCounts>,
    rest: QueueCounts,
}

impl Counters {
    /// To be called when clients begin to use a queue of this name.
    pub(super) fn begin(&mut self, key: &QueueKey) {
        if self.named.len() < NAMED_AT_ONCE {
            self.named.entry(key.clone()).or_default();
        }
    }

    /// Keeps the counts of a queue whose figures are forgotten.
    pub(super) fn keep(&mut self, key: &QueueKey, counts: QueueCounts) {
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
        for metrics in queues.values() {
            let metrics = metrics.lock();
            *named.get_mut(&metrics.key).unwrap_or(&mut rest) += metrics.counts;
        }
        QueueCounters {
            named: named.into_iter().collect(),
            rest,
        }
    }

    /// Gives the busiest other queues counters of their own. What they did so far stays in the sum.
    fn name_busiest(
        &mut self,
        queues: &BTreeMap<QueueId, Arc<Mutex<QueueActivity>>>,
        now: Duration,
    ) {
        let room = NAMED_MAX - self.named.len();
        let mut busy: BTreeMap<QueueKey, u64> = BTreeMap::new();
        for metrics in queues.values().take_while(|_| room > 0) {
            let metrics = metrics.lock();
            let messages = metrics.messages_last_minute(now);
            if messages > 0 && !self.named.contains_key(&metrics.key) {
                *busy.entry(metrics.key.clone()).or_default() += messages;
            }
        }
        if busy.is_empty() {
            return;
        }
        let mut busy: Vec<_> = busy.into_iter().collect();
        busy.sort_by_key(|(_, messages)| Reverse(*messages));
        let chosen = busy.into_iter().take(room).map(|(key, _)| key);
        let chosen: BTreeSet<QueueKey> = chosen.collect();
        for metrics in queues.values() {
            let mut metrics = metrics.lock();
            if chosen.contains(&metrics.key) {
                self.rest += std::mem::take(&mut metrics.counts);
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
