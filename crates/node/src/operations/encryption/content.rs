use bytes::Bytes;
use prost::Message;
use squorum_encryption::AccountKey;
use squorum_proto::queue::{self as proto, EncryptedContent};
use squorum_queue::StoredMessage;
use squorum_store::Store;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{MessageEnvelope, MessageId, Timestamp};
use thiserror::Error;
use tokio::time::Instant;

use super::MessageKey;
use super::data_keys::is_kms_data_key;
use super::keys::reuse_period;
use super::service::service_failed;
use crate::operations::Gateway;
use crate::operations::labels::Labels;

/// Stands for the digest of a sealed message, which is sealed with its body.
const NO_DIGEST: [u8; 16] = [0; 16];

/// Why a message cannot be shown.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub(crate) enum OpenError {
    /// Another try, or another node, may open it.
    #[error(transparent)]
    Closed(#[from] ServiceError),
    /// Nobody opens it any more.
    #[error("message {0} was changed on disk or on its way: it does not open")]
    Damaged(MessageId),
    /// The same, where not even its id can be read.
    #[error("the message at position {0} was changed on disk or on its way: it cannot be read")]
    Unreadable(u64),
}

impl MessageKey {
    /// The same message with everything sealed that its sender wrote, but for the group.
    pub(crate) fn encrypt(&self, envelope: MessageEnvelope) -> MessageEnvelope {
        let content = EncryptedContent {
            body: envelope.body,
            body_md5: Bytes::copy_from_slice(&envelope.body_md5),
            attributes: envelope.attributes,
            trace_header: envelope.trace_header,
            deduplication_id: envelope.deduplication_id,
        };
        let mut room = self.key.new_buffer(content.encoded_len());
        content
            .encode(&mut room)
            .expect("a vector grows as need be");
        let encrypted = self.key.encrypt(&context(&self.name, envelope.id), room);
        MessageEnvelope {
            id: envelope.id,
            body: encrypted.into(),
            body_md5: NO_DIGEST,
            attributes: Bytes::new(),
            key_id: self.name.clone(),
            group_id: envelope.group_id,
            deduplication_id: String::new(),
            trace_header: String::new(),
            sender_id: envelope.sender_id,
            dead_letter_source: envelope.dead_letter_source,
        }
    }
}

impl<S: Store> Gateway<S> {
    /// Returns the message as it was sent, or as its topic delivers it, and its time of sending. Waits
    /// for the KMS until `kms_deadline` at most.
    pub(crate) async fn open(
        &self,
        queue: &QueueInfo,
        stored: &StoredMessage,
        kms_deadline: Instant,
    ) -> Result<(MessageEnvelope, Timestamp), OpenError> {
        let (mut envelope, labels) = decode(stored)?;
        let damaged = OpenError::Damaged(envelope.id);
        if is_kms_data_key(&envelope.key_id) {
            let (keys, name) = (&self.encryptor.data_keys, &envelope.key_id);
            let key = keys.get(name, reuse_period(queue), kms_deadline).await;
            let key = key.map_err(|error| {
                let (id, _) = label_of(stored).unwrap_or((envelope.id, String::new()));
                keys.unreadable.record(queue, name, id, error.to_string());
                service_failed(error)
            })?;
            envelope = decrypt(envelope, &key.key)?;
        } else if !envelope.key_id.is_empty() {
            let key = self.opening_key(&envelope.key_id).await?;
            envelope = decrypt(envelope, &*key.ok_or(damaged.clone())?)?;
        }
        let sent_at = labels.sent_at(stored.sent_at);
        let envelope = labels.apply(envelope, queue.attributes.is_fifo());
        Ok((envelope.ok_or(damaged)?, sent_at))
    }
}

/// Returns the id that consumers see and the message group. Neither is encrypted.
pub(crate) fn label_of(stored: &StoredMessage) -> Option<(MessageId, String)> {
    let (envelope, labels) = decode(stored).ok()?;
    Some((labels.message_id(envelope.id)?, envelope.group_id))
}

