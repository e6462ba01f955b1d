//! Validation of published messages.

use std::collections::BTreeMap;

use serde::Deserialize;
use sha2::{Digest, Sha256};
use squorum_proto::topic::{Notification, Protocol};
use squorum_topics::json::{self, Document, Node, Value};
use squorum_topics::{Publication, records};
use squorum_types::limits::MESSAGE_BYTES_MAX;
use squorum_types::{DeduplicationHash, MessageId};

use super::message_attributes::{self, AttributeInput};
use crate::hex::hex;
use crate::sns::catalog::Protocols;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sqs::{has_only_valid_characters, is_identifier};

const SUBJECT_CHARACTERS_MAX: usize = 100;

/// The message fields shared by a `Publish` request and a `PublishBatch` entry.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(in crate::sns) struct MessageInput {
    message: String,
    subject: Option<String>,
    message_structure: Option<String>,
    #[serde(default)]
    message_attributes: BTreeMap<String, AttributeInput>,
    message_group_id: Option<String>,
    message_deduplication_id: Option<String>,
}

#[derive(Debug)]
pub(in crate::sns) struct ValidatedMessage {
    /// The message to publish. Its list of recipients is initially empty.
    pub(in crate::sns) publication: Publication,
    /// The message size that counts toward the topic's size limit.
    pub(in crate::sns) size_bytes: usize,
    /// Whether the body and attributes are valid for raw delivery to an SQS queue.
    pub(in crate::sns) is_valid_raw: bool,
    has_valid_raw_attributes: bool,
    /// The protocols whose subscribers receive this text.
    pub(in crate::sns) protocols: Protocols,
    /// The texts for the protocols that do not receive the same text as queues.
    other_texts: Vec<(Protocol, String)>,
}

impl ValidatedMessage {
    /// Splits off one message for each protocol that has its own text. All of the messages have the
    /// same ID.
    pub(in crate::sns) fn split_by_protocol(&mut self) -> Vec<ValidatedMessage> {
        let mut variants = Vec::new();
        for (protocol, text) in std::mem::take(&mut self.other_texts) {
            self.protocols.remove(protocol);
            let is_valid_raw = self.has_valid_raw_attributes && has_only_valid_characters(&text);
            let mut publication = self.publication.clone();
            publication.notification.message = text.into();
            variants.push(ValidatedMessage {
                publication,
                is_valid_raw,
                protocols: Protocols::only(protocol),
                other_texts: Vec::new(),
                ..*self
            });
        }
        variants
    }
}

impl MessageInput {
    pub(in crate::sns) fn plain(message: String) -> MessageInput {
        MessageInput {
            message,
            ..MessageInput::default()
        }
    }

    /// Validates a message that is not part of a batch.
    pub(in crate::sns) fn check_single(
        self,
        topic: &Topic,
        id: MessageId,
        trace_header: &str,
    ) -> Result<ValidatedMessage, SnsError> {
        self.check_subject()?;
        let message = self.check(topic, id, trace_header)?;
        match message.size_bytes > topic.message_bytes_max() {
            true => Err(invalid("Message too long")),
            false => Ok(message),
        }
    }

    /// Validates the subject. This check is separate because an invalid subject fails only its own
    /// entry, not the whole batch.
    pub(in crate::sns) fn check_subject(&self) -> Result<(), SnsError> {
        let is_valid = |subject: &String| {
            subject.chars().count() <= SUBJECT_CHARACTERS_MAX
                && !subject.trim_ascii().is_empty()
                && !subject.contains(|it: char| it.is_control() && it != '\t')
        };
        match self.subject.as_ref().is_none_or(is_valid) {
            true => Ok(()),
            false => Err(invalid("Subject")),
        }
    }

