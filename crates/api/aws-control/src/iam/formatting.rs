//! Formatting of values for IAM and STS responses.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use squorum_proto::identity::Tag;
use squorum_types::Timestamp;

/// The characters to percent-encode, following RFC 3986. Plus signs must be encoded, or Terraform
/// would decode them as spaces.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Percent-encodes a policy document for a response.
pub(crate) fn document(text: &str) -> Value {
    utf8_percent_encode(text, ENCODED).to_string().into()
}

/// Formats a timestamp in the form `2026-01-02T03:04:05Z`. Returns null if the timestamp is out of
/// range.
pub(crate) fn time(milliseconds: u64) -> Value {
    let time = Timestamp(milliseconds);
    time.to_utc()
        .map_or(Value::Null, |_| time.iso_8601().into())
}

/// Formats a permissions boundary. Returns null if `arn` is empty.
pub(crate) fn boundary(arn: &str) -> Value {
    match arn {
        "" => Value::Null,
        arn => json!({
            // The AWS API model says that this should be "PermissionsBoundaryPolicy", but the real
            // service returns "Policy".
            "PermissionsBoundaryType": "Policy",
            "PermissionsBoundaryArn": arn,
        }),
    }
}

/// Formats a list of tags. Returns null if the list is empty.
pub(crate) fn tags(tags: &[Tag]) -> Value {
    match tags {
        [] => Value::Null,
        tags => tags.iter().map(tag).collect(),
    }
}

pub(crate) fn tag(tag: &Tag) -> Value {
    json!({"Key": tag.key, "Value": tag.value})
}