/// Returns the name of the KMS data key that an encoded envelope needs, if any.
pub(crate) fn kms_data_key_of(envelope: Bytes) -> Option<String> {
    let name = proto::MessageEnvelope::decode(envelope).ok()?.key_id;
    is_kms_data_key(&name).then_some(name)
}

fn decode(stored: &StoredMessage) -> Result<(MessageEnvelope, Labels), OpenError> {
    let mut envelope = proto::MessageEnvelope::decode(stored.envelope.clone()).ok();
    let labels = envelope.as_mut().map(Labels::take).unwrap_or_default();
    let envelope = envelope.and_then(|envelope| MessageEnvelope::try_from(envelope).ok());
    let envelope = envelope.ok_or(OpenError::Unreadable(stored.seq))?;
    // A ciphertext that has lost the name of its key is no body.
    match envelope.key_id.is_empty() && envelope.body_md5 == NO_DIGEST {
        true => Err(OpenError::Damaged(envelope.id)),
        false => Ok((envelope, labels)),
    }
}

fn decrypt(envelope: MessageEnvelope, key: &AccountKey) -> Result<MessageEnvelope, OpenError> {
    let damaged = || OpenError::Damaged(envelope.id);
    let context = context(&envelope.key_id, envelope.id);
    let opened = key.decrypt(&context, envelope.body.to_vec());
    let opened = Bytes::from(opened.map_err(|_| damaged())?);
    let content = EncryptedContent::decode(opened).map_err(|_| damaged())?;
    let body_md5 = content.body_md5.as_ref().try_into();
    Ok(MessageEnvelope {
        body: content.body,
        body_md5: body_md5.map_err(|_| damaged())?,
        attributes: content.attributes,
        key_id: String::new(),
        deduplication_id: content.deduplication_id,
        trace_header: content.trace_header,
        ..envelope
    })
}

/// What a ciphertext belongs to. Part of the persisted format.
fn context(key: &str, id: MessageId) -> Vec<u8> {
    [key.as_bytes(), &[0], &id.0].concat()
}

#[cfg(test)]
mod tests {
    use squorum_encryption::Key;

    use super::*;

    #[test]
    fn no_flipped_bit_gives_another_body() {
        let key = AccountKey::new(Key::new([7; 32]));
        let encryption = MessageKey {
            name: "000000000000/1".to_owned(),
            key: key.data_key([8; 16]),
            made_at: Instant::now(),
        };
        let sent = MessageEnvelope {
            id: MessageId([9; 16]),
            body: Bytes::from_static(b"body"),
            body_md5: [1; 16],
            attributes: Bytes::from_static(b"attributes"),
            key_id: String::new(),
            group_id: "group".to_owned(),
            deduplication_id: "id".to_owned(),
            trace_header: "trace".to_owned(),
            sender_id: "sender".to_owned(),
            dead_letter_source: String::new(),
        };
        let open = |bytes: Vec<u8>| {
            let (envelope, _) = decode(&StoredMessage {
                seq: 5,
                sent_at: Timestamp(0),
                envelope: bytes.into(),
            })?;
            match envelope.key_id.is_empty() {
                true => Ok(envelope),
                false => decrypt(envelope, &key),
            }
        };
        let encrypted = encryption.encrypt(sent.clone());
        let ciphertext_bits = encrypted.body.len() * 8;
        let encrypted = proto::MessageEnvelope::from(encrypted).encode_to_vec();
        assert_eq!(open(encrypted.clone()).as_ref(), Ok(&sent));
        let mut named = 0;
        for bit in 0..encrypted.len() * 8 {
            let mut changed = encrypted.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            match open(changed) {
                Ok(opened) => {
                    assert_eq!(opened.body, sent.body, "bit {bit}");
                    assert_eq!(opened.attributes, sent.attributes, "bit {bit}");
                }
                Err(error) => named += usize::from(error == OpenError::Damaged(sent.id)),
            }
        }
        assert!(named >= ciphertext_bits);
    }
}
