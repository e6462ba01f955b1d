use std::fmt;

use squorum_types::calendar;
use time::{Month, OffsetDateTime, Time};

const NANOSECOND_DIGITS: usize = 9;
const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;

/// A point in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Date {
    /// Seconds since the Unix epoch.
    seconds: i64,
    nanoseconds: u32,
}

impl Date {
    /// Parses an ISO 8601 date or a number of seconds since the Unix epoch. A date such as
    /// `2026-01-02` may be followed by a time such as `T03:04`, with optional seconds, fractional
    /// seconds and UTC offset.
    pub(crate) fn parse(text: &str) -> Option<Date> {
        let digits = text.strip_prefix('-').unwrap_or(text);
        if are_digits(digits) {
            let seconds = text.parse().ok()?;
            return Some(Date {
                seconds,
                nanoseconds: 0,
            });
        }
        let (day, rest) = text.split_at_checked("2026-01-02".len())?;
        let midnight = parse_day(day)?;
        if rest.is_empty() {
            return Some(Date {
                seconds: midnight,
                nanoseconds: 0,
            });
        }
        let rest = rest.strip_prefix(['T', 't'])?;
        let zone = rest.find(['Z', 'z', '+', '-']).unwrap_or(rest.len());
        let (clock, zone) = rest.split_at(zone);
        let (clock, fraction) = match clock.split_once('.') {
            Some((clock, fraction)) => (clock, parse_fraction(fraction)?),
            None => (clock, 0),
        };
        Some(Date {
            seconds: midnight + parse_clock(clock)? - parse_zone(zone)?,
            nanoseconds: fraction,
        })
    }

    pub(crate) fn from_unix_ms(time_ms: u64) -> Date {
        Date {
            seconds: i64::try_from(time_ms / 1000).unwrap_or(i64::MAX),
            nanoseconds: 0,
        }
    }
}

/// Formats the date in ISO 8601 without fractional seconds, as AWS does.
impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Ok(date) = OffsetDateTime::from_unix_timestamp(self.seconds) else {
            // Fall back to the number of seconds, because the `time` crate cannot represent dates
            // after the year 9999.
            return write!(f, "{}", self.seconds);
        };
        f.write_str(&calendar::iso_8601(date))
    }
}

/// Parses a calendar date and returns the Unix timestamp for the start of that day in UTC.
fn parse_day(text: &str) -> Option<i64> {
    let mut parts = text.split('-');
    let year = number(parts.next()?, 4)?;
    let month = Month::try_from(u8::try_from(number(parts.next()?, 2)?).ok()?).ok()?;
    let day = u8::try_from(number(parts.next()?, 2)?).ok()?;
    let date = time::Date::from_calendar_date(i32::try_from(year).ok()?, month, day).ok()?;
    Some(date.with_time(Time::MIDNIGHT).assume_utc().unix_timestamp())
}

/// Parses a time such as `03:04` or `03:04:05` and returns the seconds since midnight.
fn parse_clock(text: &str) -> Option<i64> {
    let mut parts = text.split(':');
    let hours = number(parts.next()?, 2).filter(|hours| *hours < 24)?;
    let minutes = number(parts.next()?, 2).filter(|minutes| *minutes < 60)?;
    let seconds = match parts.next() {
        Some(seconds) => number(seconds, 2).filter(|seconds| *seconds < 60)?,
        None => 0,
    };
    let is_over = parts.next().is_none();
    is_over.then_some(hours * HOUR + minutes * MINUTE + seconds)
}

/// Parses a UTC offset such as `Z`, `+02`, `+0200` or `+02:00` and returns it in seconds. An empty
/// string means UTC.
fn parse_zone(text: &str) -> Option<i64> {
    if matches!(text, "" | "Z" | "z") {
        return Some(0);
    }
    let (sign, ahead) = text.split_at_checked(1)?;
    let (hours, minutes) = ahead.split_at_checked(2)?;
    let minutes = match minutes {
        "" => 0,
        minutes => number(minutes.strip_prefix(':').unwrap_or(minutes), 2)?,
    };
    let ahead = number(hours, 2)? * HOUR + minutes * MINUTE;
    match sign {
        "+" => Some(ahead),
        "-" => Some(-ahead),
        _ => None,
    }
}

/// Parses fractional seconds and returns them in nanoseconds. Digits after the ninth are ignored.
fn parse_fraction(text: &str) -> Option<u32> {
    are_digits(text).then_some(())?;
    let kept = &text[..text.len().min(NANOSECOND_DIGITS)];
    format!("{kept:0<NANOSECOND_DIGITS$}").parse().ok()
}

/// Parses a number that has exactly `digits` digits.
fn number(text: &str, digits: usize) -> Option<i64> {
    let is_number = text.len() == digits && are_digits(text);
    is_number.then(|| text.parse().ok())?
}

fn are_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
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
            "9223372036854775808",
            "2026-01-0é",
        ] {
            assert_eq!(Date::parse(text), None, "{text}");
        }
    }
}
