//! Generates the `Date` header for responses. The date comes from the same clock that is used to
//! verify signatures, so clients can use it to correct for clock skew.

use std::time::{Duration, UNIX_EPOCH};

use http::HeaderValue;
use parking_lot::Mutex;
use squorum_types::Timestamp;

/// A cached `Date` header value that is formatted at most once per second.
#[derive(Debug, Default)]
pub(crate) struct DateHeader {
    // The lock is held only to compare the timestamp and, once per second, to format the date.
    cached: Mutex<Option<(u64, HeaderValue)>>,
}

impl DateHeader {
    pub(crate) fn at(&self, now: Timestamp) -> Option<HeaderValue> {
        let second = now.0 / 1000;
        let mut cached = self.cached.lock();
        if let Some((cached_second, header)) = &*cached
            && *cached_second == second
        {
            return Some(header.clone());
        }
        let date = httpdate::fmt_http_date(
            now.to_utc()
                .map(|_| UNIX_EPOCH + Duration::from_millis(now.0))?,
        );
        let header = HeaderValue::try_from(date).ok()?;
        *cached = Some((second, header.clone()));
        Some(header)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn dates_use_the_http_format() {
        let header = DateHeader::default();
        // This is the example date from RFC 9110.
        let date = header.at(Timestamp(784_111_777_999)).unwrap();
        assert_eq!(date, "Sun, 06 Nov 1994 08:49:37 GMT");
        assert_eq!(
            header.at(Timestamp(784_111_778_000)).unwrap(),
            "Sun, 06 Nov 1994 08:49:38 GMT"
        );
    }
}
