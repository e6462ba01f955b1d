//! What clients sent and got, as CloudTrail shows it.

use serde_json::Value;

use crate::text::{TEXT_BYTES_MAX, cut};

/// What AWS writes in the place of secrets.
pub const HIDDEN: &str = "HIDDEN_DUE_TO_SECURITY_REASONS";

/// Bytes that a policy takes on the line, at most. It is longer than any that AWS takes.
const POLICY_BYTES_MAX: usize = 64 * 1024;

/// Names, in lower case, whose values nobody sees: what messages hold, and what gives access to them.
const HIDDEN_NAMES: [&str; 13] = [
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
    "subject",
];

/// Parts of names, in lower case, that tell a secret under whatever name.
const HIDDEN_PARTS: [&str; 5] = ["password", "privatekey", "secret", "signature", "token"];

/// What a member is, by its name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Member {
    /// Its own members have names of AWS, or none.
    Plain,
    /// Its own members have names of users, or names that are values elsewhere: they stay as they are.
    Map,
    Policy,
}

impl Member {
    fn named(name: &str) -> Member {
        let name = name.to_ascii_lowercase();
        match name.as_str() {
            "attributes" | "tags" => Member::Map,
            _ if name.contains("policy") => Member::Policy,
            _ => Member::Plain,
        }
    }
}

/// The value without secrets and without overlong texts, its members named as in CloudTrail. It is no deeper than
/// what the parser of JSON takes.
pub(crate) fn redact(value: &Value) -> Value {
    redact_member(Member::Plain, value)
}

fn redact_member(member: Member, value: &Value) -> Value {
    match value {
        Value::String(text) => {
            let bytes_max = match member {
                Member::Policy => POLICY_BYTES_MAX,
                _ => TEXT_BYTES_MAX,
            };
            Value::String(cut(text, bytes_max).into_owned())
        }
        Value::Array(values) => {
            // IAM has a list of tags where SQS has a map.
            let member = match member {
                Member::Map => Member::Plain,
                _ => member,
            };
            let values = values.iter().map(|value| redact_member(member, value));
            Value::Array(values.collect())
        }
        Value::Object(members) => {
            let members = members.iter().map(|(name, value)| {
                let value = match name.len() > TEXT_BYTES_MAX || is_hidden(name) {
                    true => HIDDEN.into(),
                    false => redact_member(Member::named(name), value),
                };
                let name = cut(name, TEXT_BYTES_MAX);
                match member {
                    Member::Map => (name.into_owned(), value),
                    _ => (member_name(&name), value),
                }
            });
            Value::Object(members.collect())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}

/// `MessageAttribute.1.Value.StringValue` is hidden as well as `MessageAttributes`.
fn is_hidden(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.split('.').any(|part| HIDDEN_NAMES.contains(&part))
        || HIDDEN_PARTS.iter().any(|part| name.contains(part))
}

/// `QueueUrl` is `queueUrl` in CloudTrail, and `MD5OfMessageBody` is `mD5OfMessageBody`.
fn member_name(name: &str) -> String {
    // The one name of SQS that does not follow the rule.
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
    fn secrets_are_hidden_and_names_are_those_of_cloudtrail() {
        let policy = format!("{{\"Version\":\"2012-10-17\"{}}}", " ".repeat(6000));
        for (sent, shown) in [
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
            assert_eq!(redact(&sent), shown);
        }
    }
}
