//! A record of every operation that the clients performed, and its result.
//!
//! The correctness checks rely only on this history, except for the check that compares the
//! replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use squorum_types::{MessageId, QueueAttributes, QueueName, RedrivePolicy, Timestamp};

use crate::names::{arn_of, queue_name};
use crate::rule::Violation;

/// The start and end of a call, in milliseconds of simulated time. If the call had any effect, it
/// happened between these two times, inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interval {
    pub began_ms: u64,
    pub ended_ms: u64,
}

/// The index of a queue within a run.
pub type QueueNumber = usize;

/// The configuration of one queue in a run.
#[derive(Clone, Debug)]
pub struct QueuePlan {
    pub name: QueueName,
    pub attributes: QueueAttributes,
    /// The only source queue if this is a dead-letter queue.
    pub source: Option<QueueNumber>,
    /// Whether the shards follow from the queue's ID, as they did before replication factors.
    pub has_computed_shards: bool,
}

impl QueuePlan {
    pub(crate) fn new(name: &str, attributes: QueueAttributes) -> QueuePlan {
        QueuePlan {
            name: queue_name(name),
            attributes,
            source: None,
            has_computed_shards: false,
        }
    }

    /// Makes `dead` the dead-letter queue of this queue, which has the given number.
    pub(crate) fn redrive_to(&mut self, number: QueueNumber, dead: &mut QueuePlan, after: u32) {
        dead.source = Some(number);
        self.attributes.redrive_policy = Some(RedrivePolicy {
            text: String::new(),
            target: arn_of(&dead.name),
            receives_max: after,
        });
    }
}

/// A unique number that is embedded in a message body to identify the message. Sends with the same
/// deduplication ID have the same tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tag(pub u64);

/// The ID of a receive call that returned messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallNumber(pub u64);

#[derive(Clone, Debug)]
pub struct Sent {
    pub queue: QueueNumber,
    pub tag: Tag,
    /// The message group, or `None` for a standard queue.
    pub group: Option<String>,
    pub interval: Interval,
    pub outcome: SendOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SendOutcome {
    Acknowledged {
        id: MessageId,
        sequence: Option<u128>,
    },
    /// The send may have taken effect already, or may still take effect later.
    Unknown,
    /// The service reported that the send had no effect.
    Rejected,
}

impl SendOutcome {
    pub fn is_acknowledged(&self) -> bool {
        matches!(self, SendOutcome::Acknowledged { .. })
    }

    /// Returns what is known without the acknowledgment.
    pub fn unconfirmed(self) -> SendOutcome {
        match self {
            SendOutcome::Rejected => SendOutcome::Rejected,
            _ => SendOutcome::Unknown,
        }
    }
}

/// A record of one message being published to a topic.
///
/// The history also has a [`Sent`] record for each subscribed queue. Those records are never marked
/// as acknowledged, because the publisher isn't told when a copy arrives in a queue or what
/// sequence number it gets there.
#[derive(Clone, Debug)]
pub struct Published {
    pub tag: Tag,
    pub queues: Vec<QueueNumber>,
    pub interval: Interval,
    /// The outcome of the publish. On success, it includes the message ID and sequence number that
    /// the topic assigned.
    pub outcome: SendOutcome,
}

/// A message that a client successfully received.
#[derive(Clone, Debug)]
pub struct Received {
    /// The queue from which the message was received.
    pub queue: QueueNumber,
    /// The queue to which the message was sent. It differs from `queue` if the message was
    /// dead-lettered.
    pub origin: QueueNumber,
    pub tag: Tag,
    pub id: MessageId,
    pub handle: String,
    pub group: Option<String>,
    pub sequence: Option<u128>,
    pub sent_at: Timestamp,
    pub call: CallNumber,
    /// The position of the message in the response.
    pub position_in_response: usize,
    pub interval: Interval,
    pub visibility_timeout_ms: u64,
}

impl Received {
    pub fn is_dead_letter(&self) -> bool {
        self.queue != self.origin
    }

