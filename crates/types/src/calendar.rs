//! Formats timestamps as calendar dates in UTC.

use time::OffsetDateTime;

use crate::Timestamp;

impl Timestamp {
    /// Converts the timestamp to a date and time in UTC. Returns `None` if it is later than the
    /// year 9999.
    pub fn to_utc(self) -> Option<OffsetDateTime> {
        OffsetDateTime::from_unix_timestamp_nanos(i128::from(self.0) * 1_000_000).ok()
    }

    /// Converts the timestamp to a date and time in UTC. Falls back to the Unix epoch if it is
    /// later than the year 9999.
    pub fn to_utc_or_epoch(self) -> OffsetDateTime {
        self.to_utc().unwrap_or(OffsetDateTime::UNIX_EPOCH)
    }
}

/// Formats a time in UTC like `2026-01-02T03:04:05Z`.
pub fn iso_8601(time: OffsetDateTime) -> String {
    format!("{}Z", to_the_second(time))
}

/// Formats a time in UTC like `2026-01-02T03:04:05.678Z`.
pub fn iso_8601_with_milliseconds(time: OffsetDateTime) -> String {
    format!("{}.{:03}Z", to_the_second(time), time.millisecond())
}

fn to_the_second(time: OffsetDateTime) -> String {
    let (year, month, day) = time.to_calendar_date();
    let (month, (hour, minute, second)) = (u8::from(month), time.to_hms());
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_seconds_and_milliseconds() {
        let time = Timestamp(951_782_399_007).to_utc_or_epoch();
        assert_eq!(iso_8601(time), "2000-02-28T23:59:59Z");
        assert_eq!(iso_8601_with_milliseconds(time), "2000-02-28T23:59:59.007Z");
    }

    #[test]
    fn times_after_the_year_9999_have_no_date() {
        assert_eq!(Timestamp(u64::MAX).to_utc(), None);
        let time = Timestamp(u64::MAX).to_utc_or_epoch();
        assert_eq!(iso_8601(time), "1970-01-01T00:00:00Z");
    }
}
