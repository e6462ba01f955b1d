use std::fmt;
use std::fmt::Write as _;

use time::{Date, Month, UtcDateTime};

const MONTHS: [&str; 12] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
];

/// A SigV4 timestamp with a resolution of one second, such as `20260102T030405Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AmzDate {
    pub unix_seconds: u64,
}

impl AmzDate {
    /// Formats the timestamp for `X-Amz-Date`. The first eight characters are the date used in the
    /// credential scope.
    pub fn text(self) -> [u8; 16] {
        let [year, month, day, hour, minute, second] = self.fields();
        let mut text = *b"00000000T000000Z";
        let two_digits = [
            (0, year / 100),
            (2, year),
            (4, month),
            (6, day),
            (9, hour),
            (11, minute),
            (13, second),
        ];
        for (place, number) in two_digits {
            text[place] = b'0' + (number / 10 % 10) as u8;
            text[place + 1] = b'0' + (number % 10) as u8;
        }
        text
    }

    /// Parses the value of an `X-Amz-Date` or `Date` header, such as `20260102T030405Z` or
    /// `Fri, 02 Jan 2026 03:04:05 GMT`.
    pub(crate) fn parse(text: &str) -> Option<AmzDate> {
        let number = |place: std::ops::Range<usize>| {
            let digits = text.get(place)?;
            let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
            is_number.then(|| digits.parse().ok()).flatten()
        };
        if let (16, Some("T"), Some("Z")) = (text.len(), text.get(8..9), text.get(15..)) {
            let places = [0..4, 4..6, 6..8, 9..11, 11..13, 13..15];
            return AmzDate::from_fields(all(places.map(number))?);
        }
        let month = MONTHS
            .iter()
            .position(|name| text.get(8..11) == Some(name))?;
        // Accept `-0000` as well, because that is how Python formats UTC.
        let is_utc = matches!(text.get(25..)?, " GMT" | " -0000" | " +0000");
        let [day, year, hour, minute, second] =
            all([5..7, 12..16, 17..19, 20..22, 23..25].map(number))?;
        let date = AmzDate::from_fields([year, month as u64 + 1, day, hour, minute, second]);
        date.filter(|_| is_utc)
    }

    /// Builds a timestamp from calendar fields. Returns `None` if the fields are invalid or the
    /// time is before 1970.
    fn from_fields(fields: [u64; 6]) -> Option<AmzDate> {
        let [year, month, day, hour, minute, second] = fields;
        let narrow = |number: u64| u8::try_from(number).ok();
        let month = Month::try_from(narrow(month)?).ok()?;
        let date = Date::from_calendar_date(year.try_into().ok()?, month, narrow(day)?).ok()?;
        let time = date.with_hms(narrow(hour)?, narrow(minute)?, narrow(second)?);
        let unix_seconds = time.ok()?.as_utc().unix_timestamp().try_into().ok()?;
        Some(AmzDate { unix_seconds })
    }

    /// Returns the year, month, day, hour, minute and second. Times after the year 9999 are clamped
    /// to the end of that year.
    fn fields(self) -> [u64; 6] {
        let seconds = i64::try_from(self.unix_seconds).unwrap_or(i64::MAX);
        let time = UtcDateTime::from_unix_timestamp(seconds).unwrap_or(UtcDateTime::MAX);
        let (year, month, day) = time.to_calendar_date();
        let (hour, minute, second) = time.as_hms();
        let [month, day, hour, minute, second] =
            [u8::from(month), day, hour, minute, second].map(u64::from);
        [year.unsigned_abs().into(), month, day, hour, minute, second]
    }
}

fn all<const COUNT: usize>(numbers: [Option<u64>; COUNT]) -> Option<[u64; COUNT]> {
    let all = numbers.iter().all(Option::is_some);
    all.then(|| numbers.map(Option::unwrap_or_default))
}

impl fmt::Display for AmzDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = self.text().into_iter().map(char::from);
        text.try_for_each(|character| f.write_char(character))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leap_days_and_centuries_round_trip() {
        for (unix_seconds, text) in [
            (0, "19700101T000000Z"),
            (951_782_399, "20000228T235959Z"),
            (951_782_400, "20000229T000000Z"),
            (1_440_938_160, "20150830T123600Z"),
            (1_709_251_199, "20240229T235959Z"),
            (1_735_689_599, "20241231T235959Z"),
            (4_107_542_400, "21000301T000000Z"),
        ] {
            let date = AmzDate { unix_seconds };
            assert_eq!(date.to_string(), text);
            assert_eq!(AmzDate::parse(text), Some(date));
        }
    }

    #[test]
    fn http_and_python_date_formats_are_accepted() {
        let date = AmzDate::parse("20110909T233600Z");
        assert!(date.is_some());
        for text in [
            "Fri, 09 Sep 2011 23:36:00 GMT",
            "Fri, 09 Sep 2011 23:36:00 -0000",
        ] {
            assert_eq!(AmzDate::parse(text), date);
        }
    }

    #[test]
    fn invalid_times_are_rejected() {
        for text in [
            "",
            "20110909T233600",
            "20110909 233600Z",
            "20110229T000000Z",
            "20111301T000000Z",
            "20110001T000000Z",
            "20110100T000000Z",
            "20110101T240000Z",
            "20110101T006000Z",
            "20110101T000060Z",
            "19691231T235959Z",
            "00000101T000000Z",
            "+2110909T233600Z",
            "2011-09-09T23:36:00Z",
            "Fri, 09 Sep 2011 23:36:00 CEST",
            "Fri, 09 Sep 2011 23:36:00",
            "Fri, 31 Sep 2011 23:36:00 GMT",
            "Fri, 09 Sep 2011 23:36:é0 GMT",
        ] {
            assert_eq!(AmzDate::parse(text), None, "{text}");
        }
    }
}
