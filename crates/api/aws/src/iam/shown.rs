//! Values as answers have them.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use squorum_proto::identity::Tag;
use squorum_types::{Timestamp, calendar};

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
    let time = Timestamp(milliseconds).to_utc();
    time.map_or(Value::Null, |time| calendar::iso_8601(time).into())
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
