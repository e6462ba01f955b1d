//! Remembers the notifications that this node has dropped. The lost runs of a schedule group are
//! recorded in the same way, with the group in place of a subscription.
//!
//! A dropped notification leaves no backlog, and the next delivery may succeed, so nothing else shows
//! that it was lost. The counts are kept in memory, and a runner saves them for its successor.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use squorum_proto::push::DropReport;
use squorum_shares::{Pool, Share};
use squorum_types::{Claimant, Timestamp, printable};

/// A subscription's drops are reported until it has had none for this long.
const REPORTED_MS: u64 = 60 * 60 * 1000;
const WARNING_INTERVAL_MS: u64 = 60 * 1000;
/// Maximum number of subscriptions that are tracked. Further drops appear only in the metrics.
const SUBSCRIPTIONS_MAX: usize = 1_000;
const REASON_CHARACTERS_MAX: usize = 300;

#[derive(Debug)]
pub(crate) struct Drops {
    /// The report of each subscription and the time of its last warning, keyed by ARN.
    reports: BTreeMap<String, (DropReport, Timestamp, Share)>,
    /// Keeps one account from filling the table and thereby hiding the drops of the others.
    places: Pool,
}

impl Default for Drops {
    fn default() -> Drops {
        Drops {
            reports: BTreeMap::new(),
            places: Pool::new(SUBSCRIPTIONS_MAX),
        }
    }
}

impl Drops {
    /// Counts drops, and returns the subscription's total if a warning is due. That is the case
    /// whenever the total doubles, and otherwise once a minute.
    pub(crate) fn record(
        &mut self,
        subscription: String,
        count: u64,
        reason: &str,
        now: Timestamp,
        new_series: impl FnOnce() -> u64,
    ) -> Option<u64> {
        let (report, warned_at, _) = self.entry(&subscription, now)?;
        if report.count == 0 || !is_recent(report, now) {
            (report.subscription, report.count, report.first_at_ms) = (subscription, 0, now.0);
            report.series = new_series();
        }
        let reason = match reason.char_indices().nth(REASON_CHARACTERS_MAX) {
            Some((end, _)) => format!("{}…", &reason[..end]),
            None => reason.to_owned(),
        };
        (report.reason, report.last_at_ms) = (printable::line(&reason).into(), now.0);
        report.count = report.count.saturating_add(count);
        let is_due =
            report.count.is_power_of_two() || now.ms_since(*warned_at) >= WARNING_INTERVAL_MS;
        is_due.then(|| {
            *warned_at = now;
            report.count
        })
    }

    /// Continues the count of another node, unless this node has a more recent one.
    pub(super) fn resume(&mut self, saved: DropReport, now: Timestamp) {
        if let Some((report, ..)) = self.entry(&saved.subscription, now)
            && report.last_at_ms < saved.last_at_ms
        {
            *report = saved;
        }
    }

    /// Returns the entry of a subscription, or `None` if there is no place for a new one.
    fn entry(&mut self, arn: &str, now: Timestamp) -> Option<&mut (DropReport, Timestamp, Share)> {
        Some(match self.reports.entry(arn.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let mut fields = arn.split(':').skip(4);
                let topic = Claimant::new(fields.next().unwrap_or(""), fields.next());
                let place = self.places.try_acquire(topic, 1)?;
                entry.insert((DropReport::default(), now, place))
            }
        })
    }

    /// Forgets the old drops, and returns up to `count_max` of the other reports.
    pub(super) fn recent(&mut self, count_max: usize, now: Timestamp) -> Vec<DropReport> {
        self.reports
            .retain(|_, (report, ..)| is_recent(report, now));
        let reports = self.reports.values().take(count_max);
        reports.map(|(report, ..)| report.clone()).collect()
    }

    pub(super) fn forget(&mut self, subscription: &str) {
        self.reports.remove(subscription);
    }
}

fn is_recent(report: &DropReport, now: Timestamp) -> bool {
    now.ms_since(Timestamp(report.last_at_ms)) < REPORTED_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drops_are_reported_until_an_hour_after_the_last() {
        let mut drops = Drops::default();
        for at in [5, REPORTED_MS] {
            drops.record("a".to_owned(), 1, "401", Timestamp(at), || 7);
        }
        let reports = drops.recent(9, Timestamp(2 * REPORTED_MS - 1));
        assert_eq!((reports[0].count, reports[0].first_at_ms), (2, 5));
        assert_eq!(drops.recent(9, Timestamp(2 * REPORTED_MS)), []);
    }

    #[test]
    fn a_shortened_reason_ends_with_an_ellipsis() {
        let reported = |reason: &str| {
            let mut drops = Drops::default();
            drops.record("a".to_owned(), 1, reason, Timestamp(1), || 7);
            drops.recent(1, Timestamp(1)).remove(0).reason
        };
        let longest = "é".repeat(REASON_CHARACTERS_MAX);
        assert_eq!(reported(&longest), longest);
        assert_eq!(reported(&format!("{longest}x")), format!("{longest}…"));
    }

    #[test]
    fn a_warning_is_due_when_the_total_doubles_or_after_a_minute() {
        let mut drops = Drops::default();
        let times = [0, 1, 2, 3, 4, 60_003, 60_004, 2 * REPORTED_MS];
        let totals = times.map(|at| drops.record("a".to_owned(), 1, "401", Timestamp(at), || 7));
        assert_eq!(
            totals.map(Option::unwrap_or_default),
            [1, 2, 0, 4, 0, 6, 0, 1]
        );
    }

    #[test]
    fn a_successor_continues_the_count_without_doubling_it() {
        let (mut first, mut second) = (Drops::default(), Drops::default());
        first.record("a".to_owned(), 1, "401", Timestamp(1), || 7);
        let saved = first.recent(1, Timestamp(2)).remove(0);
        second.resume(saved.clone(), Timestamp(2));
        second.record("a".to_owned(), 1, "401", Timestamp(3), || 8);
        let reports = [saved, second.recent(1, Timestamp(3)).remove(0)];
        let merged = squorum_cluster::merge_drops(reports.iter());
        assert_eq!((merged[0].count, merged[0].first_at_ms), (2, 1));
    }

    #[test]
    fn one_topic_leaves_room_for_the_subscriptions_of_others() {
        let mut drops = Drops::default();
        for number in 0..=SUBSCRIPTIONS_MAX {
            drops.record(number.to_string(), 1, "401", Timestamp(1), || 7);
        }
        assert_eq!(
            drops.recent(usize::MAX, Timestamp(1)).len(),
            SUBSCRIPTIONS_MAX * 9 / 10
        );
        let other = "arn:aws:sns:us-east-1:111111111111:topic:id".to_owned();
        assert_eq!(drops.record(other, 1, "401", Timestamp(1), || 7), Some(1));
        assert_eq!(
            drops.record("0".to_owned(), 1, "401", Timestamp(1), || 7),
            Some(2)
        );
    }
}
