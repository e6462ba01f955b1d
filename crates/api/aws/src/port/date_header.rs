//! The `Date` of responses. It says the time by which signatures are judged, so that clients can set theirs
//! right by it.

use http::HeaderValue;
use parking_lot::Mutex;
use squorum_types::Timestamp;
use time::{Month, OffsetDateTime, Weekday};

/// Written once a second.
#[derive(Debug, Default)]
pub(crate) struct DateHeader {
    // Held for a comparison, and once a second for a line of text.
    written: Mutex<Option<(u64, HeaderValue)>>,
}

impl DateHeader {
    pub(crate) fn at(&self, now: Timestamp) -> Option<HeaderValue> {
        let second = now.0 / 1000;
        let mut written = self.written.lock();
        if let Some((of, header)) = &*written
            && *of == second
        {
            return Some(header.clone());
        }
        let header = HeaderValue::try_from(http_date(second)?).ok()?;
        *written = Some((second, header.clone()));
        Some(header)
    }
}

/// As in `Sun, 06 Nov 1994 08:49:37 GMT`.
fn http_date(second: u64) -> Option<String> {
    let time = OffsetDateTime::from_unix_timestamp(i64::try_from(second).ok()?).ok()?;
    let weekday = match time.weekday() {
        Weekday::Monday => "Mon",
        Weekday::Tuesday => "Tue",
        Weekday::Wednesday => "Wed",
        Weekday::Thursday => "Thu",
        Weekday::Friday => "Fri",
        Weekday::Saturday => "Sat",
        Weekday::Sunday => "Sun",
    };
    let month = match time.month() {
        Month::January => "Jan",
        Month::February => "Feb",
        Month::March => "Mar",
        Month::April => "Apr",
        Month::May => "May",
        Month::June => "Jun",
        Month::July => "Jul",
        Month::August => "Aug",
        Month::September => "Sep",
        Month::October => "Oct",
        Month::November => "Nov",
        Month::December => "Dec",
    };
    let (day, year) = (time.day(), time.year());
    let (hour, minute, second) = time.to_hms();
    Some(format!(
        "{weekday}, {day:02} {month} {year:04} {hour:02}:{minute:02}:{second:02} GMT"
    ))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn dates_are_those_of_http() {
        let header = DateHeader::default();
        // The example of RFC 9110.
        let date = header.at(Timestamp(784_111_777_999)).unwrap();
        assert_eq!(date, "Sun, 06 Nov 1994 08:49:37 GMT");
        assert_eq!(
            header.at(Timestamp(784_111_778_000)).unwrap(),
            "Sun, 06 Nov 1994 08:49:38 GMT"
        );
    }
}
