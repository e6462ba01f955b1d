//! Tracks the messages that this node has recently failed to decrypt, so that they can be reported
//! in the cluster status and in metrics.
//!
//! An entry is removed when its key becomes available, when its queue is empty, or when no receive
//! or peek has needed the key for [`LIFETIME`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::cluster::UnreadableMessages;
use squorum_types::service::QueueInfo;
use squorum_types::{MessageId, QueueId};
use tokio::time::Instant;

const LIFETIME: Duration = Duration::from_secs(15 * 60);
const QUEUES_MAX: usize = 32;
const KEYS_PER_QUEUE_MAX: usize = 1_000;
/// Maximum number of unreadable messages that are counted for one queue.
const MESSAGES_PER_QUEUE_MAX: usize = 10_000;
const LISTED_MESSAGES_MAX: usize = 3;

#[derive(Debug, Default)]
pub struct Unreadable(Mutex<BTreeMap<QueueId, QueueEntry>>);

#[derive(Debug)]
struct QueueEntry {
    arn: String,
    reason: String,
    by_key: BTreeMap<String, KeyEntry>,
}

#[derive(Debug)]
struct KeyEntry {
    messages: BTreeSet<[u8; 16]>,
    seen_at: Instant,
}

impl QueueEntry {
    fn count(&self) -> usize {
        self.by_key.values().map(|key| key.messages.len()).sum()
    }
}

impl Unreadable {
    pub(super) fn record(&self, queue: &QueueInfo, key: &str, message: MessageId, reason: String) {
        let mut queues = self.0.lock();
        if queues.len() >= QUEUES_MAX && !queues.contains_key(&queue.id) {
            return;
        }
        let entry = queues.entry(queue.id).or_insert_with(|| {
            tracing::warn!(queue = %queue.name, message_id = %message, reason, "could not decrypt a message; it remains in its queue");
            QueueEntry {
                arn: queue.arn().to_string(),
                reason: String::new(),
                by_key: BTreeMap::new(),
            }
        });
        entry.reason = reason;
        if entry.by_key.len() >= KEYS_PER_QUEUE_MAX && !entry.by_key.contains_key(key) {
            return;
        }
        let is_below_limit = entry.count() < MESSAGES_PER_QUEUE_MAX;
        let key_entry = entry.by_key.entry(key.to_owned()).or_insert(KeyEntry {
            messages: BTreeSet::new(),
            seen_at: Instant::now(),
        });
        key_entry.seen_at = Instant::now();
        if is_below_limit {
            key_entry.messages.insert(message.0);
        }
    }

    pub fn queues(&self) -> Vec<QueueId> {
        self.0.lock().keys().copied().collect()
    }

    pub(crate) fn has_any_in(&self, queue: QueueId) -> bool {
        self.0.lock().contains_key(&queue)
    }

    pub(super) fn forget_key(&self, name: &str) {
        self.0.lock().retain(|_, queue| {
            queue.by_key.remove(name);
            !queue.by_key.is_empty()
        });
    }

    /// Removes outdated entries, and returns the names of the remaining data keys.
    pub fn prune(&self, has_messages: impl Fn(QueueId) -> bool) -> Vec<String> {
        let ids: Vec<QueueId> = self.0.lock().keys().copied().collect();
        let empty: Vec<QueueId> = ids.into_iter().filter(|id| !has_messages(*id)).collect();
        let mut queues = self.0.lock();
        queues.retain(|id, queue| {
            let keys = &mut queue.by_key;
            keys.retain(|_, key| key.seen_at.elapsed() < LIFETIME);
            !keys.is_empty() && !empty.contains(id)
        });
        let keys = queues.values().flat_map(|queue| queue.by_key.keys());
        keys.cloned().collect()
    }

    pub fn report(&self) -> Vec<UnreadableMessages> {
        let report = |queue: &QueueEntry| {
            let ids = queue.by_key.values().flat_map(|key| &key.messages);
            let listed = ids.take(LISTED_MESSAGES_MAX);
            UnreadableMessages {
                queue_arn: queue.arn.clone(),
                count: queue.count() as u64,
                message_ids: listed.map(|id| MessageId(*id).to_string()).collect(),
                reason: queue.reason.clone(),
            }
        };
        self.0.lock().values().map(report).collect()
    }
}
