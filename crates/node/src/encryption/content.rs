use bytes::Bytes;
use prost::Message;
use squorum_encryption::AccountKey;
use squorum_proto::queue::{self as proto, EncryptedContent};
use squorum_queue::{StoredMessage, visible_id};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{MessageEnvelope, MessageId, Timestamp};
use thiserror::Error;
use tokio::time::Instant;

use super::Encryptor;
use super::MessageKey;
use super::data_keys::is_kms_data_key;
use super::keys::reuse_period;
use super::labels::Labels;
use super::queue_keys::kms_error;

/// Placeholder for the MD5 digest of an encrypted message. The real digest is encrypted together
/// with the body.
const NO_DIGEST: [u8; 16] = [0; 16];

/// An error returned when a stored message cannot be decoded or decrypted.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DecryptError {
    /// The key is unavailable. A later attempt, or another node, may be able to decrypt the
    /// message.
    #[error(transparent)]
    KeyUnavailable(#[from] ServiceError),
    /// The replica has only a stub. The body may still be repaired from another replica.
    #[error("the body of the message is damaged on disk")]
    Damaged,
    /// The message is corrupt and cannot be recovered.
    #[error("could not decrypt message {0}: it was corrupted on disk or in transit")]
    Corrupt(MessageId),
    /// The message is so badly corrupted that even its ID cannot be decoded.
    #[error("could not decode the message at position {0}: it was corrupted on disk or in transit")]
    Unreadable(u64),
}

