//! Per-queue traffic statistics: message rates and the most recent clients.
//!
//! Each request updates the statistics of its queue, and there is no background task. The
//! statistics cover only the requests that this node has handled since the process started.
//! `Monitor::queues` combines them with those of the other members.

mod calls;
mod counters;
mod sliding_window;
mod wire;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use squorum_meta::QueueKey;
use squorum_types::service::QueueInfo;
use squorum_types::{Caller, QueueId};
use tokio::time::Instant;

use self::calls::Calls;
pub use self::calls::{Client, LastCall, RecentCalls};
use self::counters::Counters;
pub use self::counters::{QueueCounters, QueueCounts};
use self::sliding_window::SlidingWindow;
pub use self::wire::{from_proto, to_proto};

/// Maximum number of queues for which statistics are kept. The least recently used queues are
/// evicted first.
const QUEUES_MAX: usize = 16 * 1024;
/// The time after a queue's last request until its rates have decayed to zero.
const DECAY_TIME: Duration = Duration::from_secs(2 * 60);

#[derive(Debug)]
pub struct Traffic {
    started_at: Instant,
    // The write lock is only taken to add or evict queues, so a metrics scrape does not block
    // requests.
    queues: RwLock<Queues>,
    // To avoid deadlock, lock `queues` first.
    counters: Mutex<Counters>,
}

type Queues = BTreeMap<QueueId, Arc<Mutex<QueueActivity>>>;

/// The traffic statistics of one queue.
#[derive(Debug)]
struct QueueActivity {
    key: QueueKey,
    /// The message counts to export as metrics. They start at zero when this entry is created. If
    /// the queue is later given its own counters, the counts up to that point move to the shared
    /// counters and these start again from zero.
    counts: QueueCounts,
    sent: Calls,
    received: Calls,
    deleted: Calls,
    dead_letters: SlidingWindow<3_600>,
    used_at: Duration,
}

/// The recent activity and clients of a queue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueueTraffic {
    pub sent: RecentCalls,
    pub received: RecentCalls,
    pub deleted: RecentCalls,
    /// Approximate number of messages that were moved to the dead-letter queue in the last hour.
    pub dead_letters_last_hour: u64,
}

impl Default for Traffic {
    fn default() -> Traffic {
        Traffic {
            started_at: Instant::now(),
            queues: RwLock::default(),
            counters: Mutex::default(),
        }
    }
}

impl Traffic {
    /// Records that messages of the given sizes were sent to `queue`.
    pub(crate) fn sent(
        &self,
        queue: &QueueInfo,
        caller: &Caller,
        sizes: impl Iterator<Item = usize>,
    ) {
        let (messages, bytes) = sizes.fold((0, 0), |(count, sum), size| (count + 1, sum + size));
        self.record(queue, |activity, now| {
            activity.counts.sent += messages as u64;
            activity.counts.sent_bytes += bytes as u64;
            activity.sent.record(caller, messages, now);
        });
    }

    /// Records a receive. An empty receive is recorded too, because it shows that a consumer is
    /// polling the queue.
    pub(crate) fn received(&self, queue: &QueueInfo, caller: &Caller, messages: usize) {
        self.record(queue, |activity, now| {
            activity.counts.received += messages as u64;
            activity.received.record(caller, messages, now);
        });
    }

    pub(crate) fn deleted(&self, queue: &QueueInfo, caller: &Caller, messages: usize) {
        self.record(queue, |activity, now| {
            activity.counts.deleted += messages as u64;
            activity.deleted.record(caller, messages, now);
        });
    }

    /// Records that messages were moved from `queue` to its dead-letter queue.
    pub(crate) fn dead_letters(&self, queue: &QueueInfo, messages: usize) {
        self.record(queue, |activity, now| {
            activity.counts.dead_letters += messages as u64;
            activity.dead_letters.add(messages as u64, now);
        });
    }

    fn record(&self, queue: &QueueInfo, change: impl FnOnce(&mut QueueActivity, Duration)) {
        let now = self.started_at.elapsed();
        let known = self.queues.read().get(&queue.id).cloned();
        let activity = known.unwrap_or_else(|| self.register(queue));
        let mut activity = activity.lock();
        change(&mut activity, now);
        activity.used_at = now;
    }

