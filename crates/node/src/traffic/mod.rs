//! Per-queue traffic statistics: message rates and the most recent clients.
//!
//! Each request updates the statistics of its queue, and there is no background task. The
//! statistics cover only the requests that this node has handled since the process started.
//! [`Gateway::queues`](crate::Gateway::queues) combines them with those of the other members.

mod counters;
mod sliding_window;
mod wire;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use squorum_meta::QueueKey;
use squorum_types::service::QueueInfo;
use squorum_types::{Caller, QueueId};
use tokio::time::Instant;

use self::counters::Counters;
pub use self::counters::{QueueCounters, QueueCounts};
use self::sliding_window::SlidingWindow;
pub(crate) use self::wire::{from_proto, to_proto};

/// Maximum number of queues for which statistics are kept. The least recently used queues are
/// evicted first.
const QUEUES_MAX: usize = 16 * 1024;

#[derive(Debug)]
pub(crate) struct Traffic {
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

/// Statistics for one type of request: send, receive or delete.
#[derive(Debug, Default)]
struct Calls {
    messages: SlidingWindow<60>,
    last: Option<Call>,
}

#[derive(Clone, Debug)]
struct Call {
    at: Duration,
    principal: String,
    address: IpAddr,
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

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecentCalls {
    /// Approximate number of messages in the last minute.
    pub messages_last_minute: u64,
    /// The most recent request, or `None` if no request has been made since the nodes started.
    pub last: Option<LastCall>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastCall {
    pub ago: Duration,
    /// The principal that signed the request.
    pub principal: String,
    pub address: IpAddr,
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

    /// Returns the statistics of every queue that this node tracks.
    pub(crate) fn read(&self) -> Vec<(QueueId, QueueTraffic)> {
        let now = self.started_at.elapsed();
        let queues = self.queues.read();
        let queues = queues.iter();
        queues
            .map(|(queue, activity)| (*queue, activity.lock().read(now)))
            .collect()
    }

    /// Returns the per-queue counters that are exported as metrics.
    pub(crate) fn counters(&self) -> QueueCounters {
        let now = self.started_at.elapsed();
        let queues = self.queues.read();
        self.counters.lock().read(&queues, now)
    }

    /// Forgets which queue each ID belongs to.
    pub(crate) fn forget_queues(&self) {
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
        calls.iter().map(|calls| calls.messages.estimate(now)).sum()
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

impl Calls {
    fn record(&mut self, caller: &Caller, messages: usize, at: Duration) {
        self.messages.add(messages as u64, at);
        match &mut self.last {
            // The caller is usually the same as last time, so avoid allocating a new copy of its
            // name.
            Some(last) if last.principal == caller.principal => {
                last.at = at;
                last.address = caller.source_address;
            }
            last => {
                *last = Some(Call {
                    at,
                    principal: caller.principal.clone(),
                    address: caller.source_address,
                });
            }
        }
    }

    fn read(&self, now: Duration) -> RecentCalls {
        RecentCalls {
            messages_last_minute: self.messages.estimate(now),
            last: self.last.as_ref().map(|last| LastCall {
                ago: now.saturating_sub(last.at),
                principal: last.principal.clone(),
                address: last.address,
            }),
        }
    }
}

impl QueueTraffic {
    /// Merges in another node's statistics for the same queue.
    pub(crate) fn add(&mut self, other: QueueTraffic) {
        self.sent.add(other.sent);
        self.received.add(other.received);
        self.deleted.add(other.deleted);
        self.dead_letters_last_hour += other.dead_letters_last_hour;
    }
}

impl RecentCalls {
    fn add(&mut self, other: RecentCalls) {
        self.messages_last_minute += other.messages_last_minute;
        let last = [self.last.take(), other.last].into_iter().flatten();
        self.last = last.min_by_key(|last| last.ago);
    }
}

#[cfg(test)]
mod tests;
