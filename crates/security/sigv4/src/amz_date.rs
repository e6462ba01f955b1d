use std::fmt;
use std::io::Write;

use jiff::SignedDuration;
use jiff::civil::{DateTime, date};

const UNIX_EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);
const FORMAT: &str = "%Y%m%dT%H%M%SZ";
/// An HTTP date, without the day of the week and the zone.
const HTTP_FORMAT: &str = "%d %b %Y %H:%M:%S";

/// A SigV4 timestamp with a resolution of one second, such as `20260102T030405Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AmzDate {
    pub unix_seconds: u64,
}

impl AmzDate {
    /// Formats the timestamp for `X-Amz-Date`. The first eight characters are the date used in the
    /// credential scope.
    pub fn text(self) -> [u8; 16] {
        let mut text = [0; 16];
        // Every time has exactly this length.
        let _ = write!(&mut text[..], "{self}");
        text
    }

    /// Parses the value of an `X-Amz-Date` or `Date` header, such as `20260102T030405Z` or
    /// `Fri, 02 Jan 2026 03:04:05 GMT`.
    pub(crate) fn parse(text: &str) -> Option<AmzDate> {
        let (format, text) = match text.get(25..) {
            // Python formats UTC as `-0000`.
            Some(" GMT" | " -0000" | " +0000") => (HTTP_FORMAT, text.get(5..25)?),
            _ if text.len() == 16 && text.bytes().all(|it| it.is_ascii_alphanumeric()) => {
                (FORMAT, text)
            }
            _ => return None,
        };
        // jiff would read a leap second as the second before it, which is not what was signed.
        if text.trim_end_matches('Z').ends_with("60") {
            return None;
        }
        let since_epoch = (DateTime::strptime(format, text).ok()?).duration_since(UNIX_EPOCH);
        let unix_seconds = since_epoch.as_secs().try_into().ok()?;
        Some(AmzDate { unix_seconds })
    }
}

/// A time after the year 9999 is clamped to the end of that year.
impl fmt::Display for AmzDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = i64::try_from(self.unix_seconds).unwrap_or(i64::MAX);
        let time = UNIX_EPOCH.saturating_add(SignedDuration::from_secs(seconds));
        time.strftime(FORMAT).fmt(f)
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