impl MessageKey {
    /// Encrypts every field of `envelope` that the sender supplied, except the message group ID.
    pub(crate) fn encrypt(&self, envelope: MessageEnvelope) -> MessageEnvelope {
        let content = EncryptedContent {
            body: envelope.body,
            body_md5: Bytes::copy_from_slice(&envelope.body_md5),
            attributes: envelope.attributes,
            trace_header: envelope.trace_header,
            deduplication_id: envelope.deduplication_id,
        };
        let mut buffer = self.key.new_buffer(content.encoded_len());
        content
            .encode(&mut buffer)
            .expect("encoding into a Vec cannot fail");
        let encrypted = self.key.encrypt(&context(&self.name, envelope.id), buffer);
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

impl Encryptor {
    /// Decodes and decrypts a stored message, and returns it with its send time.
    ///
    /// A message that was published to a topic is returned in the form that its subscription
    /// delivers. If a key has to be fetched from the KMS, this waits no longer than `kms_deadline`.
    pub async fn decrypt_message(
        &self,
        queue: &QueueInfo,
        stored: &StoredMessage,
        kms_deadline: Instant,
    ) -> Result<(MessageEnvelope, Timestamp), DecryptError> {
        let (mut envelope, labels) = decode(stored)?;
        let corrupt = DecryptError::Corrupt(envelope.id);
        if is_kms_data_key(&envelope.key_id) {
            let (keys, name) = (&self.data_keys, &envelope.key_id);
            let key = keys.get(name, reuse_period(queue), kms_deadline).await;
            let key = key.map_err(|error| {
                let (id, _) = id_and_group(stored).unwrap_or((envelope.id, String::new()));
                keys.unreadable.record(queue, name, id, error.to_string());
                kms_error(error)
            })?;
            envelope = decrypt(envelope, &key.key)?;
        } else if !envelope.key_id.is_empty() {
            let key = self.decryption_key(&envelope.key_id).await?;
            envelope = decrypt(envelope, &*key.ok_or(corrupt.clone())?)?;
        }
        let sent_at = labels.sent_at(stored.sent_at);
        let envelope = labels.apply(envelope, queue);
        Ok((envelope.ok_or(corrupt)?, sent_at))
    }
}

/// Returns the client-visible message ID and the message group ID. No key is needed, because
/// neither field is encrypted.
pub fn id_and_group(stored: &StoredMessage) -> Option<(MessageId, String)> {
    let fields = stored.fields()?;
    Some((visible_id(&fields)?, fields.group_id))
}

/// Returns the client-visible message ID and send time. No key is needed.
pub fn id_and_sent_at(stored: &StoredMessage) -> Option<(MessageId, Timestamp)> {
    let mut fields = stored.fields()?;
    let id = visible_id(&fields)?;
    Some((id, Labels::take(&mut fields).sent_at(stored.sent_at)))
}

/// Returns the body if the stored envelope contains it exactly as consumers see it. This is not the
/// case if the message is encrypted, was published to a topic, or is corrupt.
pub fn literal_body(stored: &StoredMessage) -> Option<Bytes> {
    let it = proto::MessageEnvelope::decode(stored.envelope.clone()).ok()?;
    let is_literal = it.key_id.is_empty() && it.addressee.is_none() && it.body_md5 != NO_DIGEST[..];
    is_literal.then_some(it.body)
}

/// Returns the names of the KMS data keys that encrypt the content and the cause of an envelope.
pub(crate) fn kms_data_keys_of(envelope: Bytes) -> impl Iterator<Item = String> {
    let envelope = proto::MessageEnvelope::decode(envelope).unwrap_or_default();
    let cause = proto::Cause::decode(envelope.cause).unwrap_or_default();
    let of_cause = Some(cause.key_id).filter(|name| *name != envelope.key_id);
    let names = of_cause.into_iter().chain([envelope.key_id]);
    names.filter(|name| is_kms_data_key(name))
}

fn decode(stored: &StoredMessage) -> Result<(MessageEnvelope, Labels), DecryptError> {
    if stored.is_stub() {
        return Err(DecryptError::Damaged);
    }
    let mut envelope = proto::MessageEnvelope::decode(stored.envelope.clone()).ok();
    let labels = envelope.as_mut().map(Labels::take).unwrap_or_default();
    let envelope = envelope.and_then(|envelope| MessageEnvelope::try_from(envelope).ok());
    let envelope = envelope.ok_or(DecryptError::Unreadable(stored.seq))?;
    // Only encrypted messages have the placeholder digest, and they always have a key name. If the
    // name is missing, the message is corrupt. Return an error so that we do not deliver the
    // ciphertext as the message body.
    match envelope.key_id.is_empty() && envelope.body_md5 == NO_DIGEST {
        true => Err(DecryptError::Corrupt(envelope.id)),
        false => Ok((envelope, labels)),
    }
}

fn decrypt(envelope: MessageEnvelope, key: &AccountKey) -> Result<MessageEnvelope, DecryptError> {
    let corrupt = || DecryptError::Corrupt(envelope.id);
    let context = context(&envelope.key_id, envelope.id);
    let decrypted = key.decrypt(&context, envelope.body.to_vec());
    let decrypted = Bytes::from(decrypted.map_err(|_| corrupt())?);
    let content = EncryptedContent::decode(decrypted).map_err(|_| corrupt())?;
    let body_md5 = content.body_md5.as_ref().try_into();
    Ok(MessageEnvelope {
        body: content.body,
        body_md5: body_md5.map_err(|_| corrupt())?,
        attributes: content.attributes,
        key_id: String::new(),
        deduplication_id: content.deduplication_id,
        trace_header: content.trace_header,
        ..envelope
    })
}

/// Returns the associated data that binds a ciphertext to its key name and message ID. This is part
/// of the on-disk format.
fn context(key: &str, id: MessageId) -> Vec<u8> {
    [key.as_bytes(), &[0], &id.0].concat()
}

#[cfg(test)]
mod tests {
    use squorum_encryption::Key;

    use super::*;

    #[test]
    fn a_flipped_bit_never_yields_a_different_body() {
        let key = AccountKey::new(Key::new([7; 32]));
        let encryption = MessageKey {
            name: "000000000000/1".to_owned(),
            key: key.data_key([8; 16]),
            created_at: Instant::now(),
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
        let decrypt_bytes = |bytes: Vec<u8>| {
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
        assert_eq!(decrypt_bytes(encrypted.clone()).as_ref(), Ok(&sent));
        let mut identified = 0;
        for bit in 0..encrypted.len() * 8 {
            let mut changed = encrypted.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            match decrypt_bytes(changed) {
                Ok(decrypted) => {
                    assert_eq!(decrypted.body, sent.body, "bit {bit}");
                    assert_eq!(decrypted.attributes, sent.attributes, "bit {bit}");
                }
                Err(error) => identified += usize::from(error == DecryptError::Corrupt(sent.id)),
            }
        }
        assert!(identified >= ciphertext_bits);
    }
}
