//! Converts between timestamps and calendar dates in UTC.
//!
//! This uses jiff's civil times, because its timestamps end just before 9999-12-31, which people
//! write to mean "never".

use std::time::SystemTime;

use jiff::SignedDuration;
use jiff::civil::{DateTime, Time, date};
use jiff::fmt::temporal::Pieces;

use crate::Timestamp;

pub const UNIX_EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);

impl Timestamp {
    /// Returns the date and time in UTC, or `None` if that is later than the year 9999.
    pub fn to_utc(self) -> Option<DateTime> {
        let since_epoch = SignedDuration::from_millis(self.0.try_into().ok()?);
        UNIX_EPOCH.checked_add(since_epoch).ok()
    }

    /// Formats the time like `2026-01-02T03:04:05Z`. A time after the year 9999 becomes the epoch.
    pub fn iso_8601(self) -> String {
        format!("{:.0}Z", self.to_utc().unwrap_or(UNIX_EPOCH))
    }

    /// Formats the time like `2026-01-02T03:04:05.678Z`.
    pub fn iso_8601_with_milliseconds(self) -> String {
        format!("{:.3}Z", self.to_utc().unwrap_or(UNIX_EPOCH))
    }
}

/// A time before the Unix epoch becomes the epoch.
impl From<SystemTime> for Timestamp {
    fn from(time: SystemTime) -> Timestamp {
        let since_epoch = time.duration_since(SystemTime::UNIX_EPOCH);
        Timestamp(since_epoch.unwrap_or_default().as_millis() as u64)
    }
}

/// Parses an ISO 8601 time that has an offset from UTC. Returns the time since the Unix epoch.
pub fn parse_time(text: &str) -> Option<SignedDuration> {
    let pieces = Pieces::parse(text).ok()?;
    pieces.offset().map(|_| since_epoch(&pieces))
}

/// Like [`parse_time`], but the default offset is UTC, and the default time of day is midnight.
pub fn parse_date_or_time(text: &str) -> Option<SignedDuration> {
    Pieces::parse(text).ok().map(|pieces| since_epoch(&pieces))
}

fn since_epoch(pieces: &Pieces<'_>) -> SignedDuration {
    let local = (pieces.date()).to_datetime(pieces.time().unwrap_or(Time::MIN));
    let ahead = pieces.to_numeric_offset().map_or(0, |it| it.seconds());
    local.duration_since(UNIX_EPOCH) - SignedDuration::from_secs(ahead.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_seconds_and_milliseconds() {
        let time = Timestamp(951_782_399_907);
        assert_eq!(time.iso_8601(), "2000-02-28T23:59:59Z");
        assert_eq!(
            time.iso_8601_with_milliseconds(),
            "2000-02-28T23:59:59.907Z"
        );
    }

    #[test]
    fn dates_end_with_the_year_9999() {
        let (last, text) = (Timestamp(253_402_300_799_000), "9999-12-31T23:59:59Z");
        assert_eq!(last.iso_8601(), text);
        assert_eq!(
            parse_time(text).map(|it| it.as_millis()),
            Some(last.0.into())
        );
        assert_eq!(last.plus_ms(1_000).to_utc(), None);
        assert_eq!(Timestamp(u64::MAX).iso_8601(), "1970-01-01T00:00:00Z");
    }
}
