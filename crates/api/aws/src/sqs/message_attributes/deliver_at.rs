//! Parsing of the `squorum.deliver-at` attribute. This is an ordinary message attribute that sets
//! the time at which a message in a standard queue becomes visible to consumers.

use squorum_types::Timestamp;
use squorum_types::calendar::parse_time;
use squorum_types::names::{DELIVER_AT, is_misspelling};

use super::{Attribute, Value};
use crate::sqs::error::ApiError;

const FORMAT_RULE: &str = "Must be a Number or String containing milliseconds since the Unix epoch, or a String \
     containing an RFC 3339 timestamp such as 2027-03-01T09:00:00Z.";
const SECONDS_RULE: &str =
    "Must be milliseconds since the Unix epoch, but the value appears to be in seconds.";
/// Timestamps in this range are rejected, because the sender probably used seconds instead of
/// milliseconds. For example, 1,000,000,000 seconds after the epoch is a date in 2001, but the same
/// number of milliseconds is a date in 1970. If we accepted such a timestamp, the message would be
/// delivered immediately.
const LIKELY_SECONDS: std::ops::Range<u64> = 1_000_000_000..100_000_000_000;
const NANOSECONDS_PER_MS: i128 = 1_000_000;

/// The attribute's original text and the parsed delivery time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DeliverAt<'a> {
    pub(crate) text: &'a str,
    pub(crate) at: Timestamp,
}

/// Returns the delivery time specified in a message's validated attributes, if any. Rejects a near
/// miss of the attribute's name, because the message would be delivered immediately.
pub(crate) fn deliver_at_of<'a>(
    attributes: &[Attribute<'a>],
) -> Result<Option<DeliverAt<'a>>, ApiError> {
    if let Some(near) = (attributes.iter()).find(|it| is_misspelling(it.name, DELIVER_AT)) {
        return Err(ApiError::misspelled(
            near.name,
            "MessageAttributes",
            DELIVER_AT,
        ));
    }
    let Some(attribute) = attributes.iter().find(|one| one.name == DELIVER_AT) else {
        return Ok(None);
    };
    let Value::Text(text) = attribute.value else {
        return Err(ApiError::invalid(
            attribute.data_type,
            DELIVER_AT,
            FORMAT_RULE,
        ));
    };
    let at = if is_digits(text) {
        // If the number is too large for a `u64`, use `u64::MAX`. That time is beyond the queue's
        // retention period, so the message will be rejected later.
        let at_ms = text.parse().unwrap_or(u64::MAX);
        if LIKELY_SECONDS.contains(&at_ms) {
            return Err(ApiError::invalid(text, DELIVER_AT, SECONDS_RULE));
        }
        Timestamp(at_ms)
    } else if attribute.data_type.starts_with("Number") {
        return Err(ApiError::invalid(text, DELIVER_AT, FORMAT_RULE));
    } else {
        rfc_3339(text).ok_or_else(|| ApiError::invalid(text, DELIVER_AT, FORMAT_RULE))?
    };
    Ok(Some(DeliverAt { text, at }))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses an RFC 3339 timestamp, rounding up to the next millisecond. Times before the Unix epoch
/// are clamped to the epoch.
fn rfc_3339(text: &str) -> Option<Timestamp> {
    let nanoseconds = parse_time(text)?.as_nanos().max(0);
    let at_ms = (nanoseconds + NANOSECONDS_PER_MS - 1) / NANOSECONDS_PER_MS;
    u64::try_from(at_ms).ok().map(Timestamp)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn attribute<'a>(data_type: &'a str, text: &'a str) -> Attribute<'a> {
        let value = Value::Text(text);
        Attribute {
            name: DELIVER_AT,
            data_type,
            value,
        }
    }

    #[test]
    fn all_time_formats_are_accepted() {
        let at_ms = 1_803_891_600_000;
        for (data_type, text, expected_ms) in [
            ("Number", "1803891600000", at_ms),
            ("Number.epoch", "1803891600000", at_ms),
            ("String", "1803891600000", at_ms),
            ("String", "2027-03-01T09:00:00Z", at_ms),
            ("String", "2027-03-01T10:30:00+01:30", at_ms),
            ("String.time", "2027-02-28T23:00:00.000-10:00", at_ms),
            ("String", "2027-03-01T09:00:00.25Z", at_ms + 250),
            // Times are rounded up, so that a message is never delivered early.
            ("String", "2027-03-01T09:00:00.0000001Z", at_ms + 1),
            ("String", "2027-03-01T09:00:00.001000Z", at_ms + 1),
            ("String", "1969-12-31T23:59:59Z", 0),
            ("Number", "0", 0),
            ("Number", "100000000000000000000000000000000000", u64::MAX),
        ] {
            let found = deliver_at_of(&[attribute(data_type, text)]).unwrap();
            let at = Timestamp(expected_ms);
            assert_eq!(found, Some(DeliverAt { text, at }), "{data_type} {text}");
        }
        let other = Attribute {
            name: "deliver-at",
            ..attribute("Number", "1803891600000")
        };
        assert_eq!(deliver_at_of(&[other]), Ok(None));
    }

    #[test]
    fn invalid_times_are_rejected() {
        for (data_type, text, reason) in [
            ("String", "tomorrow", FORMAT_RULE),
            ("String", "2027-03-01", FORMAT_RULE),
            // The offset from UTC is missing.
            ("String", "2027-03-01T09:00:00", FORMAT_RULE),
            ("String", "2027-02-30T09:00:00Z", FORMAT_RULE),
            ("String", " 1803891600000", FORMAT_RULE),
            ("String", "-1803891600000", FORMAT_RULE),
            ("Number", "-1", FORMAT_RULE),
            ("Number", "1.8e12", FORMAT_RULE),
            ("Number", "1803891600.5", FORMAT_RULE),
            ("Number", "1803891600", SECONDS_RULE),
            ("String", "1803891600", SECONDS_RULE),
        ] {
            let rejected = deliver_at_of(&[attribute(data_type, text)]);
            assert_eq!(rejected, Err(ApiError::invalid(text, DELIVER_AT, reason)));
        }
        let binary = Attribute {
            value: Value::Binary(b"1803891600000"),
            ..attribute("Binary.time", "")
        };
        let rejected = ApiError::invalid("Binary.time", DELIVER_AT, FORMAT_RULE);
        assert_eq!(deliver_at_of(&[binary]), Err(rejected));
    }
}
