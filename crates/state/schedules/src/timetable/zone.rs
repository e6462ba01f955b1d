//! Conversions between absolute and civil time.
//!
//! Moving the clocks forward leaves a *gap* of civil times that do not exist. Moving them back
//! creates a *fold* of civil times that occur twice, of which only the first occurrence counts.
//! Times outside the range of the calendar saturate.

use std::ops::Range;

use jiff::civil::DateTime;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone, TimeZoneDatabase};
use jiff::{SignedDuration, Timestamp};

use super::{LATEST_MS, RunTime};

const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

/// An upper bound on the difference between civil and absolute time.
const MAX_OFFSET_S: i64 = 26 * 3_600;

#[derive(Debug, Clone)]
pub(super) struct Zone(TimeZone);

impl Zone {
    pub(super) fn named(name: &str) -> Option<Self> {
        let zone = TimeZoneDatabase::bundled().get(name).ok()?;
        (!zone.is_unknown()).then_some(Self(zone))
    }

    pub(super) fn run_at(&self, at_ms: u64) -> RunTime {
        let at_s = to_seconds(at_ms);
        let local_s = at_s + self.offset_s(at_s);
        RunTime { at_ms, local_s }
    }

    /// Returns the first instant at which the clocks show `local_s`, or the end of the gap that
    /// contains it. A time before 1970 becomes zero.
    pub(super) fn first_instant_ms(&self, local_s: i64) -> u64 {
        let at_s = match self.offsets(local_s) {
            AmbiguousOffset::Unambiguous { offset }
            | AmbiguousOffset::Fold { before: offset, .. } => local_s - seconds(offset),
            AmbiguousOffset::Gap { after, .. } => self.transition_after(local_s - seconds(after)),
        };
        u64::try_from(at_s).unwrap_or(0) * 1_000
    }

    /// Returns the earliest civil time that first occurs at or after `at_ms`.
    pub(super) fn first_local_s(&self, at_ms: u64) -> i64 {
        let at_s = to_seconds(at_ms.saturating_add(999));
        let local_s = at_s + self.offset_s(at_s);
        match self.offsets(local_s) {
            AmbiguousOffset::Fold { before, .. } if local_s - seconds(before) < at_s => {
                self.transition_after(local_s - seconds(before)) + seconds(before)
            }
            _ => local_s,
        }
    }

    /// Returns the parts of a range of civil times that do not exist.
    pub(super) fn gaps(&self, range: Range<i64>) -> impl Iterator<Item = Range<i64>> {
        self.0
            .following(to_timestamp(range.start - MAX_OFFSET_S))
            .map(|transition| (transition.timestamp().as_second(), transition.offset()))
            .take_while(move |(at_s, _)| *at_s < range.end + MAX_OFFSET_S)
            .map(move |(at_s, after)| {
                let (start_s, end_s) = (at_s + self.offset_s(at_s - 1), at_s + seconds(after));
                start_s.max(range.start)..end_s.min(range.end)
            })
            .filter(|gap| !gap.is_empty())
    }

    pub(super) fn format(&self, at_ms: u64) -> String {
        let at_s = to_seconds(at_ms);
        // RFC 3339 cannot express the seconds that some historical offsets have.
        let offset_minutes = self.offset_s(at_s) / 60;
        let time = to_datetime(at_s + offset_minutes * 60);
        let sign = if offset_minutes < 0 { '-' } else { '+' };
        let (hours, minutes) = (offset_minutes.abs() / 60, offset_minutes.abs() % 60);
        format!("{time:.0}{sign}{hours:02}:{minutes:02}")
    }

    fn offset_s(&self, at_s: i64) -> i64 {
        seconds(self.0.to_offset(to_timestamp(at_s)))
    }

    fn offsets(&self, local_s: i64) -> AmbiguousOffset {
        self.0.to_ambiguous_timestamp(to_datetime(local_s)).offset()
    }

    fn transition_after(&self, at_s: i64) -> i64 {
        let transition = self.0.following(to_timestamp(at_s)).next();
        transition.map_or(at_s, |transition| transition.timestamp().as_second())
    }
}

/// Formats a time as `2027-01-03T09:30:00Z`, the form of `<aws.scheduler.scheduled-time>`.
pub fn format_utc(at_ms: u64) -> String {
    format!("{:.0}Z", to_datetime(to_seconds(at_ms)))
}

/// Parses an ISO 8601 time with an offset into milliseconds since the Unix epoch, in whole seconds.
pub fn parse_instant(text: &str) -> Option<u64> {
    u64::try_from(text.parse::<Timestamp>().ok()?.as_second() * 1_000).ok()
}

pub(super) fn to_datetime(local_s: i64) -> DateTime {
    EPOCH.saturating_add(SignedDuration::from_secs(local_s))
}

pub(super) fn to_local_s(time: DateTime) -> i64 {
    time.duration_since(EPOCH).as_secs()
}

fn to_seconds(at_ms: u64) -> i64 {
    (at_ms.min(LATEST_MS) / 1_000).cast_signed()
}

fn to_timestamp(at_s: i64) -> Timestamp {
    let limit = if at_s < 0 {
        Timestamp::MIN
    } else {
        Timestamp::MAX
    };
    Timestamp::from_second(at_s).unwrap_or(limit)
}

fn seconds(offset: Offset) -> i64 {
    offset.seconds().into()
}
