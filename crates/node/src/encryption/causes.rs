//! Encodes and decodes the causes of dead letters. An error can quote its message, so its text is
//! encrypted like a message body.

use bytes::Bytes;
use prost::Message;
use squorum_proto::queue as proto;
use squorum_types::Timestamp;
use squorum_types::cause::{Cause, truncate};
use squorum_types::service::QueueInfo;
use tokio::time::Instant;

use super::data_keys::is_kms_data_key;
use super::keys::reuse_period;
use super::{Encryptor, MessageKey};

const UNREADABLE: &str = "(the error cannot be decrypted)";

pub(crate) fn encode_cause(cause: &Cause, key: Option<&MessageKey>) -> Bytes {
    let text = truncate(&cause.text).as_bytes();
    let mut stored = proto::Cause {
        kind: proto::CauseKind::from(cause.kind).into(),
        at_ms: cause.at.0,
        text: Bytes::copy_from_slice(text),
        key_id: String::new(),
    };
    if let Some(key) = key {
        let mut buffer = key.key.new_buffer(text.len());
        buffer.extend_from_slice(text);
        stored.key_id.clone_from(&key.name);
        stored.text = key.key.encrypt(&context(&stored), buffer).into();
    }
    stored.encode_to_vec().into()
}

impl Encryptor {
    /// Decodes the cause of a message in `queue`, or returns `None` if it has none.
    pub async fn decode_cause(
        &self,
        queue: &QueueInfo,
        encoded: Bytes,
        kms_deadline: Instant,
    ) -> Option<Cause> {
        let encoded = Some(encoded).filter(|it| !it.is_empty())?;
        let stored = proto::Cause::decode(encoded).ok()?;
        let text = self.decrypt_text(queue, &stored, kms_deadline).await;
        Some(Cause {
            kind: stored.kind().into(),
            at: Timestamp(stored.at_ms),
            text: text.map_or(UNREADABLE.into(), |it| String::from_utf8_lossy(&it).into()),
        })
    }

    async fn decrypt_text(
        &self,
        queue: &QueueInfo,
        stored: &proto::Cause,
        kms_deadline: Instant,
    ) -> Option<Vec<u8>> {
        let (name, text) = (&stored.key_id, stored.text.to_vec());
        if name.is_empty() {
            Some(text)
        } else if is_kms_data_key(name) {
            let key = self.data_keys.get(name, reuse_period(queue), kms_deadline);
            key.await.ok()?.key.decrypt(&context(stored), text).ok()
        } else {
            let key = self.decryption_key(name).await.ok()??;
            key.decrypt(&context(stored), text).ok()
        }
    }
}

/// Returns the associated data of a cause. It is shorter than that of any message with the same key,
/// so neither can pass for the other. This is part of the on-disk format.
fn context(cause: &proto::Cause) -> Vec<u8> {
    [cause.key_id.as_bytes(), &[1], &cause.at_ms.to_be_bytes()].concat()
}
