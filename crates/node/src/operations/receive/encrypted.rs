//! Keeps receives working while some messages cannot be decrypted.
//!
//! Only the gateway can tell whether a message is readable, and by then the shard has counted the
//! receive. So the gateway:
//!
//! 1. waits for the KMS only briefly, well within the visibility timeout;
//! 2. defers the unreadable messages, which takes the count back and hides them for a moment;
//! 3. receives again if nothing was readable, to reach the messages behind them.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{Defer, DeliveryReference};
use squorum_store::Store;
use squorum_types::service::{
    ChangeVisibilityEntry, KeyDenial, QueueInfo, ReceivedMessage, ServiceError,
};
use squorum_types::{Feature, PartitionId};
use tokio::time::Instant;

use super::Wanted;
use crate::operations::Gateway;
use crate::proposals::Terms;

const DEFER_MS: u64 = 2_000;
const KMS_WAIT: Duration = Duration::from_secs(1);
/// While the KMS is failing, waiting for it would only hold up the readable messages.
const KMS_WAIT_IN_OUTAGE: Duration = Duration::from_millis(100);
/// The time that a short poll may spend on passing unreadable messages.
pub(super) const SKIP_TIME: Duration = Duration::from_secs(1);
/// Replaces a visibility timeout of 0 until the messages are decrypted. Otherwise concurrent receives
/// could use up `maxReceiveCount` before the first one is taken back.
pub(super) const HOLD_SECONDS: u32 = 10;

pub(super) fn is_about_a_key(error: &ServiceError) -> bool {
    matches!(
        error,
        ServiceError::KeyDenied { .. } | ServiceError::KeyUnavailable { .. }
    )
}

impl<S: Store> Gateway<S> {
    /// Before the feature level allows deferring, an unreadable message fails and undoes the receive.
    pub(super) fn can_defer(&self) -> bool {
        let mut shards = self.groups.shards.iter();
        shards.all(|shard| Feature::DeferredMessages.is_enabled_at(*shard.feature_level.borrow()))
    }

    pub(super) fn kms_deadline(&self, queue: &QueueInfo, wanted: &Wanted) -> Instant {
        let service = self.encryptor.service.as_ref();
        let wait = match service.and_then(|service| service.kms.outage()) {
            Some(_) => KMS_WAIT_IN_OUTAGE,
            None => KMS_WAIT,
        };
        let visibility = Duration::from_secs(wanted.visibility_seconds(queue).into());
        Instant::now() + wait.min(visibility / 2)
    }

    pub(super) async fn defer(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        deliveries: Vec<DeliveryReference>,
        attempt_hash: Bytes,
    ) -> Result<(), ServiceError> {
        let make = |queue: &QueueInfo| {
            Operation::Defer(Defer {
                partition: Some(partition.into()),
                version: queue.version,
                deliveries: deliveries.clone(),
                delay_ms: DEFER_MS,
                attempt_hash: attempt_hash.clone(),
            })
        };
        self.call(queue, partition, Terms::default(), make).await?;
        Ok(())
    }

    /// Makes held messages visible, as their receive asked for.
    pub(super) async fn end_hold(&self, queue: &Arc<QueueInfo>, held: &[ReceivedMessage]) {
        let entries = held.iter();
        let entries = entries.map(|message| ChangeVisibilityEntry {
            handle: message.receipt_handle.clone(),
            visibility_timeout_seconds: 0,
        });
        let entries: Vec<_> = entries.collect();
        if let Err(error) = self.change_visibility(queue, &entries).await {
            tracing::debug!(%error, "messages become visible only when their hold ends");
        }
    }

    /// Decides whether a receive that found only unreadable messages fails or is empty.
    ///
    /// It fails during an outage, and, as on SQS, while the queue's own key is unusable. Messages under
    /// some other key must not disturb the consumers of a queue that otherwise works.
    pub(super) async fn explain_empty(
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
        if self.encryptor.service_key_of(queue).is_some() {
            self.encryptor.message_key(queue).await?;
        }
        Ok(())
    }
}
