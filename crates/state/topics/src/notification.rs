//! Conversions between the stored and delivered forms of a published message.
//!
//! A publication is stored in the same form in every queue. When a consumer receives it, the
//! gateway converts it to the format that the subscription requested, which is either the raw
//! message or the SNS JSON document that wraps it.

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use md5::{Digest, Md5};
use prost::Message;
use serde_json::{Value, json};
use squorum_proto::push::QueuedNotification;
use squorum_proto::queue::Addressee;
use squorum_proto::topic::{Notification, Signature};
use squorum_types::service::QueueInfo;
use squorum_types::{MessageEnvelope, MessageId, Timestamp};

use crate::{
    Publication, SERVICE_PRINCIPAL, SignatureVersion, Signer, SigningError, SubscriptionId,
};

/// The offset added to sequence numbers so that they have 20 digits, as on AWS.
const SEQUENCE_NUMBER_BASE: u128 = 10_000_000_000_000_000_000;
const SEQUENCE_NUMBER_STEP: u128 = 1_000;

/// Converts an internal sequence number to the form that SNS clients see. Returns `None` for 0,
/// which means that the message was published to a standard topic.
pub fn sequence_number(seq: u64) -> Option<u128> {
    (seq > 0).then(|| SEQUENCE_NUMBER_BASE + u128::from(seq) * SEQUENCE_NUMBER_STEP)
}

/// Builds the envelope that is stored in every recipient queue.
pub fn stored_envelope(publication: &Publication) -> MessageEnvelope {
    MessageEnvelope {
        id: publication.id,
        body: publication.notification.encode_to_vec().into(),
        body_md5: Md5::digest(&publication.notification.message).into(),
        attributes: publication.attributes.clone(),
        key_id: String::new(),
        group_id: publication.group_id.clone(),
        deduplication_id: publication.deduplication_id.clone(),
        trace_header: publication.trace_header.clone(),
        sender_id: SERVICE_PRINCIPAL.to_owned(),
        dead_letter_source: String::new(),
    }
}

/// Converts a stored message to the form in which it is delivered to the consumers of a subscribed
/// queue. Returns `None` if the stored data is corrupt.
pub fn delivered_envelope(
    mut envelope: MessageEnvelope,
    addressee: &Addressee,
    queue: &QueueInfo,
) -> Option<MessageEnvelope> {
    let subscription = SubscriptionId(addressee.subscription.as_ref().try_into().ok()?);
    let mut notification = Notification::decode(envelope.body).ok()?;
    let queues_with_token = notification.queues_with_token.take();
    if queue.name.is_internal() {
        // The runner of a delivery queue formats the notification itself, and needs the ID of the
        // published message to do so.
        let queued = QueuedNotification {
            notification: Some(notification),
            is_raw: addressee.is_raw,
        };
        envelope.body = queued.encode_to_vec().into();
        return Some(envelope);
    }
    if queues_with_token.is_some_and(|it| !it.ids.contains(&addressee.subscription)) {
        notification.unsubscribe_key.clear();
    }
    if addressee.is_raw {
        envelope.body = notification.message;
    } else {
        envelope.body = document(&notification, envelope.id, addressee.seq, subscription).into();
        envelope.body_md5 = Md5::digest(&envelope.body).into();
        envelope.attributes = Bytes::new();
    }
    if addressee.seq > 0 && !queue.attributes.is_fifo() {
        envelope.group_id.clear();
        envelope.deduplication_id.clear();
    }
    envelope.id = subscription.message_id_for(envelope.id);
    Some(envelope)
}

/// Formats a notification as JSON. The layout matches that of AWS byte for byte.
pub fn document(
    notification: &Notification,
    id: MessageId,
    seq: u64,
    subscription: SubscriptionId,
) -> String {
    let mut fields = signed_fields(notification, id);
    if let Some(number) = sequence_number(seq) {
        fields.insert(2, ("SequenceNumber", number.to_string()));
    }
    if let Some(signature) = &notification.signature {
        fields.extend(signature_fields(signature, &notification.base_url));
    }
    fields.push((
        "UnsubscribeURL",
        unsubscribe_url(notification, subscription),
    ));
    let mut lines = lines(fields);
    if !notification.attributes.is_empty() {
        let attributes = notification.attributes.iter().map(|attribute| {
            let texts = [&attribute.name, &attribute.data_type, &attribute.value];
            let [name, data_type, value] = texts.map(|text| quoted(text));
            format!(r#"    {name} : {{"Type":{data_type},"Value":{value}}}"#)
        });
        let attributes = attributes.collect::<Vec<_>>().join(",\n");
        lines.push(format!("  \"MessageAttributes\" : {{\n{attributes}\n  }}"));
    }
    object(&lines)
}

/// Formats a notification as the event with which SNS invokes a Lambda function.
pub fn lambda_event(
    notification: &Notification,
    id: MessageId,
    subscription: SubscriptionId,
) -> String {
    let attributes = notification.attributes.iter();
    let attributes =
        attributes.map(|it| (&it.name, json!({"Type": it.data_type, "Value": it.value})));
    let mut message = json!({
        "Subject": null,
        "UnsubscribeUrl": unsubscribe_url(notification, subscription),
        "MessageAttributes": Value::from_iter(attributes),
    });
    let signature = notification.signature.iter();
    let signature = signature.flat_map(|it| signature_fields(it, &notification.base_url));
    for (name, value) in signed_fields(notification, id).into_iter().chain(signature) {
        message[name.replace("URL", "Url")] = value.into();
    }
    let record = json!({
        "EventSource": "aws:sns",
        "EventVersion": "1.0",
        "EventSubscriptionArn": format!("{}:{subscription}", notification.topic_arn),
        "Sns": message,
    });
    json!({"Records": [record]}).to_string()
}

fn unsubscribe_url(notification: &Notification, subscription: SubscriptionId) -> String {
    let (base_url, topic_arn) = (&notification.base_url, &notification.topic_arn);
    let mut link =
        format!("{base_url}/?Action=Unsubscribe&SubscriptionArn={topic_arn}:{subscription}");
    if !notification.unsubscribe_key.is_empty() {
        let token = unsubscribe_token(&notification.unsubscribe_key, subscription);
        link.extend(["&Token=", &token]);
    }
    link
}

/// Returns the token that lets a client unsubscribe without signing its request. `key` is the
/// topic's random ID, which is never exposed to clients.
pub fn unsubscribe_token(key: &[u8], subscription: SubscriptionId) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key);
    URL_SAFE_NO_PAD.encode(&hmac::sign(&key, &subscription.0).as_ref()[..18])
}

