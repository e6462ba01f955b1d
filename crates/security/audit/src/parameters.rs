//! Converts request parameters and responses to CloudTrail's format and redacts their secrets.

use serde_json::Value;

use crate::text::{TEXT_BYTES_MAX, truncate};

/// The placeholder that CloudTrail writes instead of a secret.
pub const HIDDEN: &str = "HIDDEN_DUE_TO_SECURITY_REASONS";

/// Maximum size of a policy document in a log line, in bytes. This is larger than any policy that
/// AWS accepts.
const POLICY_BYTES_MAX: usize = 64 * 1024;

/// Lowercase names of the fields that are always redacted, because they contain message content or
/// grant access to it.
const HIDDEN_NAMES: [&str; 14] = [
    "authorization",
    "body",
    "message",
    "messageattribute",
    "messageattributes",
    "messagebody",
    "messagesystemattribute",
    "messagesystemattributes",
    "payload",
    "plaintext",
    "receipthandle",
    "samlassertion",
    "search",
    "subject",
];

/// A field is also redacted if its lowercased name contains any of these strings.
const HIDDEN_PARTS: [&str; 5] = ["password", "privatekey", "secret", "signature", "token"];

/// The kind of a JSON field, as determined by its name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FieldKind {
    /// An ordinary field. If it is an object, its keys are field names defined by AWS.
    Plain,
    /// A map whose keys are data rather than field names, such as a map of tags or attributes. We
    /// preserve the case of these keys.
    Map,
    Policy,
}

impl FieldKind {
    fn from_name(name: &str) -> FieldKind {
        let name = name.to_ascii_lowercase();
        match name.as_str() {
            "attributes" | "tags" => FieldKind::Map,
            _ if name.contains("policy") => FieldKind::Policy,
            _ => FieldKind::Plain,
        }
    }
}

/// Returns a copy of `value` with secrets redacted, long strings truncated and fields named as in
/// CloudTrail.
///
/// The recursion is bounded by the JSON parser's nesting limit.
pub(crate) fn redact(value: &Value) -> Value {
    redact_field(FieldKind::Plain, value)
}

fn redact_field(kind: FieldKind, value: &Value) -> Value {
    match value {
        Value::String(text) => {
            let bytes_max = match kind {
                FieldKind::Policy => POLICY_BYTES_MAX,
                _ => TEXT_BYTES_MAX,
            };
            Value::String(truncate(text, bytes_max).into_owned())
        }
        Value::Array(values) => {
            // SQS passes tags as a map, but IAM passes them as a list of structures. The keys of
            // those structures are ordinary field names, so do not treat them as map keys.
            let kind = match kind {
                FieldKind::Map => FieldKind::Plain,
                _ => kind,
            };
            let values = values.iter().map(|value| redact_field(kind, value));
            Value::Array(values.collect())
        }
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| {
                let value = match name.len() > TEXT_BYTES_MAX || is_hidden(name) {
                    true => HIDDEN.into(),
                    false => redact_field(FieldKind::from_name(name), value),
                };
                let name = truncate(name, TEXT_BYTES_MAX);
                match kind {
                    FieldKind::Map => (name.into_owned(), value),
                    _ => (cloudtrail_name(&name), value),
                }
            });
            Value::Object(fields.collect())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}

/// Returns `true` if the field must be redacted. This covers both JSON names such as
/// `MessageAttributes` and Query protocol names such as `MessageAttribute.1.Value.StringValue`.
fn is_hidden(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.split('.').any(|part| HIDDEN_NAMES.contains(&part))
        || HIDDEN_PARTS.iter().any(|part| name.contains(part))
}

/// Lowercases the first letter of a field name, as CloudTrail does. For example, `QueueUrl` becomes
/// `queueUrl` and `MD5OfMessageBody` becomes `mD5OfMessageBody`.
fn cloudtrail_name(name: &str) -> String {
    // This is the only SQS parameter whose name CloudTrail does not change.
    if name == "AWSAccountIds" {
        return name.to_owned();
    }
    let mut characters = name.chars();
    let first = characters.next().map(|first| first.to_ascii_lowercase());
    first.into_iter().chain(characters).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn secrets_are_redacted_and_fields_use_cloudtrail_names() {
        let policy = format!("{{\"Version\":\"2012-10-17\"{}}}", " ".repeat(6000));
        for (sent, logged) in [
            (
                json!({"QueueUrl": "http://q", "Entries": [{"Id": "1", "MessageBody": "x", "MessageAttributes": {"a": {}}}]}),
                json!({"queueUrl": "http://q", "entries": [{"id": "1", "messageBody": HIDDEN, "messageAttributes": HIDDEN}]}),
            ),
            (
                json!({"MD5OfMessageBody": "9a4e", "MessageId": "93bb", "SequenceNumber": 5}),
                json!({"mD5OfMessageBody": "9a4e", "messageId": "93bb", "sequenceNumber": 5}),
            ),
            (
                json!({"MessageAttribute.1.Value.StringValue": "x", "ReceiptHandle": ["x"], "MessageAttributeNames": ["All"]}),
                json!({"messageAttribute.1.Value.StringValue": HIDDEN, "receiptHandle": HIDDEN, "messageAttributeNames": ["All"]}),
            ),
            (
                json!({"Attributes": {"Policy": policy, "VisibilityTimeout": "5"}, "tags": {"Team": "a"}}),
                json!({"attributes": {"Policy": policy, "VisibilityTimeout": "5"}, "tags": {"Team": "a"}}),
            ),
            (
                json!({"UserName": "a", "PolicyDocument": policy, "Tags": [{"Key": "a", "Value": "b"}]}),
                json!({"userName": "a", "policyDocument": policy, "tags": [{"key": "a", "value": "b"}]}),
            ),
            (
                json!({"Credentials": {"AccessKeyId": "ASIA", "SecretAccessKey": "x", "SessionToken": "x"}}),
                json!({"credentials": {"accessKeyId": "ASIA", "secretAccessKey": HIDDEN, "sessionToken": HIDDEN}}),
            ),
            (
                json!({"X-Amz-Signature": "x", "AWSAccountIds": ["1"], "Label": "é".repeat(6000)}),
                json!({"x-Amz-Signature": HIDDEN, "AWSAccountIds": ["1"], "label": "é".repeat(510) + "…"}),
            ),
        ] {
            assert_eq!(redact(&sent), logged);
        }
    }
}
