//! Values as answers have them.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use squorum_proto::identity::Tag;
use time::OffsetDateTime;

/// RFC 3986. Terraform would read a plus sign as a blank.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// A policy document, which travels percent-encoded.
pub(crate) fn document(text: &str) -> Value {
    utf8_percent_encode(text, ENCODED).to_string().into()
}

/// `2026-01-02T03:04:05Z`. Null for times that no calendar has.
pub(crate) fn time(milliseconds: u64) -> Value {
    let seconds = i64::try_from(milliseconds / 1000).unwrap_or(i64::MAX);
    let Ok(time) = OffsetDateTime::from_unix_timestamp(seconds) else {
        return Value::Null;
    };
    let (date, time) = (time.date(), time.time());
    let (year, month, day) = (date.year(), u8::from(date.month()), date.day());
    let (hour, minute, second) = time.as_hms();
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z").into()
}

/// Null if there is no such policy.
pub(crate) fn boundary(arn: &str) -> Value {
    match arn {
        "" => Value::Null,
        arn => json!({
            // AWS returns this value, although its API model lists "PermissionsBoundaryPolicy".
            "PermissionsBoundaryType": "Policy",
            "PermissionsBoundaryArn": arn,
        }),
    }
}

/// Null if there are none.
pub(crate) fn tags(tags: &[Tag]) -> Value {
    match tags {
        [] => Value::Null,
        tags => tags.iter().map(tag).collect(),
    }
}

pub(crate) fn tag(tag: &Tag) -> Value {
    json!({"Key": tag.key, "Value": tag.value})
}