    /// Returns the statistics of every queue that this node tracks, or only of those whose
    /// statistics may have changed within the given time.
    pub fn read(&self, changed_within: Option<Duration>) -> Vec<(QueueId, QueueTraffic)> {
        let now = self.started_at.elapsed();
        let since = changed_within.map_or(Duration::ZERO, |time| now.saturating_sub(time));
        let queues = self.queues.read();
        let changed = queues.iter().filter_map(|(queue, activity)| {
            let activity = activity.lock();
            let has_changed =
                activity.used_at + DECAY_TIME >= since || activity.dead_letters.estimate(since) > 0;
            has_changed.then(|| (*queue, activity.read(now)))
        });
        changed.collect()
    }

    /// Returns the statistics of one queue, including its senders and receivers.
    pub fn read_clients(&self, queue: QueueId) -> Option<QueueTraffic> {
        let (now, activity) = (
            self.started_at.elapsed(),
            self.queues.read().get(&queue).cloned()?,
        );
        let activity = activity.lock();
        let mut traffic = activity.read(now);
        traffic.sent.clients = activity.sent.clients(now);
        traffic.received.clients = activity.received.clients(now);
        Some(traffic)
    }

    /// Returns the per-queue counters that are exported as metrics.
    pub fn counters(&self) -> QueueCounters {
        let now = self.started_at.elapsed();
        let queues = self.queues.read();
        self.counters.lock().read(&queues, now)
    }

    /// Forgets which queue each ID belongs to.
    pub fn forget_queues(&self) {
        let mut queues = self.queues.write();
        evict(&mut queues, &mut self.counters.lock(), usize::MAX);
    }

    fn register(&self, queue: &QueueInfo) -> Arc<Mutex<QueueActivity>> {
        let mut queues = self.queues.write();
        let mut counters = self.counters.lock();
        if queues.len() >= QUEUES_MAX && !queues.contains_key(&queue.id) {
            evict(&mut queues, &mut counters, QUEUES_MAX / 4);
        }
        let activity = queues.entry(queue.id).or_insert_with(|| {
            let key = QueueKey::from_info(queue);
            counters.register(&key);
            Arc::new(Mutex::new(QueueActivity::new(key)))
        });
        Arc::clone(activity)
    }
}

/// Evicts the `count` least recently used queues.
fn evict(queues: &mut Queues, counters: &mut Counters, count: usize) {
    let used = queues.iter();
    let mut used: Vec<_> = used.map(|(id, it)| (it.lock().used_at, *id)).collect();
    used.sort_unstable();
    for (_, id) in used.into_iter().take(count) {
        if let Some(activity) = queues.remove(&id) {
            let activity = activity.lock();
            counters.retain_counts(&activity.key, activity.counts);
        }
    }
}

impl QueueActivity {
    fn new(key: QueueKey) -> QueueActivity {
        QueueActivity {
            key,
            counts: QueueCounts::default(),
            sent: Calls::default(),
            received: Calls::default(),
            deleted: Calls::default(),
            dead_letters: SlidingWindow::default(),
            used_at: Duration::ZERO,
        }
    }

    fn messages_last_minute(&self, now: Duration) -> u64 {
        let calls = [&self.sent, &self.received, &self.deleted];
        calls
            .iter()
            .map(|calls| calls.messages_last_minute(now))
            .sum()
    }

    fn read(&self, now: Duration) -> QueueTraffic {
        QueueTraffic {
            sent: self.sent.read(now),
            received: self.received.read(now),
            deleted: self.deleted.read(now),
            dead_letters_last_hour: self.dead_letters.estimate(now),
        }
    }
}

impl QueueTraffic {
    /// Merges in another node's statistics for the same queue, which were read `age` ago.
    pub fn add(&mut self, other: &QueueTraffic, age: Duration) {
        self.sent.add(&other.sent, age);
        self.received.add(&other.received, age);
        self.deleted.add(&other.deleted, age);
        self.dead_letters_last_hour += other.dead_letters_last_hour;
    }
}

#[cfg(test)]
mod tests;
