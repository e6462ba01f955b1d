//! Finds the messages that the restored cluster should have delivered.

use std::collections::BTreeSet;

use super::Restored;
use crate::backups::history::{History, Side};
use crate::backups::queues::{EXPIRING, HELD, HELD_FIFO, JOBS, PASSED, origin};
use crate::history::{QueueNumber, Tag};
use crate::oracle::{Rule, Violation};

/// A message, identified by the queue that it was sent to. It may be in that queue's dead-letter
/// queue by now.
type Message = (QueueNumber, Tag);

/// Returns a violation for each message that must exist, but that the drain has not received.
pub(in crate::backups) fn missing(history: &History) -> Vec<Violation> {
    let Some(restored) = Restored::new(history) else {
        return Vec::new();
    };
    let drained = restored.deliveries();
    let drained = drained.filter(|it| history.drain_began.is_some_and(|began| it.began > began));
    let drained = BTreeSet::from_iter(drained.map(|it| (origin(it.queue), it.tag)));
    let removed = possibly_removed(&restored);
    let is_missing = |&(queue, tag): &Message| match queue {
        _ if drained.contains(&(queue, tag)) => false,
        // A job is deleted only after it has been passed on, so it must be in one of the queues.
        JOBS if removed.contains(&(JOBS, tag)) => !drained.contains(&(PASSED, tag)),
        EXPIRING => false,
        _ => !removed.contains(&(queue, tag)),
    };
    let lost = stored(&restored).into_iter().filter(is_missing);
    let violation = |(queue, tag): Message| {
        let (name, backup) = (&history.queues[queue].name, &restored.backup.id);
        let text = format!(
            "message {} of queue {name} is missing after restoring {backup}",
            tag.0
        );
        Violation::new(Rule::Lost, text)
    };
    lost.map(violation).collect()
}

/// Returns the messages that were certainly stored before the backup or after the restore.
fn stored(restored: &Restored<'_>) -> BTreeSet<Message> {
    let history = restored.history;
    let receives = history.receives.iter();
    let receives = receives.filter(|it| restored.must_include(it.side, it.ended));
    let received = BTreeSet::from_iter(receives.map(|it| (origin(it.queue), it.tag)));
    let mut stored = received.clone();
    for sent in &history.sends {
        let copies = sent.message.queues.iter().map(|it| (*it, sent.message.tag));
        let acknowledged = sent.acknowledged.as_ref();
        // A publish reaches either all subscribers or none.
        if acknowledged.is_some_and(|(ended, _)| restored.must_include(sent.side, *ended))
            || copies.clone().any(|copy| received.contains(&copy))
        {
            stored.extend(copies);
        }
    }
    stored
}

/// Returns the messages that may have been deleted before the backup, or with a held handle.
fn possibly_removed(restored: &Restored<'_>) -> BTreeSet<Message> {
    let is_early = |side, began| side == Side::Source && restored.may_include(side, began);
    let deletes = restored.history.deletes.iter();
    let deleted = deletes.filter(|it| is_early(it.side, it.began));
    let receives = restored.history.receives.iter();
    let held = receives.filter(|it| matches!(it.queue, HELD | HELD_FIFO));
    let held = held.filter(|it| is_early(it.side, it.began));
    let deleted = deleted.map(|it| (origin(it.queue), it.tag));
    deleted.chain(held.map(|it| (it.queue, it.tag))).collect()
}
