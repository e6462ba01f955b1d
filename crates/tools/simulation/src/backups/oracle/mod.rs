//! Compares what the restored cluster delivered with what the source had been asked to do.
//!
//! The moment of the backup is only known to lie in an interval. An operation that ended before the
//! interval is in the backup, one that began after it is not, and any other may be either.

mod deliveries;
mod existence;

pub(super) use self::existence::missing;
use super::history::{Backup, History, Received, Side, Tick};
use crate::oracle::Violation;

const VIOLATIONS_MAX: usize = 20;

/// The history as seen from the restored backup.
struct Restored<'a> {
    history: &'a History,
    backup: &'a Backup,
    /// Every operation that ended before this time is in the backup.
    certain_before: Tick,
}

pub(super) fn check(history: &History) -> Vec<Violation> {
    let mut violations = Vec::new();
    if history.is_drained {
        violations.extend(missing(history));
    }
    if let Some(restored) = Restored::new(history) {
        violations.extend(deliveries::check(&restored));
    }
    violations.extend(history.violations.iter().cloned());
    // Report each rule that was violated, even if another was violated very often.
    let mut reported: Vec<Violation> = Vec::new();
    for violation in violations {
        let same = reported.iter().filter(|it| it.rule == violation.rule);
        if same.count() < 3 && reported.len() < VIOLATIONS_MAX {
            reported.push(violation);
        }
    }
    reported
}

impl<'a> Restored<'a> {
    fn new(history: &'a History) -> Option<Restored<'a>> {
        let backup = history.restored.as_deref()?;
        let mut restored = Restored {
            history,
            backup,
            certain_before: backup.began,
        };
        // If the backup contains a message, its moment is later than the first attempt to send it.
        let first_attempts = restored.deliveries().filter_map(|received| {
            let mut sends = history.sends.iter();
            sends.find(|it| {
                it.message.tag == received.tag && it.message.queues.contains(&received.queue)
            })
        });
        let began = first_attempts.map(|sent| sent.began);
        let latest = began.filter(|began| *began < backup.captured).max();
        restored.certain_before = backup.began.max(latest.unwrap_or(0));
        Some(restored)
    }

    fn deliveries(&self) -> impl Iterator<Item = &'a Received> + Clone + use<'a> {
        let receives = self.history.receives.iter();
        receives.filter(|received| received.side == Side::Target)
    }

    /// Returns `true` if an operation that began at this time can have affected the target.
    fn may_include(&self, side: Side, began: Tick) -> bool {
        side == Side::Target || began < self.backup.captured
    }

    /// Returns `true` if an operation that succeeded at this time must have affected the target.
    fn must_include(&self, side: Side, ended: Tick) -> bool {
        side == Side::Target || ended < self.certain_before
    }
}
