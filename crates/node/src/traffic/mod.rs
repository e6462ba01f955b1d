//! What clients do with queues at this node: how much, and who did it last.
//!
//! A call adds to its queue's figures; nothing runs by itself. The figures begin with the process and are
//! this node's alone: [`Node::queues`](crate::Node::queues) asks the other members for theirs.

mod counters;
mod flow;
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
use self::flow::Flow;
pub(crate) use self::wire::{message, of_message};

/// Queues with figures. When there are more, those that were used longest ago are forgotten.
const QUEUES_MAX: usize = 16 * 1024;

#[derive(Debug)]
pub(crate) struct Traffic {
    began: Instant,
    // Written only when a queue comes or many are forgotten, so that a scrape holds up no call.
    queues: RwLock<Queues>,
    // Locked after the queues.
    counters: Mutex<Counters>,
}

type Queues = BTreeMap<QueueId, Arc<Mutex<QueueActivity>>>;

/// What is known of one queue.
#[derive(Debug)]
struct QueueActivity {
    key: QueueKey,
    /// Counted since the queue has a name of its own in metrics, or since it is known here.
    counts: QueueCounts,
    sent: Calls,
    received: Calls,
    deleted: Calls,
    dead_letters: Flow<3_600>,
    used_at: Duration,
}

/// Calls of one kind.
#[derive(Debug, Default)]
struct Calls {
    messages: Flow<60>,
    last: Option<Call>,
}

#[derive(Clone, Debug)]
struct Call {
    at: Duration,
    principal: String,
    address: IpAddr,
}

/// What became of a queue's messages lately, and by whom.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueueTraffic {
    pub sent: RecentCalls,
    pub received: RecentCalls,
    pub deleted: RecentCalls,
    /// Messages that left for the dead-letter queue in the last hour, about.
    pub dead_letters_last_hour: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecentCalls {
    /// Messages in the last minute, about.
    pub messages_last_minute: u64,
    /// `None` if there was none since the nodes started.
    pub last: Option<LastCall>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastCall {
    pub ago: Duration,
    /// Who signed.
    pub principal: String,
    pub address: IpAddr,
}

impl Default for Traffic {
    fn default() -> Traffic {
        Traffic {
            began: Instant::now(),
            queues: RwLock::default(),
            counters: Mutex::default(),
        }
    }
}

impl Traffic {
    /// Messages of these sizes were taken.
    pub(crate) fn sent(
        &self,
        queue: &QueueInfo,
        caller: &Caller,
        sizes: impl Iterator<Item = usize>,
    ) {
        let (messages, bytes) = sizes.fold((0, 0), |(count, sum), size| (count + 1, sum + size));
        self.note(queue, |metrics, now| {
            metrics.counts.sent += messages as u64;
            metrics.counts.sent_bytes += bytes as u64;
            metrics.sent.note(caller, messages, now);
        });
    }

    /// A receive that got nothing counts, too: somebody asks.
    pub(crate) fn received(&self, queue: &QueueInfo, caller: &Caller, messages: usize) {
        self.note(queue, |metrics, now| {
            metrics.counts.received += messages as u64;
            metrics.received.note(caller, messages, now);
        });
    }

    pub(crate) fn deleted(&self, queue: &QueueInfo, caller: &Caller, messages: usize) {
        self.note(queue, |metrics, now| {
            metrics.counts.deleted += messages as u64;
            metrics.deleted.note(caller, messages, now);
        });
    }

    /// Messages left the queue for its dead-letter queue.
    pub(crate) fn dead_letters(&self, queue: &QueueInfo, messages: usize) {
        self.note(queue, |metrics, now| {
            metrics.counts.dead_letters += messages as u64;
            metrics.dead_letters.add(messages as u64, now);
        });
    }

    fn note(&self, queue: &QueueInfo, change: impl FnOnce(&mut QueueActivity, Duration)) {
        let now = self.began.elapsed();
        let known = self.queues.read().get(&queue.id).cloned();
        let metrics = known.unwrap_or_else(|| self.begin(queue));
        let mut metrics = metrics.lock();
        change(&mut metrics, now);
        metrics.used_at = now;
    }

    /// All that is known here.
    pub(crate) fn read(&self) -> Vec<(QueueId, QueueTraffic)> {
        let now = self.began.elapsed();
        let queues = self.queues.read();
        let queues = queues.iter();
        queues
            .map(|(queue, metrics)| (*queue, metrics.lock().read(now)))
            .collect()
    }

    /// For metrics.
    pub(crate) fn counters(&self) -> QueueCounters {
        let now = self.began.elapsed();
        let queues = self.queues.read();
        self.counters.lock().read(&queues, now)
    }

    fn begin(&self, queue: &QueueInfo) -> Arc<Mutex<QueueActivity>> {
        let mut queues = self.queues.write();
        let mut counters = self.counters.lock();
        if queues.len() >= QUEUES_MAX && !queues.contains_key(&queue.id) {
            forget(&mut queues, &mut counters);
        }
        let metrics = queues.entry(queue.id).or_insert_with(|| {
            let key = QueueKey::of(queue);
            counters.begin(&key);
            Arc::new(Mutex::new(QueueActivity::new(key)))
        });
        Arc::clone(metrics)
    }
}

/// Forgets many queues at once, to make room.
fn forget(queues: &mut Queues, counters: &mut Counters) {
    let used = queues.iter();
    let mut used: Vec<_> = used.map(|(id, it)| (it.lock().used_at, *id)).collect();
    used.sort_unstable();
    for (_, id) in used.into_iter().take(QUEUES_MAX / 4) {
        if let Some(metrics) = queues.remove(&id) {
            let metrics = metrics.lock();
            counters.keep(&metrics.key, metrics.counts);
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
            dead_letters: Flow::default(),
            used_at: Duration::ZERO,
        }
    }

    fn messages_last_minute(&self, now: Duration) -> u64 {
        let calls = [&self.sent, &self.received, &self.deleted];
        calls.iter().map(|calls| calls.messages.lately(now)).sum()
    }

    fn read(&self, now: Duration) -> QueueTraffic {
        QueueTraffic {
            sent: self.sent.read(now),
            received: self.received.read(now),
            deleted: self.deleted.read(now),
            dead_letters_last_hour: self.dead_letters.lately(now),
        }
    }
}

impl Calls {
    fn note(&mut self, caller: &Caller, messages: usize, at: Duration) {
        self.messages.add(messages as u64, at);
        match &mut self.last {
            // Mostly the caller is the same as before, and its name is there already.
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
            messages_last_minute: self.messages.lately(now),
            last: self.last.as_ref().map(|last| LastCall {
                ago: now.saturating_sub(last.at),
                principal: last.principal.clone(),
                address: last.address,
            }),
        }
    }
}

impl QueueTraffic {
    /// Takes in what happened to the same queue at another node.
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
