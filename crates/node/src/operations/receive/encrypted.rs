//! Keeps receives working while some messages cannot be decrypted, or have a damaged body.
//!
//! Only the gateway can detect that a message is unreadable. By that time, the shard has already
//! incremented the message's receive count. The gateway handles this in three steps:
//!
//! 1. It waits for the KMS for no more than a fraction of the visibility timeout.
//! 2. It defers the unreadable messages. This restores their receive counts and hides them briefly.
//! 3. If none of the messages were readable, it repeats the receive to get the next messages in the
//!    queue.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Defer, DeliveryReference};
use squorum_types::service::{
    ChangeVisibilityEntry, KeyDenial, QueueInfo, ReceivedMessage, ServiceError,
};
use squorum_types::{Feature, PartitionId, lease_handle};
use tokio::time::Instant;

use super::Receive;
use crate::operations::Gateway;

const DEFER_MS: u64 = 2_000;
const KMS_WAIT: Duration = Duration::from_secs(1);
/// Maximum time to wait for the KMS during an outage. A longer wait would only delay the readable
/// messages.
const KMS_WAIT_IN_OUTAGE: Duration = Duration::from_millis(100);
/// The visibility timeout that we use when the client requests a timeout of 0. It keeps the
/// messages hidden while the gateway decrypts them.
///
/// If a message cannot be decrypted, the gateway restores its receive count. If the message stayed
/// visible in the meantime, other receives could increase the count beyond `maxReceiveCount`.
pub(super) const HOLD_SECONDS: u32 = 10;

pub(super) fn is_key_error(error: &ServiceError) -> bool {
    matches!(
        error,
        ServiceError::KeyDenied { .. } | ServiceError::KeyUnavailable { .. }
    )
}

impl Receive<'_> {
    pub(super) fn kms_deadline(&self) -> Instant {
        let kms_options = self.gateway.node.encryptor.kms_options.as_ref();
        let wait = match kms_options.and_then(|kms_options| kms_options.kms.outage()) {
            Some(_) => KMS_WAIT_IN_OUTAGE,
            None => KMS_WAIT,
        };
        let visibility = Duration::from_secs(self.visibility_seconds(&self.queue).into());
        Instant::now() + wait.min(visibility / 2)
    }

    pub(super) async fn defer(
        &self,
        partition: PartitionId,
        deliveries: Vec<DeliveryReference>,
        attempt_hash: Bytes,
    ) -> Result<(), ServiceError> {
        let build = |queue: &QueueInfo| {
            Operation::Defer(Defer {
                partition: Some(partition.into()),
                version: queue.version,
                deliveries: deliveries.clone(),
                delay_ms: DEFER_MS,
                attempt_hash: attempt_hash.clone(),
            })
        };
        self.gateway.execute(&self.queue, partition, build).await?;
        Ok(())
    }
}

impl Gateway {
    /// Returns `true` if there is reason to expect unreadable messages.
    pub(super) fn may_defer(&self) -> bool {
        self.node.encryptor.kms_options.is_some()
            || self.node.damage.has_received_stub.load(Ordering::Relaxed)
    }

    /// Makes messages visible again after they were hidden for decryption. The client requested a
    /// visibility timeout of 0, which we temporarily replaced with [`HOLD_SECONDS`].
    pub(super) async fn end_hold(&self, queue: &Arc<QueueInfo>, held: &[ReceivedMessage]) {
        // The shard takes a change with the receipt handle as proof that a client has the message.
        let uses_lease_handle = self.node.shards.all_have(Feature::ConfirmedReceives);
        let entries = held.iter();
        let entries = entries.map(|message| ChangeVisibilityEntry {
            error: None,
            handle: if uses_lease_handle {
                lease_handle::from_receipt_handle(&message.receipt_handle)
            } else {
                message.receipt_handle.clone()
            },
            visibility_timeout_seconds: 0,
        });
        let entries: Vec<_> = entries.collect();
        if let Err(error) = self.change_visibility(queue, &entries).await {
            tracing::debug!(%error, "could not reset the visibility timeout of held messages");
        }
    }

    /// Decides whether a receive that found only unreadable messages returns an error or an empty
    /// response.
    ///
    /// The receive fails during a KMS outage. As in SQS, it also fails if the queue's current KMS
    /// key is unusable. If the unusable key is not the queue's current key, the response is empty
    /// instead, so that a few old messages do not disrupt the consumers of an otherwise healthy
    /// queue.
    pub(super) async fn check_empty_receive(
        &self,
        queue: &QueueInfo,
        skipped: Option<ServiceError>,
    ) -> Result<(), ServiceError> {
        match skipped {
            Some(ServiceError::KeyDenied { rejection, .. })
                if rejection != KeyDenial::Throttled => {}
            Some(transient) => return Err(transient),
            None => {}
        }
        if self.node.encryptor.kms_key_id(queue).is_some() {
            self.node.encryptor.message_key(queue).await?;
        }
        Ok(())
    }
}