    /// Returns the record of a call that used the receipt handle.
    pub fn changed(&self, change: Change, interval: Interval, outcome: ChangeOutcome) -> Changed {
        Changed {
            message: (self.origin, self.tag),
            handle: self.handle.clone(),
            change,
            interval,
            outcome,
        }
    }
}

/// A call that deleted a message or changed its visibility timeout.
#[derive(Clone, Debug)]
pub struct Changed {
    /// The queue to which the message was sent, and its tag.
    pub message: (QueueNumber, Tag),
    pub handle: String,
    pub change: Change,
    pub interval: Interval,
    pub outcome: ChangeOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Delete,
    VisibilityTimeout { ms: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeOutcome {
    Done,
    Unknown,
    Rejected,
}

/// A receive that returned no messages.
#[derive(Clone, Copy, Debug)]
pub struct EmptyReceive {
    pub queue: QueueNumber,
    pub interval: Interval,
}

/// The total number of messages that a queue reported, in all states.
#[derive(Clone, Copy, Debug)]
pub struct Counted {
    pub queue: QueueNumber,
    pub messages: u64,
    pub interval: Interval,
}

/// A receive request with an unknown outcome. The server may have executed it, so any message in
/// the queue could now be in flight.
#[derive(Clone, Copy, Debug)]
pub struct ReceiveUnknown {
    pub queue: QueueNumber,
    pub interval: Interval,
}

/// All client operations of one run.
#[derive(Clone, Debug, Default)]
pub struct History {
    pub queues: Vec<QueuePlan>,
    pub sends: Vec<Sent>,
    pub publishes: Vec<Published>,
    pub receives: Vec<Received>,
    pub changes: Vec<Changed>,
    pub empty_receives: Vec<EmptyReceive>,
    pub counts: Vec<Counted>,
    pub unknown_receives: Vec<ReceiveUnknown>,
    /// The queues that have a redrive policy, with their maximum receive counts.
    pub redrive_sources: BTreeMap<QueueNumber, usize>,
    /// The times at which a node started again, having forgotten which receives reached their clients.
    pub restarts_ms: Vec<u64>,
    /// The violations that clients noticed while the simulation was running.
    pub violations: Vec<Violation>,
    /// The requests that failed as unavailable or were interrupted, and the reasons.
    pub failures: Vec<(Interval, String)>,
    /// The periods in which a fault may have made single shards unavailable. They are recorded only
    /// for clusters with more nodes than replicas, which keep serving the other shards.
    pub outages: Vec<Interval>,
    /// The IDs of the messages that were damaged on some replica. A receive may skip them.
    pub damaged: BTreeSet<String>,
    pub(crate) last_number: u64,
}

/// A history that is shared by all clients. Clones refer to the same history.
#[derive(Clone, Debug, Default)]
pub struct Recorder(Arc<Mutex<History>>);

impl Recorder {
    pub fn new(queues: Vec<QueuePlan>) -> Recorder {
        let redrive = |(number, queue): (QueueNumber, &QueuePlan)| {
            let policy = queue.attributes.redrive_policy.as_ref()?;
            Some((number, policy.receives_max as usize))
        };
        Recorder(Arc::new(Mutex::new(History {
            redrive_sources: queues.iter().enumerate().filter_map(redrive).collect(),
            queues,
            ..History::default()
        })))
    }

    pub fn lock(&self) -> MutexGuard<'_, History> {
        self.0.lock()
    }
}

/// All operations that involved one message.
#[derive(Clone, Debug, Default)]
pub struct Message<'a> {
    pub sends: Vec<&'a Sent>,
    /// The receives, sorted by start time.
    pub receives: Vec<&'a Received>,
    /// The deletes and visibility changes, grouped by receipt handle and sorted by start time.
    pub changes: BTreeMap<&'a str, Vec<&'a Changed>>,
    /// Whether the message's queue has a dead-letter queue. If it does, a delete may have no
    /// effect, because a receipt handle from the source queue stops working once the message has
    /// been dead-lettered.
    pub can_be_dead_lettered: bool,
}

impl<'a> Message<'a> {
    /// Returns the time at which a send of this message was first acknowledged.
    pub fn acknowledged_ms(&self) -> Option<u64> {
        let acknowledged = self
            .sends
            .iter()
            .filter(|sent| matches!(sent.outcome, SendOutcome::Acknowledged { .. }));
        acknowledged.map(|sent| sent.interval.ended_ms).min()
    }

    /// Returns the earliest time at which we know that the message existed, either because its send
    /// was acknowledged or because a consumer received it.
    pub fn existed_ms(&self) -> Option<u64> {
        let received = self.receives.iter().map(|r| r.interval.ended_ms).min();
        self.acknowledged_ms().into_iter().chain(received).min()
    }

    /// Returns the time at which the first attempt to send this message started. The message cannot
    /// have existed before then.
    pub fn first_attempt_ms(&self) -> Option<u64> {
        self.sends.iter().map(|sent| sent.interval.began_ms).min()
    }

    pub fn sequence(&self) -> Option<u128> {
        let acknowledged = self.sends.iter().find_map(|sent| match sent.outcome {
            SendOutcome::Acknowledged { sequence, .. } => sequence,
            _ => None,
        });
        let mut received = self.receives.iter().filter(|r| !r.is_dead_letter());
        acknowledged.or_else(|| received.find_map(|r| r.sequence))
    }

