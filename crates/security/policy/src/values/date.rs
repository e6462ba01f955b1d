use std::fmt;

use jiff::SignedDuration;
use squorum_types::calendar::{UNIX_EPOCH, parse_date_or_time};

const NANOSECOND_DIGITS: usize = 9;

/// A point in time, as the time since the Unix epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Date(SignedDuration);

impl Date {
    /// Parses an ISO 8601 date or a number of seconds since the Unix epoch. A date such as
    /// `2026-01-02` may be followed by a time such as `T03:04`, with optional seconds, fractional
    /// seconds and UTC offset.
    pub(crate) fn parse(text: &str) -> Option<Date> {
        if let (Ok(seconds), false) = (text.parse(), text.starts_with('+')) {
            return Some(Date(SignedDuration::from_secs(seconds)));
        }
        // jiff would also accept time zone names, and forms without separators such as `20260102T0304`.
        let has = |at, separator| text.as_bytes().get(at).is_none_or(|it| *it == separator);
        if text.contains([' ', '[', ',']) || !has(4, b'-') || !has(13, b':') {
            return None;
        }
        // Stored policies may have more fractional digits than jiff accepts.
        let mut text = text.to_owned();
        if let Some(start) = text.find('.').map(|point| point + 1) {
            let digits = text[start..].bytes().take_while(u8::is_ascii_digit).count();
            text.drain(start + digits.min(NANOSECOND_DIGITS)..start + digits);
        }
        parse_date_or_time(&text).map(Date)
    }

    pub(crate) fn from_unix_ms(time_ms: u64) -> Date {
        Date(SignedDuration::from_secs((time_ms / 1000).cast_signed()))
    }
}

/// Formats the date in ISO 8601 without fractional seconds, as AWS does.
impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match UNIX_EPOCH.checked_add(self.0) {
            Ok(date) => write!(f, "{date:.0}Z"),
            Err(_) => write!(f, "{}", self.0.as_secs()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equivalent_date_formats_are_equal() {
        let time = Date::parse("1767323040");
        for text in [
            "2026-01-02T03:04Z",
            "2026-01-02T03:04:00z",
            "2026-01-02t03:04:00.000Z",
            "2026-01-02T03:04:00.0000000009Z",
            "2026-01-02T05:04:00+02:00",
            "2026-01-02T01:34-0130",
        ] {
            assert_eq!(Date::parse(text), time, "{text}");
        }
        assert!(Date::parse("2026-01-02T03:04:00.1Z") > time);
        assert!(Date::parse("2026-01-02T03:04:00.09Z") < Date::parse("2026-01-02T03:04:00.1Z"));
        assert!(Date::parse("2026-01-02") < time);
        let written = Date::from_unix_ms(1_767_323_040_999).to_string();
        assert_eq!(written, "2026-01-02T03:04:00Z");
    }

    #[test]
    fn invalid_dates_are_rejected() {
        for text in [
            "",
            "-",
            "today",
            "2026-1-2",
            "2026-02-30",
            "2026-01-02T",
            "2026-01-02T24:00Z",
            "2026-01-02T3:04Z",
            "2026-01-02T03:04:05.Z",
            "2026-01-02T03:04+2",
            "2026-01-02T03:04+02:",
            "2026-01-02 03:04",
            "20260102T030400Z",
            "2026-01-02T0304",
            "9223372036854775808",
            "2026-01-0é",
        ] {
            assert_eq!(Date::parse(text), None, "{text}");
        }
    }
}
