//! Formats messages as the event with which Lambda invokes a function for an SQS queue.

use std::borrow::Cow;
use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use squorum_types::QueueArn;
use squorum_types::message_attributes::{self, Attribute, Value};
use squorum_types::service::ReceivedMessage;

use crate::PAYLOAD_BYTES_MAX;

const END: &[u8] = b"]}";

/// The keys of a [`Record`] in JSON.
const RECORD_KEYS: [&str; 10] = [
    "messageId",
    "receiptHandle",
    "body",
    "attributes",
    "messageAttributes",
    "md5OfMessageAttributes",
    "md5OfBody",
    "eventSource",
    "eventSourceARN",
    "awsRegion",
];

/// Returns a key that one of the filter patterns tests but that no record has. Such a pattern is
/// almost always a mistake, and it causes every message to be deleted.
pub fn unknown_filter_key(patterns: &[String]) -> Option<String> {
    let mut patterns = patterns.iter().flat_map(|it| serde_json::from_str(it));
    patterns.find_map(|pattern| unknown_key(&pattern))
}

/// The depth of the recursion is limited, because serde_json limits the nesting of the pattern.
fn unknown_key(pattern: &serde_json::Value) -> Option<String> {
    let is_known = |key: &str| RECORD_KEYS.contains(&key.split('.').next().unwrap_or(key));
    let mut members = pattern.as_object()?.iter();
    members.find_map(|(key, value)| match key.as_str() {
        "$or" => value.as_array()?.iter().find_map(unknown_key),
        key => (!is_known(key)).then(|| key.to_owned()),
    })
}

/// The fields of a record that are the same for all messages of a mapping.
#[derive(Debug)]
pub(super) struct EventFormat {
    queue_arn: String,
    region: String,
    /// Whether a missing digest of the message attributes is written as `null` instead of being
    /// omitted. Lambda does this if the mapping has a batching window.
    writes_null_digest: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Record<'a> {
    message_id: String,
    receipt_handle: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<Cow<'a, str>>,
    attributes: SystemAttributes<'a>,
    message_attributes: BTreeMap<&'a str, MessageAttribute<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    md5_of_message_attributes: Option<Option<String>>,
    md5_of_body: String,
    event_source: &'static str,
    #[serde(rename = "eventSourceARN")]
    event_source_arn: &'a str,
    aws_region: &'a str,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct SystemAttributes<'a> {
    approximate_receive_count: String,
    #[serde(rename = "AWSTraceHeader", skip_serializing_if = "str::is_empty")]
    trace_header: &'a str,
    sent_timestamp: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    sequence_number: Option<String>,
    #[serde(skip_serializing_if = "str::is_empty")]
    message_group_id: &'a str,
    sender_id: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    message_deduplication_id: &'a str,
    approximate_first_receive_timestamp: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    dead_letter_queue_source_arn: &'a str,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct MessageAttribute<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    string_value: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    binary_value: Option<String>,
    string_list_values: [(); 0],
    binary_list_values: [(); 0],
    data_type: &'a str,
}

impl EventFormat {
    pub(super) fn new(queue: &QueueArn, has_window: bool) -> EventFormat {
        EventFormat {
            queue_arn: queue.to_string(),
            region: queue.region.to_string(),
            writes_null_digest: has_window,
        }
    }

    /// Builds an event from as many of the first messages as fit within Lambda's size limit, and
    /// returns it with the number of messages that it contains. The first message is always included.
    pub(super) fn event<'a>(
        &self,
        messages: impl IntoIterator<Item = &'a ReceivedMessage>,
    ) -> (Vec<u8>, usize) {
        let (mut event, mut count) = (br#"{"Records":["#.to_vec(), 0);
        for message in messages {
            let length = event.len();
            event.extend((count > 0).then_some(b','));
            let record = self.record(message, Some(text_of(&message.body)));
            serde_json::to_writer(&mut event, &record).expect("a record can always be serialized");
            if count > 0 && event.len() + END.len() > PAYLOAD_BYTES_MAX {
                event.truncate(length);
                break;
            }
            count += 1;
        }
        event.extend(END);
        (event, count)
    }

    /// Returns a message's record without its body.
    pub(super) fn metadata(&self, message: &ReceivedMessage) -> String {
        serde_json::to_string(&self.record(message, None))
            .expect("a record can always be serialized")
    }

    fn record<'a>(
        &'a self,
        message: &'a ReceivedMessage,
        body: Option<Cow<'a, str>>,
    ) -> Record<'a> {
        let decoded = message_attributes::decode(&message.attributes).unwrap_or_else(|error| {
            tracing::error!(%error, id = %message.id, "could not decode the attributes of a message");
            None
        });
        let digest = decoded.as_ref().map(|decoded| hex(decoded.digest));
        let attributes = decoded.into_iter().flat_map(|decoded| decoded.attributes);
        Record {
            message_id: message.id.to_string(),
            receipt_handle: &message.receipt_handle,
            body,
            attributes: SystemAttributes {
                approximate_receive_count: message.receive_count.to_string(),
                trace_header: &message.trace_header,
                sent_timestamp: message.sent_at.to_string(),
                sequence_number: message.sequence_number.map(|number| number.to_string()),
                message_group_id: &message.group_id,
                sender_id: &message.sender_id,
                message_deduplication_id: &message.deduplication_id,
                approximate_first_receive_timestamp: message.first_received_at.to_string(),
                dead_letter_queue_source_arn: &message.dead_letter_source,
            },
            message_attributes: attributes.map(|it| (it.name, it.into())).collect(),
            md5_of_message_attributes: (digest.is_some() || self.writes_null_digest)
                .then_some(digest),
            md5_of_body: hex(message.body_md5),
            event_source: "aws:sqs",
            event_source_arn: &self.queue_arn,
            aws_region: &self.region,
        }
    }
}

impl<'a> From<Attribute<'a>> for MessageAttribute<'a> {
    fn from(attribute: Attribute<'a>) -> Self {
        let (string_value, binary_value) = match attribute.value {
            Value::Text(text) => (Some(text), None),
            Value::Binary(bytes) => (None, Some(STANDARD.encode(bytes))),
        };
        MessageAttribute {
            string_value,
            binary_value,
            string_list_values: [],
            binary_list_values: [],
            data_type: attribute.data_type,
        }
    }
}

/// Returns a message body as text. The fast check almost always succeeds, because SQS accepts only
/// valid UTF-8.
pub(super) fn text_of(body: &[u8]) -> Cow<'_, str> {
    str::from_utf8(body).map_or_else(|_| String::from_utf8_lossy(body), Cow::from)
}

fn hex(digest: [u8; 16]) -> String {
    format!("{:032x}", u128::from_be_bytes(digest))
}
