//! The backups of a run, and the counts of its rare events.

use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use squorum_backup::{Manifest, Outline};
use squorum_types::Random;

use crate::history::{Interval, Tag};
use crate::oracle::restored::Restore;

/// A completed and verified backup.
#[derive(Debug)]
pub(crate) struct Backup {
    pub(super) id: String,
    /// The call that captured it.
    pub(super) during: Interval,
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
pub(crate) struct Record {
    pub(crate) backups: Vec<Rc<Backup>>,
    pub(super) chosen: Option<Rc<Backup>>,
    /// See [`Restore::successors`].
    pub(super) successors: Vec<(Tag, Tag)>,
    /// Set when the target cluster starts.
    pub(super) restore: Option<Restore>,
    pub(super) is_drained: bool,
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

impl Record {
    pub(super) fn new() -> Record {
        Record {
            counts: COUNTED.map(|name| (name, 0)).into(),
            ..Record::default()
        }
    }

    pub(super) fn count(&mut self, name: &str, events: u64) {
        let count = self.counts.get_mut(name);
        *count.expect("the event should be listed in `COUNTED`") += events;
    }

    /// Chooses the backup to restore.
    pub(super) fn choose_backup(&mut self, random: &mut Random) {
        let backups = self.backups.iter();
        // Prefer those that took long, or which have many messages between shards.
        let chosen = match random.below(3) {
            0 => backups.max_by_key(|it| it.during.ended_ms - it.during.began_ms),
            1 => backups.max_by_key(|it| it.transfers()),
            _ => backups.max_by_key(|_| random.next_u64()),
        };
        self.chosen = chosen.cloned();
    }

    pub(super) fn stats(&self) -> Vec<(&'static str, u64)> {
        let restored = self.chosen.iter();
        let messages = restored.map(|it| squorum_backup::manifest::messages(&it.manifest));
        let mut stats = vec![
            ("backups", self.backups.len() as u64),
            ("restored messages", messages.sum()),
        ];
        stats.extend(self.counts.clone());
        stats
    }
}