/// Computes the signature that [`document`] includes in a notification.
pub fn sign(
    notification: &Notification,
    id: MessageId,
    signer: &Signer,
    version: SignatureVersion,
) -> Result<Signature, SigningError> {
    signer.sign(version, &text_to_sign(signed_fields(notification, id)))
}

/// The reason that an endpoint is sent a [`Confirmation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfirmationKind {
    /// The endpoint was subscribed by someone who is not known to own it.
    Subscribe,
    /// The subscription was cancelled through its `UnsubscribeURL`.
    Unsubscribe(SubscriptionId),
}

impl ConfirmationKind {
    /// Returns the `Type` of the document.
    pub fn type_name(self) -> &'static str {
        match self {
            ConfirmationKind::Subscribe => "SubscriptionConfirmation",
            ConfirmationKind::Unsubscribe(_) => "UnsubscribeConfirmation",
        }
    }
}

/// A message with a link that confirms or restores a subscription.
#[derive(Debug)]
pub struct Confirmation<'a> {
    pub kind: ConfirmationKind,
    pub id: MessageId,
    pub topic_arn: &'a str,
    pub token: &'a str,
    pub base_url: &'a str,
    pub at: Timestamp,
}

impl Confirmation<'_> {
    pub fn document(
        &self,
        signer: &Signer,
        version: SignatureVersion,
    ) -> Result<String, SigningError> {
        let Confirmation {
            topic_arn,
            token,
            base_url,
            ..
        } = *self;
        let message = match self.kind {
            ConfirmationKind::Subscribe => format!(
                "You have chosen to subscribe to the topic {topic_arn}.\n\
                 To confirm the subscription, visit the SubscribeURL included in this message."
            ),
            ConfirmationKind::Unsubscribe(id) => format!(
                "You have chosen to deactivate subscription {topic_arn}:{id}.\n\
                 To cancel this operation and restore the subscription, visit the SubscribeURL \
                 included in this message."
            ),
        };
        let link =
            format!("{base_url}/?Action=ConfirmSubscription&TopicArn={topic_arn}&Token={token}");
        let mut fields = vec![
            ("Type", self.kind.type_name().to_owned()),
            ("MessageId", self.id.to_string()),
            ("Token", token.to_owned()),
            ("TopicArn", topic_arn.to_owned()),
            ("Message", message),
            ("SubscribeURL", link),
            ("Timestamp", timestamp(self.at.0)),
        ];
        let signature = signer.sign(version, &text_to_sign(fields.clone()))?;
        fields.extend(signature_fields(&signature, base_url));
        Ok(object(&lines(fields)))
    }
}

type Field = (&'static str, String);

/// Returns the fields covered by the signature, in document order.
fn signed_fields(notification: &Notification, id: MessageId) -> Vec<Field> {
    let mut fields = vec![
        ("Type", "Notification".to_owned()),
        ("MessageId", id.to_string()),
        ("TopicArn", notification.topic_arn.clone()),
        ("Subject", notification.subject.clone()),
        (
            "Message",
            String::from_utf8_lossy(&notification.message).into_owned(),
        ),
        ("Timestamp", timestamp(notification.published_at_ms)),
    ];
    fields.retain(|(name, value)| *name != "Subject" || !value.is_empty());
    fields
}

fn signature_fields(signature: &Signature, base_url: &str) -> [Field; 3] {
    [
        ("SignatureVersion", signature.version.to_string()),
        ("Signature", STANDARD.encode(&signature.value)),
        (
            "SigningCertURL",
            format!("{base_url}{}", signature.certificate_path),
        ),
    ]
}

fn text_to_sign(mut fields: Vec<Field>) -> String {
    fields.sort_by_key(|(name, _)| *name);
    fields
        .iter()
        .flat_map(|(name, value)| [name, "\n", value, "\n"])
        .collect()
}

fn lines(fields: Vec<Field>) -> Vec<String> {
    let line = |(name, value): Field| format!("  \"{name}\" : {}", quoted(&value));
    fields.into_iter().map(line).collect()
}

/// Formats a JSON string. U+FFFE and U+FFFF are escaped because an SQS message cannot contain them.
fn quoted(text: &str) -> String {
    let json = Value::from(text).to_string();
    if text.is_ascii() {
        return json;
    }
    json.replace('\u{fffe}', "\\ufffe")
        .replace('\u{ffff}', "\\uffff")
}

fn object(lines: &[String]) -> String {
    format!("{{\n{}\n}}", lines.join(",\n"))
}

/// Formats a timestamp as ISO 8601 with millisecond precision.
fn timestamp(at_ms: u64) -> String {
    Timestamp(at_ms).iso_8601_with_milliseconds()
}