    /// Validates everything except the message's subject and size. The size check is left to the
    /// caller, because `Publish` and `PublishBatch` report oversized messages differently.
    pub(in crate::sns) fn check(
        self,
        topic: &Topic,
        id: MessageId,
        trace_header: &str,
    ) -> Result<ValidatedMessage, SnsError> {
        let mut other_texts = self.texts_by_protocol()?;
        let for_queues = other_texts.pop().map(|(_, text)| text);
        if self.message.is_empty() {
            return Err(invalid("Empty message"));
        }
        let (group_id, deduplication_id) = (self.group_id(topic)?, self.deduplication_id(topic)?);
        let deduplication_hash = topic.arn.is_fifo().then(|| {
            let by_group = topic.attribute("FifoThroughputScope") == "MessageGroup";
            let scope = format!("{:x} {}", topic.id(), if by_group { &group_id } else { "" });
            DeduplicationHash::new(Some(&scope), &deduplication_id)
        });
        let attributes = message_attributes::check(self.message_attributes)?;
        if attributes.deliver_at.is_some() && topic.arn.is_fifo() {
            let reason = "The message attribute squorum.deliver-at is not valid for FIFO topics.";
            return Err(SnsError::MessageAttribute(reason.to_owned()));
        }
        let size_bytes = self.message.len() + attributes.size_bytes;
        let message = for_queues.unwrap_or(self.message);
        // Only queues can subscribe to a FIFO topic.
        other_texts.retain(|(_, text)| *text != message && !topic.arn.is_fifo());
        let has_valid_raw_attributes = attributes.for_queues.is_some();
        let is_valid_raw = has_valid_raw_attributes && has_only_valid_characters(&message);
        Ok(ValidatedMessage {
            size_bytes,
            is_valid_raw,
            has_valid_raw_attributes,
            protocols: Protocols::ALL,
            other_texts,
            publication: Publication {
                id,
                notification: Notification {
                    message: message.into(),
                    topic_arn: topic.record.value.arn.clone(),
                    subject: self.subject.unwrap_or_default(),
                    attributes: attributes.for_envelope,
                    ..Notification::default()
                },
                attributes: attributes.for_queues.unwrap_or_default(),
                group_id,
                deduplication_id,
                trace_header: trace_header.to_owned(),
                deduplication_hash,
                deliver_at: attributes.deliver_at,
                recipients: Vec::new(),
            },
        })
    }

    /// Extracts the text for each protocol from a message with `MessageStructure=json`. The text for
    /// queues comes last. The list is empty for an ordinary message.
    fn texts_by_protocol(&self) -> Result<Vec<(Protocol, String)>, SnsError> {
        // Do not parse an oversized message, because the caller rejects it anyway.
        let is_too_long = self.message.len() > MESSAGE_BYTES_MAX;
        if self.message_structure.as_deref() != Some("json") || is_too_long {
            return Ok(Vec::new());
        }
        let texts = Document::parse(self.message.as_str())
            .ok_or_else(|| invalid("Message Structure - JSON message body failed to parse"))?;
        let default = texts.root().get("default").and_then(scalar_text);
        let default = default
            .ok_or_else(|| invalid("Message Structure - No default entry in JSON message body"))?;
        let protocols = [
            Protocol::Http,
            Protocol::Https,
            Protocol::Lambda,
            Protocol::Sqs,
        ];
        let texts = protocols.map(|protocol| {
            let own = texts.root().get(records::protocol_name(protocol));
            let own = own.filter(|text| !matches!(text.value(), Value::Null));
            (
                protocol,
                own.and_then(scalar_text).unwrap_or_else(|| default.clone()),
            )
        });
        Ok(texts.into())
    }

    fn group_id(&self, topic: &Topic) -> Result<String, SnsError> {
        match &self.message_group_id {
            Some(id) => identifier("MessageGroupId", id),
            None if topic.arn.is_fifo() => Err(invalid(
                "The MessageGroupId parameter is required for FIFO topics",
            )),
            None => Ok(String::new()),
        }
    }

    fn deduplication_id(&self, topic: &Topic) -> Result<String, SnsError> {
        match (&self.message_deduplication_id, topic.arn.is_fifo()) {
            (Some(id), true) => identifier("MessageDeduplicationId", id),
            (Some(_), false) => Err(invalid(
                "MessageDeduplicationId Reason: The request includes MessageDeduplicationId \
                 parameter that is not valid for this topic type",
            )),
            (None, true) if topic.attribute("ContentBasedDeduplication") == "true" => {
                Ok(hex(&Sha256::digest(&self.message)))
            }
            (None, true) => Err(invalid(
                "The topic should either have ContentBasedDeduplication enabled or \
                 MessageDeduplicationId provided explicitly",
            )),
            (None, false) => Ok(String::new()),
        }
    }
}

/// Returns the contents of a string, or the JSON representation of any other scalar.
fn scalar_text(node: Node<'_>) -> Option<String> {
    match node.value() {
        Value::String(text) => Some(text.into_owned()),
        Value::Array(_) | Value::Object(_) => None,
        Value::Null => Some("null".to_owned()),
        Value::Boolean(value) => Some(value.to_string()),
        Value::Number(text) => {
            let number = text.parse::<serde_json::Number>().ok();
            let number = number.or_else(|| serde_json::Number::from_f64(json::number(text)));
            number.as_ref().map(ToString::to_string)
        }
    }
}

fn identifier(name: &str, id: &str) -> Result<String, SnsError> {
    match is_identifier(id) {
        true => Ok(id.to_owned()),
        false => Err(invalid(format_args!(
            "The {name} parameter can only include alphanumeric and punctuation characters. \
             1 to 128 in length"
        ))),
    }
}
