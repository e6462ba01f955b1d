//! Records the requests and responses of the clients of both clusters.

use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use squorum_backup::{Manifest, Outline};
use squorum_types::Random;
use squorum_types::service::{ReceivedMessage, SentMessage};

use super::plan::Plan;
use super::queues::{self, Queue};
use crate::history::{QueueNumber, Tag};
use crate::oracle::Violation;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Source,
    Target,
}

/// A position in the order of all events. Every event in the target follows those in the source.
pub(super) type Tick = u64;

/// An attempt to send or publish a message. It is recorded before the call begins.
#[derive(Clone, Debug)]
pub(super) struct Sent {
    pub(super) side: Side,
    pub(super) message: Outgoing,
    pub(super) began: Tick,
    pub(super) acknowledged: Option<(Tick, SentMessage)>,
}

#[derive(Clone, Debug)]
pub(super) struct Outgoing {
    pub(super) tag: Tag,
    /// The queue, or all subscribers of the topic.
    pub(super) queues: Vec<QueueNumber>,
    pub(super) topic: Option<u128>,
    /// The message group. In each group, the tags are sent in ascending order.
    pub(super) group: Option<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Received {
    pub(super) side: Side,
    pub(super) queue: QueueNumber,
    pub(super) tag: Tag,
    pub(super) message: ReceivedMessage,
    pub(super) began: Tick,
    pub(super) ended: Tick,
    /// The target's wall-clock time minus the time at which it says that the message was sent.
    pub(super) age_ms: i64,
}

/// An attempt to delete a message. It is recorded before the call begins.
#[derive(Clone, Debug)]
pub(super) struct Deleted {
    pub(super) side: Side,
    pub(super) queue: QueueNumber,
    pub(super) tag: Tag,
    pub(super) began: Tick,
    pub(super) acknowledged: Option<Tick>,
}

/// A completed and verified backup. Its moment lies between `began` and `captured`.
#[derive(Debug)]
pub(super) struct Backup {
    pub(super) id: String,
    pub(super) began: Tick,
    pub(super) captured: Tick,
    /// Number of queues that had been created when the backup began.
    pub(super) queues: usize,
    pub(super) manifest: Manifest,
    pub(super) outline: Outline,
    /// The contents of each group's chunks.
    pub(super) chunks: Vec<Vec<Bytes>>,
}

impl Backup {
    /// Returns the number of transfers in the outboxes.
    pub(super) fn transfers(&self) -> u64 {
        let shards = || self.outline.shards();
        let pending = shards().flat_map(|(_, from)| shards().map(|(to, _)| from.outbox(to)));
        pending.map(|numbers| numbers.end - numbers.start).sum()
    }
}

#[derive(Debug, Default)]
pub(super) struct History {
    ticks: Tick,
    /// The wall-clock time between the starts of the two clusters.
    pub(super) gap_ms: u64,
    pub(super) queues: Vec<Queue>,
    pub(super) sends: Vec<Sent>,
    pub(super) receives: Vec<Received>,
    pub(super) deletes: Vec<Deleted>,
    /// The deliveries that the source agreed to hide for an hour, and when it did so.
    pub(super) holds: Vec<(Received, Tick)>,
    pub(super) backups: Vec<Rc<Backup>>,
    pub(super) restored: Option<Rc<Backup>>,
    /// The time at which the last receipt handle from the source was tried on the target. Only a later
    /// delivery proves that those handles did not delete a message.
    pub(super) drain_began: Option<Tick>,
    pub(super) is_drained: bool,
    /// The violations that the clients noticed themselves.
    pub(super) violations: Vec<Violation>,
    counts: BTreeMap<&'static str, u64>,
}

/// The events that every campaign must include.
const COUNTED: [&str; 11] = [
    "failed backups",
    "transfers in backups",
    "move tasks in backups",
    "abandoned restores",
    "restarted restores",
    "repeated steps",
    "restores rejected for a key",
    "polls during restores",
    "held handles",
    "later handles",
    "repeated sends",
];

impl History {
    pub(super) fn new(plan: &Plan) -> History {
        History {
            gap_ms: plan.of(Side::Target).later_ms,
            queues: queues::of_source(plan),
            counts: COUNTED.map(|name| (name, 0)).into(),
            ..History::default()
        }
    }

    pub(super) fn tick(&mut self) -> Tick {
        self.ticks += 1;
        self.ticks
    }

    pub(super) fn count(&mut self, name: &str, events: u64) {
        let count = self.counts.get_mut(name);
        *count.expect("the event should be listed in `COUNTED`") += events;
    }

    /// Chooses the backup to restore.
    pub(super) fn choose_backup(&mut self, random: &mut Random) {
        let backups = self.backups.iter();
        // Prefer those during which much happened, or which have many messages between shards.
        let chosen = match random.below(3) {
            0 => backups.max_by_key(|it| it.captured - it.began),
            1 => backups.max_by_key(|it| it.transfers()),
            _ => backups.max_by_key(|_| random.next_u64()),
        };
        self.restored = chosen.cloned();
    }

    pub(super) fn stats(&self) -> Vec<(&'static str, u64)> {
        let restored = self.restored.iter();
        let messages = restored.map(|it| squorum_backup::manifest::messages(&it.manifest));
        let mut stats = vec![
            ("sends", self.sends.len() as u64),
            ("receives", self.receives.len() as u64),
            ("backups", self.backups.len() as u64),
            ("restored messages", messages.sum()),
        ];
        stats.extend(self.counts.clone());
        stats
    }
}
