//! Converts stored messages to their JSON representation.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use squorum_admin_api::messages::{self, Message, MessageAttribute};
use squorum_aws::hex;
use squorum_types::message_attributes::{CodecError, Value, stored_attributes};
use squorum_types::service::{MessageState, PeekedMessage};

use super::causes::to_cause;

/// Converts a message. The caller sets `position`, which depends on the queue.
pub(super) fn to_message(message: &PeekedMessage) -> Result<Message, CodecError> {
    let body = std::str::from_utf8(&message.body).ok().map(str::to_owned);
    let body_base64 = body.is_none().then(|| BASE64.encode(&message.body));
    let message_attributes = stored_attributes(&message.attributes)?.into_iter();
    let message_attributes = message_attributes.map(|attribute| {
        let (string_value, binary_value) = match attribute.value {
            Value::Text(text) => (Some(text.to_owned()), None),
            Value::Binary(bytes) => (None, Some(BASE64.encode(bytes))),
        };
        let converted = MessageAttribute {
            data_type: attribute.data_type.to_owned(),
            string_value,
            binary_value,
        };
        (attribute.name.to_owned(), converted)
    });
    Ok(Message {
        message_id: message.id.to_string(),
        body,
        body_base64,
        md5_of_body: hex(&message.body_md5),
        attributes: system_attributes(message),
        message_attributes: message_attributes.collect(),
        visible_at: message.visible_at.map(|at| at.0),
        partition: message.position.partition,
        state: match message.state {
            MessageState::Visible => messages::MessageState::Visible,
            MessageState::InFlight => messages::MessageState::InFlight,
            MessageState::Delayed => messages::MessageState::Delayed,
        },
        position: None,
        cause: to_cause(message),
    })
}

fn system_attributes(message: &PeekedMessage) -> BTreeMap<String, String> {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let first_received_at = message.first_received_at.map(|at| at.0.to_string());
    let sequence_number = message.sequence_number.map(|number| number.to_string());
    let all = [
        ("SenderId", text(&message.sender_id)),
        ("SentTimestamp", Some(message.sent_at.0.to_string())),
        (
            "ApproximateReceiveCount",
            Some(message.receive_count.to_string()),
        ),
        ("ApproximateFirstReceiveTimestamp", first_received_at),
        ("SequenceNumber", sequence_number),
        ("MessageGroupId", text(&message.group_id)),
        ("MessageDeduplicationId", text(&message.deduplication_id)),
        ("AWSTraceHeader", text(&message.trace_header)),
        (
            "DeadLetterQueueSourceArn",
            text(&message.dead_letter_source),
        ),
    ];
    let entries = all.into_iter();
    entries
        .filter_map(|(name, value)| Some((name.to_owned(), value?)))
        .collect()
}

#[cfg(test)]
pub(super) mod tests {
    #![allow(clippy::unwrap_used)]
    use bytes::Bytes;
    use squorum_types::service::PeekPosition;
    use squorum_types::{MessageId, Timestamp};

    use super::*;

    /// Returns two message attributes, encoded in version 1 of the storage format with a dummy
    /// digest. There is a string attribute named `kind` and a binary attribute named `blob`.
    pub(crate) fn stored() -> Bytes {
        let mut stored = vec![1; 1];
        stored.extend([0; 16]);
        stored.extend(b"\x02\x01\x00\x04kind\x00\x06String\x00\x00\x00\x05order");
        stored.extend(b"\x02\x00\x04blob\x00\x06Binary\x00\x00\x00\x02\xff\x00");
        stored.into()
    }

    pub(crate) fn message(body: &'static [u8]) -> PeekedMessage {
        PeekedMessage {
            id: MessageId([0x11; 16]),
            position: PeekPosition::default(),
            state: MessageState::InFlight,
            body: Bytes::from_static(body),
            body_md5: [0xab; 16],
            attributes: stored(),
            sender_id: "sender".to_owned(),
            sent_at: Timestamp(1_700_000_000_000),
            receive_count: 2,
            first_received_at: Some(Timestamp(1_700_000_000_001)),
            visible_at: Some(Timestamp(1_700_000_030_000)),
            sequence_number: Some(7),
            group_id: "group".to_owned(),
            deduplication_id: String::new(),
            trace_header: String::new(),
            dead_letter_source: "arn".to_owned(),
            cause: None,
            subscription: None,
        }
    }

    #[test]
    fn messages_use_the_field_names_of_receive_message() {
        let converted = to_message(&message(b"hello")).unwrap();
        let expected = serde_json::json!({
            "MessageId": "11111111-1111-1111-1111-111111111111",
            "Body": "hello",
            "MD5OfBody": "abababababababababababababababab",
            "Attributes": {
                "SenderId": "sender",
                "SentTimestamp": "1700000000000",
                "ApproximateReceiveCount": "2",
                "ApproximateFirstReceiveTimestamp": "1700000000001",
                "SequenceNumber": "7",
                "MessageGroupId": "group",
                "DeadLetterQueueSourceArn": "arn",
            },
            "MessageAttributes": {
                "kind": {"DataType": "String", "StringValue": "order"},
                "blob": {"DataType": "Binary", "BinaryValue": "/wA="},
            },
            "VisibleAt": 1_700_000_030_000_u64,
            "Partition": 0,
            "State": "in-flight",
        });
        assert_eq!(serde_json::to_value(&converted).unwrap(), expected);
        assert_eq!(
            serde_json::from_value::<Message>(expected).unwrap(),
            converted
        );
    }

    #[test]
    fn a_non_utf8_body_is_encoded_in_base64() {
        let converted = to_message(&message(b"\xff\x00")).unwrap();
        assert_eq!(converted.body, None);
        assert_eq!(converted.body_base64.as_deref(), Some("/wA="));
    }
}
