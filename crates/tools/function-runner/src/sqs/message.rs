//! Converts a message in a `ReceiveMessage` response to the form that `squorum-push` expects.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::Deserialize;
use squorum_types::message_attributes::{Attribute, Value, encode};
use squorum_types::service::ReceivedMessage;
use squorum_types::{MessageId, Timestamp};

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Message {
    message_id: String,
    receipt_handle: String,
    body: String,
    #[serde(rename = "MD5OfBody")]
    body_md5: String,
    #[serde(rename = "MD5OfMessageAttributes")]
    attributes_md5: Option<String>,
    #[serde(default)]
    attributes: BTreeMap<String, String>,
    #[serde(default)]
    message_attributes: BTreeMap<String, MessageAttribute>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct MessageAttribute {
    data_type: String,
    string_value: Option<String>,
    binary_value: Option<String>,
}

impl Message {
    /// Returns `None` if a field is missing or malformed.
    pub(super) fn convert(mut self) -> Option<ReceivedMessage> {
        let attributes = self.encoded_attributes()?;
        let mut take = |name: &str| self.attributes.remove(name).unwrap_or_default();
        Some(ReceivedMessage {
            id: MessageId(from_hex(&self.message_id.replace('-', ""))?),
            receipt_handle: self.receipt_handle,
            body: self.body.into(),
            body_md5: from_hex(&self.body_md5)?,
            attributes,
            sender_id: take("SenderId"),
            sent_at: Timestamp(take("SentTimestamp").parse().ok()?),
            first_received_at: Timestamp(take("ApproximateFirstReceiveTimestamp").parse().ok()?),
            receive_count: take("ApproximateReceiveCount").parse().ok()?,
            sequence_number: take("SequenceNumber").parse().ok(),
            group_id: take("MessageGroupId"),
            deduplication_id: take("MessageDeduplicationId"),
            trace_header: take("AWSTraceHeader"),
            dead_letter_source: take("DeadLetterQueueSourceArn"),
        })
    }

    fn encoded_attributes(&self) -> Option<Bytes> {
        let all = &self.message_attributes;
        if all.is_empty() {
            return Some(Bytes::new());
        }
        // `encode` panics if a count or a length does not fit its field.
        u8::try_from(all.len()).ok()?;
        let mut binaries = Vec::new();
        for (name, attribute) in all {
            u16::try_from(name.len().max(attribute.data_type.len())).ok()?;
            let encoded = attribute.binary_value.as_deref().unwrap_or_default();
            binaries.push(STANDARD.decode(encoded).ok()?);
        }
        let attributes = all
            .iter()
            .zip(&binaries)
            .map(|((name, it), binary)| Attribute {
                name,
                data_type: &it.data_type,
                value: it
                    .string_value
                    .as_deref()
                    .map_or(Value::Binary(binary), Value::Text),
            });
        let digest = from_hex(self.attributes_md5.as_deref()?)?;
        Some(encode(&Vec::from_iter(attributes), digest))
    }
}

fn from_hex(text: &str) -> Option<[u8; 16]> {
    u128::from_str_radix(text, 16).ok().map(u128::to_be_bytes)
}