    /// Returns `true` if the message was ever received from a dead-letter queue.
    pub fn was_dead_lettered(&self) -> bool {
        self.receives
            .iter()
            .any(|received| received.is_dead_letter())
    }

    /// If the message was dead-lettered, returns how often consumers had received it, and a time by
    /// which it had left its queue. It reappears in the dead-letter queue, or with the new ID that a
    /// redrive assigns.
    pub fn receives_before_dead_lettering(&self) -> Option<(usize, u64)> {
        let sent_id = self.sends.iter().find_map(|sent| match sent.outcome {
            SendOutcome::Acknowledged { id, .. } => Some(id),
            _ => None,
        });
        let has_moved =
            |it: &Received| it.is_dead_letter() || sent_id.is_some_and(|id| id != it.id);
        let moved = self.receives.iter().filter(|it| has_moved(it));
        let moved_ms = moved.map(|it| it.interval.ended_ms).min()?;
        let earlier = self.receives.iter().filter(|it| !has_moved(it));
        let handles = BTreeSet::from_iter(earlier.map(|it| &it.handle));
        Some((handles.len(), moved_ms))
    }

    /// Returns the earliest time at which the message may have been deleted. Rejected deletes are
    /// ignored.
    pub fn may_be_deleted_ms(&self) -> Option<u64> {
        let deletes = self.deletes().map(|delete| delete.interval.began_ms);
        deletes.min()
    }

    /// Returns the time by which the message had definitely been deleted, allowing for clock skew.
    pub fn deleted_ms(&self, clock_skew_ms: u64) -> Option<u64> {
        let done = self
            .deletes()
            .filter(|delete| delete.outcome == ChangeOutcome::Done);
        let sure = done
            .filter(|delete| !self.can_be_dead_lettered || self.was_held(delete, clock_skew_ms));
        sure.map(|delete| delete.interval.ended_ms).min()
    }

    /// Returns `true` if the delete finished before the message's visibility timeout could have
    /// expired. A message is never dead-lettered while it is in flight, so such a delete must have
    /// taken effect.
    fn was_held(&self, delete: &Changed, clock_skew_ms: u64) -> bool {
        let handle = delete.handle.as_str();
        let changes = self.changes.get(handle).into_iter().flatten();
        let mut others = changes.filter(|changed| changed.change != Change::Delete);
        let mut received = self.receives.iter().filter(|r| r.handle == handle);
        others.next().is_none()
            && received.any(|received| {
                let end_ms = received.interval.began_ms + received.visibility_timeout_ms;
                delete.interval.ended_ms + clock_skew_ms < end_ms
            })
    }

    fn deletes(&self) -> impl Iterator<Item = &'a Changed> {
        let changes = self.changes.values().flatten().copied();
        changes.filter(|changed| {
            changed.change == Change::Delete && changed.outcome != ChangeOutcome::Rejected
        })
    }
}

impl History {
    /// Returns a number that is higher than all earlier ones.
    pub fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    /// Returns `true` if a node that may have received `message` for a client restarted by `until_ms`.
    /// Nothing can then tell whether the client got it, so the receive counts.
    pub fn may_have_forgotten(&self, message: &Message<'_>, until_ms: u64) -> bool {
        let lifetime = message.first_attempt_ms().unwrap_or(0)..=until_ms;
        self.restarts_ms.iter().any(|it| lifetime.contains(it))
    }

    pub fn overlaps_outage(&self, call: Interval) -> bool {
        let mut outages = self.outages.iter();
        outages.any(|outage| outage.began_ms <= call.ended_ms && call.began_ms <= outage.ended_ms)
    }

    /// Groups the recorded operations by message, keyed by source queue and tag. A message that was
    /// received but never sent also gets an entry.
    pub fn messages(&self) -> BTreeMap<(QueueNumber, Tag), Message<'_>> {
        let mut messages: BTreeMap<_, Message<'_>> = BTreeMap::new();
        for sent in &self.sends {
            let message = messages.entry((sent.queue, sent.tag)).or_default();
            message.sends.push(sent);
        }
        for received in &self.receives {
            let key = (received.origin, received.tag);
            messages.entry(key).or_default().receives.push(received);
        }
        for changed in &self.changes {
            if let Some(message) = messages.get_mut(&changed.message) {
                let changes = message.changes.entry(&changed.handle).or_default();
                changes.push(changed);
            }
        }
        for ((queue, _), message) in &mut messages {
            message.can_be_dead_lettered = self.redrive_sources.contains_key(queue);
            message.receives.sort_by_key(|r| r.interval.began_ms);
            for changes in message.changes.values_mut() {
                changes.sort_by_key(|changed| changed.interval.began_ms);
            }
        }
        messages
    }
}
